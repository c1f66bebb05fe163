package kafka

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const (
	maxDecompressed = 256 << 20 // bytes in a batch
	maxProduced     = 64 << 20  // bytes in a record that is written
)

// requestTimeout limits each request to the brokers, with its retries.
const requestTimeout = 15 * time.Second

// brokers is a client for a topic's cluster.
type brokers struct {
	*kgo.Client
	topic *Topic
	// identities is the set of ids that the topic has had in this cluster since the process started.
	identities map[string]bool
}

// client returns a new client, which has not connected yet.
func (t *Topic) client(options ...kgo.Opt) (brokers, error) {
	client, err := kgo.NewClient(slices.Concat(t.security, []kgo.Opt{
		kgo.SeedBrokers(t.brokers...), kgo.ClientID("jubatus"), kgo.DisableClientMetrics(), kgo.MetadataMinAge(time.Second),
		kgo.ProducerBatchMaxBytes(maxProduced), kgo.AllowIdempotentProduceCancellation(), kgo.RecordPartitioner(partitioner{}),
		kgo.MaxDecompressBatchBytes(maxDecompressed),
	}, options)...)
	return brokers{Client: client, topic: t, identities: map[string]bool{}}, err
}

// connect returns a client after checking that all topics exist.
func (t *Topic) connect(ctx context.Context) (brokers, error) {
	b, err := t.client()
	if err != nil {
		return b, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err = b.Ping(ctx); err != nil {
		err = fmt.Errorf("connect to Kafka at %s: %w%s", strings.Join(t.brokers, ","), err, hint(err))
	}
	for _, name := range []string{t.Name, t.to, t.rejected, t.join.Outcomes} {
		if name != "" && err == nil {
			_, err = b.describe(ctx, name)
		}
	}
	if err != nil {
		b.Close()
	}
	return b, err
}

// hint returns advice for the error of a first connection, or "".
func hint(err error) string {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) {
		return "; check the password, and whether the broker needs TLS (--kafka_tls, --kafka_cert) or SASL (--kafka_sasl)"
	}
	return ""
}

type topicMetadata struct {
	name       string
	id         [16]byte // zero before Kafka 2.8
	partitions map[int32]kmsg.MetadataResponseTopicPartition
}

// numbers returns the numbers of the partitions, in order.
func (meta topicMetadata) numbers() []int32 { return slices.Sorted(maps.Keys(meta.partitions)) }

// identity distinguishes the topic from earlier ones with its name, and from those of other clusters.
func (meta topicMetadata) identity() string {
	if meta.id == [16]byte{} {
		return meta.name
	}
	return base64.RawURLEncoding.EncodeToString(meta.id[:])
}

// source returns the name of a partition in a model's positions.
func (meta topicMetadata) source(partition int32) string {
	return positions.Source(meta.name, meta.identity(), partition)
}

// describe returns the current metadata of a topic. kadm would answer from a cache, which hides a new leader epoch or a
// recreated topic, and its error for an incomplete response cannot be recognized for a retry.
func (b brokers) describe(ctx context.Context, name string) (topicMetadata, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(ctx, b)
	if err == nil && len(response.Topics) != 1 {
		err = errIncomplete
	}
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return topicMetadata{}, errNoTopic(name)
	} else if err != nil {
		return topicMetadata{}, fmt.Errorf("look up the topic %s: %w%s", name, err, hint(err))
	}

	meta := topicMetadata{name: name, id: response.Topics[0].TopicID, partitions: map[int32]kmsg.MetadataResponseTopicPartition{}}
	for _, p := range response.Topics[0].Partitions {
		meta.partitions[p.Partition] = p
	}
	return meta, nil
}

// offsets maps partitions to offsets.
type offsets map[int32]int64

func (all offsets) sum() (sum int64) {
	for _, offset := range all {
		sum += offset
	}
	return sum
}

// offsetSpec is what a request for offsets asks for.
type offsetSpec struct {
	timestamp int64 // in milliseconds, or one of the protocol's negative constants
	isolation int8
}

const readCommitted = 1

var (
	logStart   = offsetSpec{-2, readCommitted}
	lastStable = offsetSpec{-1, readCommitted} // before the first open transaction
	logEnd     = offsetSpec{-1, 0}
)

// listOffsets returns the specified offsets in the given partitions. After an error, it returns the offsets that it has.
// kadm can only list whole topics, so one offline partition would fail all, and its search by time sees open transactions.
func (b brokers) listOffsets(ctx context.Context, name string, partitions []int32, at offsetSpec) (offsets, error) {
	all, topic := offsets{}, kmsg.ListOffsetsRequestTopic{Topic: name}
	if len(partitions) == 0 {
		return all, nil
	}
	for _, p := range partitions {
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = p, at.timestamp
		topic.Partitions = append(topic.Partitions, one)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel, request.Topics = at.isolation, []kmsg.ListOffsetsRequestTopic{topic}
	response, err := request.RequestWith(ctx, b)
	for i := 0; response != nil && i < len(response.Topics); i++ {
		for _, p := range response.Topics[i].Partitions {
			if p.ErrorCode == 0 {
				all[p.Partition] = p.Offset
			}
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}

	if err == nil && len(all) != len(partitions) {
		err = errIncomplete
	}
	if err != nil {
		err = fmt.Errorf("list the offsets of %s: %w", name, err)
	}
	return all, err
}

// offsetsForTime is like listOffsets for the first records from a time on, in milliseconds. A partition without
// such a record gets its end offset.
func (b brokers) offsetsForTime(ctx context.Context, name string, partitions []int32, since int64) (offsets, error) {
	// The end is read first, so that it is not after a record that arrives meanwhile.
	end, err := b.listOffsets(ctx, name, partitions, lastStable)
	found, failed := b.listOffsets(ctx, name, slices.Collect(maps.Keys(end)), offsetSpec{max(since, 0), readCommitted})
	for p, offset := range found {
		if offset < 0 {
			found[p] = end[p]
		}
	}
	return found, cmp.Or(err, failed)
}
