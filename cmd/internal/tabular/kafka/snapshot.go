package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
)

// snapshotPatience is how long a snapshot waits for brokers.
const snapshotPatience = time.Minute

// Open returns a table with the records that the topic has now, in the order of their timestamps. With outcomes, it ends
// before the first event whose window is still open.
func (t *Topic) Open(ctx context.Context, o dataset.Options, first table.Ahead, progress table.Progress, log io.Writer) (*table.Table, error) {
	b, err := t.connect(ctx)
	if err != nil {
		return nil, err
	}
	s := &snapshot{ctx: ctx, log: logging.New(log).Logger(), began: time.Now(), checkEnvelope: o.Record.Path == ""}
	s.out = newOutput(b, s.log, &s.counters)
	if s.source, err = newSource(ctx, b, o, s.log, &s.counters); err != nil {
		b.Close()
		return nil, err
	}
	if err := s.span(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	rows, err := table.OpenMessages(ctx, t.URL, s, s, s.options(o), first, progress)
	if errors.Is(err, table.ErrNoRows) {
		err = errors.Join(fmt.Errorf("%s has no records that can be read", t.URL), s.lastReason)
	}
	return rows, err
}

// Reached returns the request that tells a model how far a table from Open has been read.
func Reached(t *table.Table) positions.Request {
	var r positions.Request
	s := t.Closer.(*snapshot)
	for _, p := range s.cursors {
		to := positions.Position{Offset: min(p.position(), p.limit)}
		r.Ranges = append(r.Ranges, positions.Range{Source: s.source.source(p.number), To: to})
	}
	return r
}

// snapshot reads a topic up to fixed offsets.
type snapshot struct {
	*source
	ctx      context.Context
	log      *slog.Logger
	out      *output
	counters counters
	began    time.Time

	latest        *item
	unreported    []*item
	lastReason    error
	checkEnvelope bool
}

// span makes the reader read from the time of --since, or from the beginning, up to the present end.
func (s *snapshot) span() error {
	s.complete = true
	end, err := s.listOffsets(s.ctx, s.name, s.numbers(), lastStable)
	if err != nil {
		return err
	}
	from := offsets{}
	if s.topic.since != "" {
		if from, err = s.offsetsForTime(s.ctx, s.name, s.numbers(), s.topic.sinceTime.UnixMilli()); err != nil {
			return err
		}
	}
	for number, limit := range end {
		s.seek(number, start{offset: from[number], lenient: true}).limit = limit
	}
	return nil
}

// Next implements dataset.Messages.
func (s *snapshot) Next() (dataset.Message, error) {
	s.count()
	for {
		x, err := s.await()
		switch {
		case err != nil:
			return dataset.Message{}, cmp.Or(context.Cause(s.ctx), err)
		case x == nil:
			return dataset.Message{}, cmp.Or(s.write(), io.EOF)
		}
		s.latest = x
		if x.state == rejected {
			if err := s.Reject(x.reason); err != nil {
				return dataset.Message{}, err
			}
		}
		if x.state == pending {
			if s.checkEnvelope && isEnvelope(x.text) {
				s.log.Warn(envelopeWarning)
			}
			s.checkEnvelope = false
			return x.message(), nil
		}
	}
}

// count counts the row that was parsed last if it has an outcome.
func (s *snapshot) count() {
	if s.joined {
		s.counters.joined.Add(1)
		s.joined = false
	}
}

// await returns the next item, or nil at the end.
func (s *snapshot) await() (*item, error) {
	for healthy := time.Now(); s.ctx.Err() == nil; {
		if s.reachedOpenWindow() {
			return nil, nil
		}
		x, d, err := s.next(s.ctx, true)
		if x != nil {
			return x, nil
		}
		if err == nil && !slices.ContainsFunc(s.cursors, func(p *cursor) bool { return !p.ended() || len(p.records) > 0 }) {
			return nil, nil
		}
		if err == nil {
			err = cmp.Or(d.reader.await(s.ctx), s.readError(snapshotPatience))
		}
		switch _, paused := errors.AsType[pause](err); {
		case err == nil:
			healthy = time.Now()
		case !paused || time.Since(healthy) > snapshotPatience:
			return nil, err
		default:
			wait.Sleep(s.ctx, retryPause)
		}
	}
	return nil, s.ctx.Err()
}

// reachedOpenWindow reports whether the next event could still get an outcome when the snapshot began.
func (s *snapshot) reachedOpenWindow() bool {
	if s.outcomes == nil {
		return false
	}
	p, _, _ := s.earliest() // next reports an error
	if p == nil {
		return false
	}
	if _, closes := s.outcomes.Window(p.records[0].at); closes <= s.began.UnixMilli() {
		return false
	}
	s.log.Info(fmt.Sprintf("the events from %s on are left out, because they may still get outcomes", p.records[0].Timestamp.UTC().Format(time.RFC3339)))
	return true
}

// Reject implements dataset.Messages.
func (s *snapshot) Reject(reason error) error {
	s.latest.reject(reason)
	s.lastReason = reason
	s.unreported = append(s.unreported, s.latest)
	if len(s.unreported) < maxBatch && len(s.latest.Value) < maxWrite {
		return nil
	}
	return s.write()
}

// write reports the rejected records.
func (s *snapshot) write() error {
	err := s.out.report(context.WithoutCancel(s.ctx), s.unreported)
	s.unreported = nil
	return err
}

// Close implements io.Closer.
func (s *snapshot) Close() error {
	defer s.Client.Close()
	defer s.close()
	err := s.write()
	if n := int(s.counters.rejected.Load()); n > 0 {
		s.log.Warn(fmt.Sprintf("rejected records of %s: %s", s.name, display.Count(n)))
	}
	s.count()
	if s.outcomes != nil && s.latest != nil {
		s.log.Info(s.outcomes.Summary(int(s.counters.outcomes.Load()), int(s.counters.joined.Load())))
		if s.counters.joined.Load() == 0 {
			s.log.Warn(s.outcomes.Mismatch())
		}
	}
	return err
}
