package kafka

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/join"
)

const (
	// lookAhead is how many successive outcomes of a partition must be after a time for the partition to have passed it.
	// Producers' clocks differ.
	lookAhead = 64
	// transit is how long after its timestamp an outcome is expected in its partition.
	transit = time.Second
	// fewOutcomes is the number up to which old outcomes stay in memory, for events that are out of order.
	fewOutcomes = 1 << 17
)

// outcomes reads all partitions of the topic with the outcomes, as far as the windows of some events need. Events wait in
// their topic until their windows have closed. It is not safe for concurrent use.
type outcomes struct {
	*join.Outcomes
	reader   *reader
	input    dataset.Options
	rows     *dataset.Reader
	log      *slog.Logger
	counters *counters

	horizon  int64 // the time from which on no outcome has been left out or forgotten
	crowded  int   // the number of outcomes at which old ones are forgotten
	marks    map[int32]*watermark
	retained int64 // the time before which retention may have deleted outcomes
	counted  offsets

	unusable, usable int // outcomes in a row, and in all
	warnings         rate.Sometimes
	warned           bool // of a mismatch
}

// watermark follows the times of a partition's outcomes.
type watermark struct {
	passed  int64 // the earliest time in the last complete run of lookAhead outcomes
	lowest  int64 // in the present run
	n       int   // its length
	atStart bool  // whether the next outcome is the first one that is read
	from    int64 // the offset at which the reading began
}

func (w *watermark) add(at int64) {
	if w.n == 0 || at < w.lowest {
		w.lowest = at
	}
	w.atStart = false
	w.n++
	if w.n == lookAhead {
		w.passed = max(w.passed, w.lowest)
		w.n = 0
	}
}

// newOutcomes returns nil if the topic has none. Otherwise close must follow.
func newOutcomes(ctx context.Context, b brokers, input dataset.Options, log *slog.Logger, counts *counters) (*outcomes, error) {
	if b.topic.join.Outcomes == "" {
		return nil, nil
	}
	r, err := newReader(ctx, b, b.topic.join.Outcomes)
	if err != nil {
		return nil, err
	}
	o := &outcomes{Outcomes: join.New(b.topic.join), reader: r, log: log, counters: counts, horizon: math.MaxInt64, counted: offsets{}}
	o.input = dataset.Options{Missing: input.Missing, NoFields: true, Record: dataset.Record{Path: input.Record.Path, Optional: true}}
	o.warnings = rate.Sometimes{First: display.MaxWarnings, Interval: warningPeriod}
	return o, nil
}

func (o *outcomes) close() {
	if o != nil {
		o.reader.close()
	}
}

// verdict says whether an event can be labeled.
type verdict uint8

const (
	labeled  verdict = iota // all its outcomes are in memory
	fetching                // not before await has been called
	open                    // not before its window has closed; await reads on meanwhile
	later                   // not together with the events before it, whose outcomes would have to be forgotten
)

// errExpired is the reason for rejecting an event that is older than the outcomes.
var errExpired = errors.New("retention has deleted the outcomes of this event's time; --since skips such events")

// prepare reads the outcomes of an event's window. Unless the event is the only one that is not done, it forgets none.
func (o *outcomes) prepare(ctx context.Context, event int64, only bool) (verdict, error) {
	from, to := o.Window(event)
	oldest := from - o.Within.Milliseconds()/8 // some events are out of order
	if from < o.horizon && !only {
		return later, nil
	} else if from < o.horizon {
		if err := o.rewind(ctx, oldest); err != nil {
			return later, err
		}
	}
	o.addPartitions()
	result := labeled
	for _, p := range o.reader.cursors {
		for mark := o.marks[p.number]; mark.passed <= to; {
			if o.Len() >= o.crowded && !only {
				return later, nil
			} else if o.Len() >= o.crowded {
				o.forget(oldest)
			}
			if err := o.reader.refill(p); err != nil {
				return later, err
			}
			if len(p.records) == 0 {
				result = max(result, awaited(p, to))
				break
			}
			if err := o.read(ctx, p, mark); err != nil {
				return later, err
			}
		}
	}
	return result, nil
}

