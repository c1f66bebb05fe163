package kafka

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
)

// outcomes reads all partitions of the topic with the outcomes, as its join.Stream decides. It commits nothing: each session
// finds its place by the time of its first event. It is not safe for concurrent use.
type outcomes struct {
	*join.Stream
	reader   *reader
	rows     rowParser
	log      *slog.Logger
	counters *counters

	seen     map[int32]logPlace // The last record that was read in each partition, so that rereading does not count a record twice.
	unusable unusableRun
	warnings rate.Sometimes
	report   outcomeReport
}

// newOutcomes returns nil if the topic is not joined with outcomes. Otherwise the caller must call close.
func newOutcomes(ctx context.Context, b brokers, input dataset.Options, log *slog.Logger, counts *counters) (*outcomes, error) {
	if b.topic.join.Outcomes == "" {
		return nil, nil
	}
	r, err := newReader(ctx, b, b.topic.join.Outcomes)
	if err != nil {
		return nil, err
	}
	r.skipsDeleted = true
	r.lookahead = 1

	input.Record.Optional = true
	return &outcomes{
		Stream:   join.NewStream(b.topic.join, join.Capacity),
		reader:   r,
		rows:     newRowParser(input),
		log:      log,
		counters: counts,
		seen:     map[int32]logPlace{},
		report:   outcomeReport{began: time.Now(), warned: map[join.Kind]bool{}},
		warnings: rate.Sometimes{First: display.MaxWarnings, Interval: warningPeriod},
	}, nil
}

// decide returns the stream's decision about an event, after the seeking and reading that it asks for. The action is Read
// only if that needs a fetch.
func (o *outcomes) decide(ctx context.Context, e join.Event, in join.Situation) (join.Decision, error) {
	for {
		o.noteProgress()
		d := o.Decide(e, in)
		switch d.Action {
		case join.Seek:
			if err := o.seek(ctx, e); err != nil {
				return d, brokerFailure(err)
			}
		case join.Read:
			if n, err := o.read(ctx, d.Partition); n == 0 || err != nil {
				return d, err
			}
		case join.Flush:
			return d, nil
		default:
			_, closes := o.Window(e.Clock)
			return d, o.unusable.check(closes)
		}
	}
}

// readAhead adds the outcomes that have been fetched while there is no event, so that late ones are counted.
func (o *outcomes) readAhead(ctx context.Context) error {
	for {
		o.noteProgress()
		number, found := o.ReadAhead()
		if !found {
			return nil
		}
		if n, err := o.read(ctx, number); n == 0 || err != nil {
			return err
		}
	}
}

// noteProgress gives the stream the state of all cursors, and begins to read the partitions that the topic has gained.
func (o *outcomes) noteProgress() {
	r := o.reader
	if len(r.cursors) == 0 {
		return
	}
	for len(r.cursors) < len(r.partitions) {
		r.seek(int32(len(r.cursors)), start{})
	}

	for _, p := range r.cursors {
		o.SetProgress(int(p.number), join.Progress{
			More:    len(p.records) > 0 || p.behind(),
			Open:    p.lastStable < p.highWatermark,
			Cut:     p.cut,
			Fetched: p.fetchedAt,
		})
		p.cut = false
	}
}

// seek reads the outcomes from the best of an event's horizons on.
func (o *outcomes) seek(ctx context.Context, e join.Event) error {
	r := o.reader
	first, err := r.listOffsets(ctx, r.name, r.numbers(), logStart)
	if err != nil {
		return err
	}

	horizons, limit := o.Horizons(e)
	latest := horizons[len(horizons)-1]
	needed, err := o.offsetsAt(ctx, latest)
	if err != nil {
		return err
	}
	horizon, from := latest, needed
	for _, candidate := range horizons[:len(horizons)-1] {
		earlier, err := o.offsetsAt(ctx, candidate)
		if err != nil {
			return err
		}
		if needed.sum()-earlier.sum() <= int64(limit) {
			horizon, from = candidate, earlier
			break
		}
	}

	for number, offset := range from {
		// A few older records do not prove that retention has spared the horizon. Reading from offset 0 lets the reader
		// detect deleted records.
		if offset-first[number] < join.Quorum {
			offset = 0
		}
		r.seek(number, start{offset: offset})
	}
	o.Restart(e, horizon)
	o.unusable = unusableRun{limit: r.topic.maxRejected, since: latest, anyUsable: o.unusable.anyUsable}
	return nil
}

