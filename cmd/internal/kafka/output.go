package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

const (
	// maxWrite is how many bytes are written at a time, unless a single record is larger. It keeps batches below the megabyte
	// that a topic accepts by default.
	maxWrite = 512 << 10
	// writeTimeout is how long the brokers may take to acknowledge a write.
	writeTimeout = 10 * time.Second
	// warningPeriod is the time between warnings about records, after the first ones.
	warningPeriod = 10 * time.Second
	// anyPartition leaves the choice of a partition to the record's key.
	anyPartition = -1
)

// output writes answers and rejected records.
type output struct {
	brokers
	log      *slog.Logger
	logging  rate.Sometimes
	counters *counters
	answers  topicMetadata // The metadata of the topic of --to.
	read     time.Time     // When these metadata were read.
}

func newOutput(b brokers, log *slog.Logger, counts *counters) *output {
	return &output{brokers: b, log: log, counters: counts, logging: rate.Sometimes{First: display.MaxWarnings, Interval: warningPeriod}}
}

// outgoing is a record to write, and the item that it is about.
type outgoing struct {
	kgo.Record
	item *item
}

// answer writes the answers to items. partitions is the number of partitions of the input topic. An answer has the
// key, the headers and the time of its record, and also its partition if both topics have equally many. Each item
// ends as used or rejected, unless there is an error.
func (o *output) answer(ctx context.Context, items []*item, values [][]byte, partitions int) error {
	if time.Since(o.read) > metadataPeriod {
		meta, err := o.describe(ctx, o.topic.to)
		if err != nil {
			return brokerFailure(err)
		}
		o.answers = meta
		o.read = time.Now()
	}

	records := make([]outgoing, len(items))
	for i, x := range items {
		records[i] = outgoing{kgo.Record{Topic: o.topic.to, Partition: anyPartition, Key: x.Key, Value: values[i], Headers: x.Headers, Timestamp: x.Timestamp}, x}
		if len(o.answers.partitions) == partitions {
			records[i].Partition = x.Partition
		}
	}
	return o.write(ctx, records, func(r outgoing, refusal error) error {
		r.item.state = used
		if refusal != nil {
			r.item.reject(fmt.Errorf("the topic %s refuses the answer: %w", r.Topic, refusal))
		}
		return nil
	})
}

// reasonOf returns why an item is rejected, in a length that suits a header.
func reasonOf(x *item) string { return display.Cut(x.reason.Error(), 500) }

// rejection returns the message about a rejected item.
func rejection(x *item) string {
	return fmt.Sprintf("rejected the record at partition %d, offset %d of %s: %s", x.Partition, x.Offset, x.Topic, reasonOf(x))
}

// report logs and counts each rejected item that has not been reported yet, and writes it to the topic of --rejected, if any.
func (o *output) report(ctx context.Context, items []*item) error {
	var records []outgoing
	for _, x := range items {
		switch {
		case x.state != rejected || x.reported:
		case o.topic.rejected == "":
			o.reported(x)
		default:
			records = append(records, outgoing{kgo.Record{Topic: o.topic.rejected, Partition: anyPartition, Key: x.Key, Value: x.Value, Headers: slices.Concat(x.Headers, origin(x))}, x})
		}
	}
	return o.write(ctx, records, func(r outgoing, refusal error) error {
		if refusal != nil {
			return o.reportBriefly(ctx, r.item)
		}
		o.reported(r.item)
		return nil
	})
}

// reportBriefly writes only where a rejected record is, because the topic of --rejected refuses the record itself.
func (o *output) reportBriefly(ctx context.Context, x *item) error {
	key := fmt.Appendf(nil, "%s/%d/%d", x.Topic, x.Partition, x.Offset)
	brief := outgoing{kgo.Record{Topic: o.topic.rejected, Partition: anyPartition, Key: key, Value: []byte{}, Headers: origin(x)}, x}
	return o.write(ctx, []outgoing{brief}, func(_ outgoing, refusal error) error {
		if refusal != nil {
			return fmt.Errorf("write to the topic %s: %w", brief.Topic, refusal)
		}
		o.reported(x)
		return nil
	})
}

func (o *output) reported(x *item) {
	x.reported = true
	o.counters.rejected.Add(1)
	if x.leftOut() {
		o.counters.leftOut.Add(1)
	}
	o.logging.Do(func() { o.log.Warn(rejection(x)) })
}

