package kafka

import (
	"bytes"
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
)

// item is a record on its way to a job.
type item struct {
	record
	event    join.Event // The record's place in time.
	text     []byte     // The record's value as JSON.
	state    itemState
	reason   error // Why the item is rejected.
	reported bool  // Whether the rejection has been logged, and written to the topic of --rejected.
	joined   bool  // Whether the event has an outcome.

	conversion *dataset.Conversion // The types of Kafka Connect in the text of an Avro record.
}

// itemState is what becomes of a record. An item never returns to pending.
type itemState uint8

const (
	pending itemState = iota
	used              // The record has been learned or answered.
	skipped           // The record is skipped silently, like a blank line in a file.
	rejected
)

func (x *item) reject(reason error) {
	x.state = rejected
	x.reason = reason
}

// leftOut reports whether the item is rejected only because its label is unknown.
func (x *item) leftOut() bool {
	_, is := errors.AsType[join.LeftOutError](x.reason)
	return is
}

// unlabeled reports whether the item is rejected only because it lacks its label.
func (x *item) unlabeled() bool {
	_, is := errors.AsType[UnlabeledError](x.reason)
	return is
}

func (x *item) message() dataset.Message {
	return dataset.Message{Text: x.text, Partition: x.Partition, Offset: x.Offset, Conversion: x.conversion}
}

// admit returns the item for a record. Tombstones, blank values and the records of --exclude are skipped.
func (t *Topic) admit(ctx context.Context, r record) (*item, error) {
	x := &item{record: r}
	excluded := r.Topic == t.Name && t.excluded.contain(r.Timestamp)
	if excluded || len(bytes.TrimSpace(r.Value)) == 0 {
		x.state = skipped
		return x, nil
	}
	text, reason, err := t.registry.text(ctx, r.Value)
	x.text = text
	if reason != nil {
		x.reject(reason)
	} else {
		x.conversion = t.registry.conversion(r.Value)
	}
	return x, err
}

// isEnvelope reports whether a text looks like Kafka Connect's JSON with a schema.
func isEnvelope(text []byte) bool {
	start, _, _ := bytes.Cut(text[:min(len(text), 20)], []byte(":"))
	return bytes.HasSuffix(bytes.TrimSpace(start), []byte(`"schema"`)) && bytes.Contains(text, []byte(`"payload"`))
}

const envelopeWarning = "the records have the envelope of Kafka Connect, whose schema is no data. " +
	"--record payload selects their rows, and --record payload/after those of Debezium"