// awaited returns the verdict of a partition without records for a window that closes at a time.
func awaited(p *cursor, closes int64) verdict {
	closed := closes + transit.Milliseconds()
	switch {
	case p.located() && p.next >= p.highWatermark && p.fetchedAt > closed:
		return labeled
	case p.behind() && p.err == nil:
		return fetching
	}
	return open
}

// expired reports whether the whole window of an event is from before the outcomes that retention has left.
func (o *outcomes) expired(event int64) bool {
	_, to := o.Window(event)
	return to < o.retained
}

// rewind forgets all outcomes, and reads them from a time on.
func (o *outcomes) rewind(ctx context.Context, since int64) error {
	r := o.reader
	from, err := r.offsetsForTime(ctx, r.name, r.numbers(), since)
	if err != nil {
		return brokerFailure(err)
	}
	o.Outcomes = join.New(o.Options)
	o.horizon, o.crowded = since, fewOutcomes
	o.marks = map[int32]*watermark{}
	for number, offset := range from {
		o.begin(number, offset)
	}
	return nil
}

func (o *outcomes) begin(partition int32, offset int64) {
	o.reader.seek(partition, start{offset: offset, lenient: true})
	o.marks[partition] = &watermark{passed: math.MinInt64, atStart: true, from: offset}
}

// addPartitions begins to read those that the topic has gained.
func (o *outcomes) addPartitions() {
	if len(o.marks) == len(o.reader.partitions) {
		return
	}
	for number := range o.reader.partitions {
		if o.marks[number] == nil {
			o.begin(number, 0)
		}
	}
}

func (o *outcomes) forget(before int64) {
	o.horizon = max(o.horizon, before)
	o.Forget(o.horizon)
	o.crowded = max(o.Len()+o.Len()/4, fewOutcomes)
}

// read takes the next outcome of a partition. If none can be used, all events would silently get the other label, so
// that is an error.
func (o *outcomes) read(ctx context.Context, p *cursor, mark *watermark) error {
	x, err := o.reader.topic.admit(ctx, p.records[0])
	if err != nil {
		return err
	}
	if x.state == pending {
		o.add(x)
	}
	if x.state == rejected {
		o.unusable++
		o.warnings.Do(func() { o.log.Warn(rejection(x)) })
		if most := o.reader.topic.maxRejected; most > 0 && (o.usable == 0 || o.unusable >= most) && o.unusable >= o.tolerated(p) {
			return fmt.Errorf("%d outcomes in a row cannot be used, so events would get wrong labels; %s", o.unusable, rejection(x))
		}
	}
	if mark.atStart && mark.from <= p.logStart && p.logStart > 0 && (o.retained == 0 || x.at < o.retained) {
		o.retained = x.at
	}
	mark.add(x.at)
	p.take()
	return nil
}

// tolerated returns how many unusable outcomes may precede the first usable one. Those at the end of a partition may be all
// that there are.
func (o *outcomes) tolerated(p *cursor) int {
	if len(p.records) == 1 && !p.behind() {
		return 3
	}
	return conclusive
}

// add adds an outcome, or rejects it.
func (o *outcomes) add(x *item) {
	if o.rows == nil || len(o.rows.Names()) > maxNames {
		o.rows = dataset.OpenMessages(nil, o.input)
	}
	row, _, err := o.rows.Parse(x.message())
	first := false
	if err == nil {
		first, err = o.Add(o.rows, row, x.at)
	}
	switch {
	case errors.Is(err, dataset.ErrNoRow):
	case err != nil:
		x.reject(err)
	default:
		o.unusable = 0
		o.usable++
		if first && x.Offset >= o.counted[x.Partition] {
			o.counters.outcomes.Add(1)
			o.counted[x.Partition] = x.Offset + 1
		}
	}
}

// warnOfMismatch warns once if many outcomes have been read, and no event has had one.
func (o *outcomes) warnOfMismatch() {
	const many = 200
	if !o.warned && o.counters.joined.Load() == 0 && o.counters.processed.Load() > 5*many && o.counters.outcomes.Load() > many {
		o.warned = true
		o.log.Warn(o.Mismatch())
	}
}
