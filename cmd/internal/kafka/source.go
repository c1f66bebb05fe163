package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
)

// source delivers the records of a reader in the order of time. With outcomes, it delivers each when its label is known, or
// rejects it when that will never be.
type source struct {
	*reader
	outcomes *outcomes // This is nil without a join, and then the other fields are unused.

	parsing  *item         // The item whose message was handed out last.
	decision join.Decision // The decision about the latest event, or zero if there is no event.
	idleAt   int64         // When the partitions last had no event.
	polledAt time.Time     // When both topics were last polled.
	clock    clockWatch
}

// newSource returns a source without partitions, which can be used until the context ends. The caller must call close.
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

	if o != nil {
		// The more waiting events are known, the sooner it shows that outcomes have stopped arriving.
		r.lookahead = math.MaxInt
	}
	if b.topic.join.Time.Event != "" {
		rows := newRowParser(input)
		r.timeOf = func(event *record) (bool, error) { return b.topic.readTime(ctx, &rows, event) }
	}
	return &source{reader: r, outcomes: o, clock: watchClock()}, nil
}

func (s *source) close() {
	s.reader.close()
	if s.outcomes != nil {
		s.outcomes.close()
	}
}

// readTime gives an event the time in the column of --time, and reports whether it has one.
func (t *Topic) readTime(ctx context.Context, parser *rowParser, event *record) (found bool, err error) {
	x, err := t.admit(ctx, *event)
	if err != nil || x.state != pending {
		return false, err
	}
	rows, row, unreadable := parser.parse(x)
	if unreadable != nil {
		// The record is rejected or skipped later, when it is parsed again.
		return false, nil
	}

	column := t.join.Time.Event
	at, found := t.join.EventTime(rows, row, column)
	switch {
	case !found:
		event.invalid = fmt.Errorf("the event has no time in the column %q%s", column, join.TimeAdvice(rows, row, column))
	case at > event.at+join.MaxSkew:
		event.invalid = fmt.Errorf("the time in the column %q is after the record's timestamp; times without a zone are UTC", column)
	default:
		event.at = at
	}
	return event.invalid == nil, nil
}

// options returns how to parse the messages.
func (s *source) options(input dataset.Options) dataset.Options {
	if s.outcomes != nil {
		input.Complete = s.label
	}
	return input
}

// message returns the message of an item, which must be parsed before the next call.
func (s *source) message(x *item) dataset.Message {
	s.parsing = x
	return x.message()
}

// label is the dataset.Completer that labels the row of the latest message.
func (s *source) label(rows *dataset.Reader, row *dataset.Row) error {
	id, err := s.outcomes.EventID(rows, *row)
	if err != nil {
		return err
	}
	label, joined := s.outcomes.Label(id, s.parsing.event)
	s.parsing.joined = joined
	return s.outcomes.SetLabel(rows, row, label)
}

// delay is why a source has no record.
type delay struct {
	reader *reader // The reader whose await may bring a record, or nil if the items so far must be finished first.
	brief  bool    // Whether the brokers already have the missing records, so that the delay is short.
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

// next returns the next item, or nil and the reason. flushed says that all earlier items are done.
func (s *source) next(ctx context.Context, flushed bool) (*item, delay, error) {
	if s.outcomes != nil {
		s.followClock()
	}
	if s.outcomes != nil && flushed {
		if err := s.pollBoth(ctx); err != nil {
			return nil, delay{}, err
		}
	}

	p, expected, err := s.earliest()
	if p == nil {
		if s.outcomes != nil && !expected && err == nil {
			err = s.idle(ctx, flushed)
		}
		return nil, delay{s.reader, expected}, err
	}

	x, err := s.topic.admit(ctx, p.records[0])
	if err != nil {
		return nil, delay{}, err
	}
	x.event = p.head
	if x.invalid != nil {
		x.reject(x.invalid)
	}

	if s.outcomes != nil && x.state == pending {
		if ready, d, err := s.decide(ctx, x, flushed); !ready {
			return nil, d, err
		}
	}
	p.take()
	return x, delay{}, nil
}

// decide reports whether an event is ready to be delivered, or else why not. It rejects one that is left out.
func (s *source) decide(ctx context.Context, x *item, flushed bool) (ready bool, _ delay, _ error) {
	o := s.outcomes
	if flushed {
		o.publish(x.event.Clock)
	}

	in := join.Situation{Now: time.Now().UnixMilli(), Idle: s.idleAt, Flushed: flushed, Topics: s}
	d, err := o.decide(ctx, x.event, in)
	for err == nil && d.Action == join.Count {
		s.countEvents(ctx, d.Times)
		d, err = o.decide(ctx, x.event, in)
	}
	if err != nil {
		return false, delay{}, err
	}

	switch d.Action {
	case join.Flush:
		return false, delay{}, nil
	case join.Read:
		return false, delay{o.reader, true}, nil
	}

	s.decision = d
	switch d.Action {
	case join.Wait, join.Hold:
		return false, delay{o.reader, false}, nil
	case join.LeaveOut:
		x.reject(d.Reason)
	}
	return true, delay{}, nil
}

// countEvents gives the join the offsets of the events at the given times. Without these offsets, the join relies
// on the events that it has seen.
func (s *source) countEvents(ctx context.Context, times [3]int64) {
	if s.timeOf != nil {
		// The brokers can only search by timestamps, not by the column of --time.
		return
	}

	// A partition that is offline must not hold up the others.
	ctx, cancel := context.WithTimeout(ctx, staleEnd)
	defer cancel()
	var sums [3]int64
	for i, at := range times {
		found, err := s.offsetsForTime(ctx, s.name, s.numbers(), at)
		if err != nil {
			return
		}
		sums[i] = found.sum()
	}
	s.outcomes.SetOffsets(sums)
}

// idle keeps the counts of the outcomes current while there is no event.
func (s *source) idle(ctx context.Context, flushed bool) error {
	s.idleAt = time.Now().UnixMilli()
	s.decision = join.Decision{}
	if !flushed {
		return nil
	}
	s.outcomes.publish(s.idleAt)
	return s.outcomes.readAhead(ctx)
}

// pollBoth keeps each topic's reader current while the caller waits only for the other one.
func (s *source) pollBoth(ctx context.Context) error {
	if time.Since(s.polledAt) < shortPoll {
		return nil
	}
	s.polledAt = time.Now()
	if err := s.poll(ctx); err != nil {
		return err
	}
	return s.outcomes.reader.poll(ctx)
}

// silence returns why the events are held back, or nil.
func (s *source) silence() error {
	if s.decision.Action == join.Hold {
		return s.decision.Reason
	}
	return nil
}

// Waiting implements join.Topics with the events that have been decoded.
func (s *source) Waiting(from, to int64) (n int) {
	for _, p := range s.cursors {
		later := 0
		for i := 0; i < len(p.records) && later < join.Lookahead; i++ {
			switch r := &p.records[i]; {
			case r.at > to:
				later++
			case r.at >= from && !s.topic.excluded.contain(r.Timestamp):
				n++
			}
		}
	}
	return n
}

// Ratio implements join.Topics.
func (s *source) Ratio() float64 { return s.outcomes.reader.written() / max(s.written(), 1) }

// readError is like reader.readError, but also covers the topic of the outcomes.
func (s *source) readError(patience time.Duration) error {
	if err := s.reader.readError(patience); err != nil || s.outcomes == nil {
		return err
	}
	return s.outcomes.reader.readError(patience)
}
