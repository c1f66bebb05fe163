package kafka

import (
	"context"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
)

// source delivers the records of a reader in the order of time. With outcomes, it delivers each when its window has closed.
type source struct {
	*reader
	outcomes *outcomes // may be nil
	joined   bool      // whether the row that was parsed last has an outcome
}

// newSource returns a source without partitions. close must follow.
func newSource(ctx context.Context, b brokers, input dataset.Options, log *slog.Logger, counts *counters) (*source, error) {
	r, err := newReader(ctx, b, b.topic.Name)
	if err != nil {
		return nil, err
	}
	o, err := newOutcomes(ctx, b, input, log, counts)
	if err != nil {
		r.close()
		return nil, err
	}
	return &source{reader: r, outcomes: o}, nil
}

func (s *source) close() {
	s.reader.close()
	s.outcomes.close()
}

// options returns how to parse the records.
func (s *source) options(input dataset.Options) dataset.Options {
	if s.outcomes != nil {
		input.Complete = func(rows *dataset.Reader, row *dataset.Row, at int64) (err error) {
			s.joined, err = s.outcomes.Complete(rows, row, at)
			return err
		}
	}
	return input
}

// delay is why a source has no record.
type delay struct {
	reader *reader // whose await may bring one; nil if the items so far must be done first
	brief  bool    // whether the brokers have what is missing
}

// worthWaiting reports whether a batch that has some items, and has waited for some time, should wait for another fetch.
func (d delay) worthWaiting(items int, waited time.Duration) bool {
	switch {
	case d.reader == nil:
		return false
	case d.brief:
		return waited <= longPoll
	}
	return items == 0 && waited <= shortPoll
}

// next returns the next item, or nil and the reason. only says that all earlier items are done.
func (s *source) next(ctx context.Context, only bool) (*item, delay, error) {
	p, expected, err := s.earliest()
	if p == nil {
		return nil, delay{s.reader, expected}, err
	}
	at := p.records[0].at
	if o := s.outcomes; o != nil {
		switch v, err := o.prepare(ctx, at, only); {
		case err != nil || v == later:
			return nil, delay{}, err
		case v != labeled:
			return nil, delay{o.reader, v == fetching}, nil
		}
	}
	x, err := s.topic.admit(ctx, p.records[0])
	if err != nil {
		return nil, delay{}, err
	}
	if x.state == pending && s.outcomes != nil && s.outcomes.expired(at) {
		x.reject(errExpired)
	}
	p.take()
	return x, delay{}, nil
}

// readError is like that of a reader, also for the outcomes.
func (s *source) readError(patience time.Duration) error {
	if err := s.reader.readError(patience); err != nil || s.outcomes == nil {
		return err
	}
	return s.outcomes.reader.readError(patience)
}
