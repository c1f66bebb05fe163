package kafka

import (
	"bytes"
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

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
)

// messageOf returns the value of a record. It reports false for the markers of transactions, for
// tombstones, and for blank values, which are like blank lines in a file.
func messageOf(r *kgo.Record) (dataset.Message, bool) {
	return dataset.Message{Text: r.Value, Partition: r.Partition, Offset: r.Offset}, !r.Attrs.IsControl() && len(bytes.TrimSpace(r.Value)) > 0
}

// output collects the records to write: answers, and rejected records.
type output struct {
	brokers
	log     *slog.Logger
	logging rate.Sometimes
	pending []*kgo.Record
}

func newOutput(b brokers, log *slog.Logger) *output {
	return &output{brokers: b, log: log, logging: rate.Sometimes{First: display.MaxWarnings, Interval: 10 * time.Second}}
}

// answer adds the answer to a record.
func (o *output) answer(r *kgo.Record, value []byte) {
	o.pending = append(o.pending, &kgo.Record{Topic: o.topic.to, Key: r.Key, Value: value, Headers: r.Headers})
}

// reject logs why a record cannot be used, and adds it to those for the topic of --rejected, if there is one.
func (o *output) reject(r *kgo.Record, reason error) {
	text := display.Cut(reason.Error(), 500)
	o.logging.Do(func() {
		o.log.Warn(fmt.Sprintf("rejected the record at partition %d, offset %d of %s: %s", r.Partition, r.Offset, o.topic.Name, text))
	})
	if o.topic.rejected == "" {
		return
	}
	o.pending = append(o.pending, &kgo.Record{Topic: o.topic.rejected, Key: r.Key, Value: r.Value, Headers: slices.Concat(r.Headers, []kgo.RecordHeader{
		{Key: "jubatus.reason", Value: []byte(text)},
		{Key: "jubatus.topic", Value: []byte(o.topic.Name)},
		{Key: "jubatus.partition", Value: strconv.AppendInt(nil, int64(r.Partition), 10)},
		{Key: "jubatus.offset", Value: strconv.AppendInt(nil, r.Offset, 10)},
	})})
}

// maxWrite is how many bytes are written at a time, unless a single record is larger. It keeps
// batches below the megabyte that a topic accepts by default.
const maxWrite = 512 << 10

// flush writes the pending records. Those that the brokers have not acknowledged remain pending.
func (o *output) flush(ctx context.Context) (err error) {
	for len(o.pending) > 0 && err == nil {
		n, failed := fitting(o.pending, len(o.pending), maxWrite), []*kgo.Record(nil)
		for _, result := range o.ProduceSync(ctx, o.pending[:n]...) {
			if r := result.Record; result.Err != nil {
				failed = append(failed, &kgo.Record{Topic: r.Topic, Key: r.Key, Value: r.Value, Headers: r.Headers})
				err = fmt.Errorf("write to the topic %s: %w", r.Topic, result.Err)
			}
		}
		o.pending = append(failed, o.pending[n:]...)
	}
	if errors.Is(err, kerr.MessageTooLarge) {
		err = fmt.Errorf("%w Raise max.message.bytes of that topic", err)
	}
	return err
}

// fitting returns how many of the first records are within limits for their number and their bytes. The first one always is.
func fitting(records []*kgo.Record, most, size int) (n int) {
	const overhead = 32 // of a record or a header in a batch, at most
	for _, r := range records[:min(len(records), most)] {
		size -= len(r.Key) + len(r.Value) + overhead
		for _, h := range r.Headers {
			size -= len(h.Key) + len(h.Value) + overhead
		}
		if size < 0 && n > 0 {
			break
		}
		n++
	}
	return n
}