// offsetsAt returns offsets before which all outcomes are older than a time.
func (o *outcomes) offsetsAt(ctx context.Context, at int64) (offsets, error) {
	if o.Time.Outcome != "" {
		// The brokers know only timestamps, which may be this much before the time in the column.
		at -= join.MaxSkew
	}
	return o.reader.offsetsForTime(ctx, o.reader.name, o.reader.numbers(), at)
}

// read adds some of the fetched records of a partition to the stream, and returns how many.
func (o *outcomes) read(ctx context.Context, number int) (n int, err error) {
	p := o.reader.cursor(int32(number))
	if err := o.reader.refill(p); err != nil {
		return 0, err
	}

	for ; n < join.Lookahead && len(p.records) > 0; n++ {
		x, err := o.reader.topic.admit(ctx, p.records[0])
		if err != nil {
			return n, err
		}
		p.take()
		o.add(x)
	}
	return n, nil
}

// add gives the stream a record, and counts it.
func (o *outcomes) add(x *item) {
	x.at = join.Bound(x.at, x.decodedAt)
	var outcome join.Outcome
	if x.state == pending {
		outcome = o.parse(x)
	}
	o.Advance(int(x.Partition), x.at, x.decodedAt)
	o.unusable.add(x)

	place := logPlace{x.LeaderEpoch, x.Offset}
	last, hasRead := o.seen[x.Partition]
	unseen := !hasRead || place.after(last)
	if unseen {
		o.seen[x.Partition] = place
	}
	switch {
	case x.state == pending:
		if first := o.Add(outcome); first && unseen {
			o.counters.outcomes.Add(1)
		}
	case x.state == rejected && unseen:
		if counted := o.AddUnusable(x.at); counted {
			o.warnings.Do(func() { o.log.Warn(rejection(x)) })
		}
	}
}

// parse returns the outcome in an item, or else skips or rejects the item. The time in the column of --time replaces the
// item's time, unless it is missing or after the record was written.
func (o *outcomes) parse(x *item) (outcome join.Outcome) {
	rows, row, err := o.rows.parse(x)
	if err == nil && o.Time.Outcome != "" {
		if at, found := o.OutcomeTime(rows, row, o.Time.Outcome); found {
			x.at = join.Bound(at, x.at)
		}
	}
	if err == nil {
		outcome, err = o.ParseOutcome(rows, row, x.at)
	}

	switch {
	case errors.Is(err, dataset.ErrNoRow):
		x.state = skipped
	case err != nil:
		x.reject(err)
	}
	return outcome
}

// rowParser parses records for the join, which needs only a few of their columns.
type rowParser struct {
	input dataset.Options
	rows  *dataset.Reader
}

func newRowParser(input dataset.Options) rowParser {
	record := dataset.Record{Path: input.Record.Path, Optional: input.Record.Optional}
	return rowParser{input: dataset.Options{Missing: input.Missing, OnNA: input.OnNA, NoFields: true, Record: record}}
}

// parse returns the row of a pending item, which is valid until the next call, and the reader that knows its columns.
func (p *rowParser) parse(x *item) (*dataset.Reader, dataset.Row, error) {
	if p.rows == nil || len(p.rows.Names()) > maxNames {
		p.rows = dataset.OpenMessages(nil, p.input)
	}
	row, _, err := p.rows.Parse(x.message())
	return p.rows, row, err
}
