package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits of what the client holds in memory.
const (
	maxFetch        = 4 << 20   // bytes from a broker at a time, unless a single batch is larger
	maxDecompressed = 256 << 20 // bytes in a batch
	maxProduced     = 64 << 20  // bytes in a record that is written
)

// connectTimeout limits the first request to the brokers.
const connectTimeout = 15 * time.Second

// brokers is a client for a topic's cluster.
type brokers struct {
	*kgo.Client
	topic *Topic
}

// client returns a new client, which has not connected yet.
func (t *Topic) client(options ...kgo.Opt) (brokers, error) {
	client, err := kgo.NewClient(slices.Concat(t.security, options, []kgo.Opt{
		kgo.SeedBrokers(t.brokers...), kgo.ClientID("jubatus"), kgo.DisableClientMetrics(), kgo.MetadataMinAge(time.Second),
		kgo.ProducerBatchMaxBytes(maxProduced), kgo.AllowIdempotentProduceCancellation(),
	})...)
	return brokers{client, t}, err
}

// connect returns a client after checking that all topics exist.
func (t *Topic) connect(ctx context.Context) (brokers, error) {
	b, err := t.client()
	if err != nil {
		return b, err
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if err = b.Ping(ctx); err != nil {
		err = fmt.Errorf("connect to Kafka at %s: %w%s", strings.Join(t.brokers, ","), err, hint(err))
	}
	for _, name := range []string{t.Name, t.to, t.rejected} {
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

// describe returns the metadata of a topic.
func (b brokers) describe(ctx context.Context, name string) (*kmsg.MetadataResponseTopic, error) {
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
		return nil, fmt.Errorf("the topic %s does not exist; create it first", name)
	} else if err != nil {
		return nil, fmt.Errorf("look up the topic %s: %w%s", name, err, hint(err))
	}
	return &response.Topics[0], nil
}

var errIncomplete = errors.New("the broker's response is incomplete")

// partitions returns the numbers of the topic's partitions, in order.
func (b brokers) partitions(ctx context.Context) (all []int32, err error) {
	topic, err := b.describe(ctx, b.topic.Name)
	if err != nil {
		return nil, err
	}
	for _, p := range topic.Partitions {
		all = append(all, p.Partition)
	}
	slices.Sort(all)
	return all, nil
}

// offsets has an offset for each of some partitions.
type offsets map[int32]int64

// place is what a request for offsets asks for.
type place struct {
	timestamp int64 // in milliseconds, or one of the protocol's negative constants
	isolation int8
}

const readCommitted = 1

var (
	logStart  = place{-2, readCommitted}
	stableEnd = place{-1, readCommitted} // before the first open transaction
	logEnd    = place{-1, 0}
)

// list returns the offsets of a place in some partitions.
func (b brokers) list(ctx context.Context, partitions []int32, at place) (offsets, error) {
	all, topic := offsets{}, kmsg.ListOffsetsRequestTopic{Topic: b.topic.Name}
	if len(partitions) == 0 {
		return all, nil
	}
	for _, p := range partitions {
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = p, at.timestamp
		topic.Partitions = append(topic.Partitions, one)
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel, request.Topics = at.isolation, []kmsg.ListOffsetsRequestTopic{topic}
	response, err := request.RequestWith(ctx, b)
	for i := 0; err == nil && i < len(response.Topics); i++ {
		for _, p := range response.Topics[i].Partitions {
			all[p.Partition], err = p.Offset, cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	if err == nil && len(all) != len(partitions) {
		err = errIncomplete
	}
	if err != nil {
		return nil, fmt.Errorf("list the offsets of %s: %w", b.topic.Name, err)
	}
	return all, nil
}

// span returns the offsets of the first records to read, as --since says, and the present end of all partitions.
func (b brokers) span(ctx context.Context) (from, end offsets, err error) {
	partitions, err := b.partitions(ctx)
	if err != nil {
		return nil, nil, err
	}
	if end, err = b.list(ctx, partitions, stableEnd); err != nil {
		return nil, nil, err
	}
	start := logStart
	if b.topic.since != "" {
		start.timestamp = max(b.topic.sinceTime.UnixMilli(), 0)
	}
	from, err = b.list(ctx, partitions, start)
	for p, offset := range from {
		if offset < 0 { // all records are older
			from[p] = end[p]
		}
	}
	return from, end, err
}

// errOutOfRange is the error for an offset that a partition does not have.
type errOutOfRange struct {
	topic     string
	partition int32
	offset    int64
}

func (e errOutOfRange) Error() string {
	return fmt.Sprintf("partition %d of %s no longer has the offset %d: retention has deleted records before they were read, or the log was truncated. "+
		"To continue with the records that remain, run the command with --since and a new TIME, such as that of the last record that was processed",
		e.partition, e.topic, e.offset)
}