// origin returns the headers that say where a rejected record is, and why it is rejected.
func origin(x *item) []kgo.RecordHeader {
	return []kgo.RecordHeader{
		{Key: "jubatus.reason", Value: []byte(reasonOf(x))},
		{Key: "jubatus.topic", Value: []byte(x.Topic)},
		{Key: "jubatus.partition", Value: strconv.AppendInt(nil, int64(x.Partition), 10)},
		{Key: "jubatus.offset", Value: strconv.AppendInt(nil, x.Offset, 10)},
	}
}

// write writes records, and calls done for each that the brokers have acknowledged, or refused on its own.
func (o *output) write(ctx context.Context, records []outgoing, done func(r outgoing, refusal error) error) error {
	for len(records) > 0 {
		n := 1
		for room := maxWrite - size(&records[0].Record); n < len(records) && size(&records[n].Record) <= room; n++ {
			room -= size(&records[n].Record)
		}
		if err := o.writeOrHalve(ctx, records[:n], done); err != nil {
			return err
		}
		records = records[n:]
	}
	return nil
}

// writeOrHalve is like write for records that fit into one batch. A broker refuses a batch as a whole.
func (o *output) writeOrHalve(ctx context.Context, records []outgoing, done func(r outgoing, refusal error) error) error {
	var refused []outgoing
	var failure error
	for i, err := range o.produce(ctx, records) {
		switch {
		case err == nil, isRefusal(err) && len(records) == 1:
			failure = cmp.Or(failure, done(records[i], err))
		case isRefusal(err):
			refused = append(refused, records[i])
		default:
			failure = cmp.Or(failure, o.failure(records[i].Topic, err))
		}
	}
	if failure != nil || len(refused) == 0 {
		return failure
	}

	half := (len(refused) + 1) / 2
	if err := o.writeOrHalve(ctx, refused[:half], done); err != nil {
		return err
	}
	return o.writeOrHalve(ctx, refused[half:], done)
}

// produce returns the result for each record.
func (o *output) produce(ctx context.Context, records []outgoing) []error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	copies := make([]*kgo.Record, len(records))
	index := make(map[*kgo.Record]int, len(records))
	for i, r := range records {
		copies[i] = new(r.Record) // the client modifies the records that it produces
		index[copies[i]] = i
	}

	errs := make([]error, len(records))
	for _, result := range o.ProduceSync(ctx, copies...) {
		errs[index[result.Record]] = result.Err
	}
	return errs
}

// failure returns the error for a write that has failed for a reason other than its records.
func (o *output) failure(topic string, err error) error {
	if isAny(err, kerr.UnknownTopicID, kerr.UnknownTopicOrPartition) {
		o.PurgeTopicsFromProducing(topic) // so that the client accepts a new topic of that name
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return pause{error: fmt.Errorf("write to the topic %s: no acknowledgment within %v; it may lack a leader or in-sync replicas: %w", topic, writeTimeout, err)}
	}
	return brokerFailure(fmt.Errorf("write to the topic %s: %w", topic, err))
}

// partitioner uses the partition that a record has. It places those with anyPartition as Kafka's own producer does.
type partitioner struct{ kgo.TopicPartitioner }

// ForTopic implements kgo.Partitioner.
func (partitioner) ForTopic(name string) kgo.TopicPartitioner {
	return partitioner{kgo.StickyKeyPartitioner(nil).ForTopic(name)}
}

// RequiresConsistency implements kgo.TopicPartitioner.
func (p partitioner) RequiresConsistency(r *kgo.Record) bool {
	return r.Partition != anyPartition || p.TopicPartitioner.RequiresConsistency(r)
}

// Partition implements kgo.TopicPartitioner.
func (p partitioner) Partition(r *kgo.Record, n int) int {
	if r.Partition != anyPartition && int(r.Partition) < n {
		return int(r.Partition)
	}
	return p.TopicPartitioner.Partition(r, n)
}

// OnNewBatch implements kgo.TopicPartitionerOnNewBatch.
func (p partitioner) OnNewBatch() { p.TopicPartitioner.(kgo.TopicPartitionerOnNewBatch).OnNewBatch() }
