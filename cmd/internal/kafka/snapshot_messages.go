package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file delivers the records of a snapshot to its table.

// snapshotPatience is how long a snapshot waits for brokers.
const snapshotPatience = time.Minute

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
		s.spans[x.Partition].pass(x)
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
			return s.message(x), nil
		}
	}
}

// count counts the row that was parsed last if it has an outcome.
func (s *snapshot) count() {
	if s.parsing != nil && s.parsing.joined {
		s.counters.joined.Add(1)
		s.parsing = nil
	}
}

// await returns the next item, or nil at the end.
func (s *snapshot) await() (*item, error) {
	began := time.Now()
	for healthy := began; s.ctx.Err() == nil; {
		if s.reachedOpenWindow() {
			return nil, nil
		}
		x, d, err := s.next(s.ctx, true)
		if x != nil {
			return x, nil
		}
		if err == nil && s.lacksOutcomes(time.Since(began)) {
			return nil, nil
		}
		if err == nil && !slices.ContainsFunc(s.cursors, func(p *cursor) bool { return !p.ended() || len(p.records) > 0 }) {
			return nil, nil
		}
		if err == nil {
			err = cmp.Or(d.reader.await(s.ctx), s.readError(snapshotPatience))
		}
		if lost, truncated := errors.AsType[errTruncated](err); truncated {
			err = s.goBack(lost)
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

// reachedOpenWindow reports whether the next event could still get an outcome at the time when the snapshot began.
func (s *snapshot) reachedOpenWindow() bool {
	if s.outcomes == nil {
		return false
	}
	p, _, _ := s.earliest() // an error is ignored here, because next reports it
	if p == nil {
		return false
	}
	if _, closes := s.outcomes.Window(p.head.Due()); closes <= s.began.UnixMilli() {
		return false
	}
	s.log.Info(fmt.Sprintf("the events from %s on are left out, because they may still get outcomes", time.UnixMilli(p.head.Due()).UTC().Format(time.RFC3339)))
	return true
}

// lacksOutcomes reports whether the snapshot ends because the next event, which has waited for some time, would have to wait
// for the producer of the outcomes.
func (s *snapshot) lacksOutcomes(waited time.Duration) bool {
	d := s.decision
	if d.Action != join.Wait && d.Action != join.Hold {
		return false
	}

	reason := d.Reason
	lagging := waited > snapshotPatience && s.readError(0) == nil && !s.outcomes.IgnoreSilence
	if reason == nil && lagging {
		reason = errors.New("their outcomes are still being written")
	}
	if reason == nil {
		return false
	}
	s.topic.uncovered = reason
	s.log.Warn(fmt.Sprintf("the remaining events are left out: %v", reason))
	return true
}

// Reject implements dataset.Messages.
func (s *snapshot) Reject(reason error) error {
	s.latest.reject(reason)
	s.lastReason = reason
	if s.latest.leftOut() {
		s.topic.uncovered = reason
	}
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
		if s.counters.joined.Load() == 0 && s.topic.uncovered == nil {
			s.log.Warn(s.outcomes.Mismatch())
		}
	}
	return err
}
