package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file passes the queued records of a session to its job.

// process sends the queue to the model, and commits it.
func (s *session) process(ctx context.Context) (err error) {
	if len(s.queue) == 0 {
		return nil
	}
	if err := s.prepareParser(ctx); err != nil {
		return err
	}

	for len(s.queue) > 0 && err == nil && ctx.Err() == nil && !s.positionsUnknown {
		err = s.call()
	}
	s.warnOfRows()

	if s.positionsUnknown || errors.As(err, new(pause)) {
		return err
	}
	return cmp.Or(err, s.settle())
}

// exact reports whether rows can be sent again after a failed call without counting twice, as long as all of a
// cluster's servers answer. mayCountTwice has the remaining case.
func (s *session) exact() bool { return s.storing() || !s.plan.Repeats }

// chunk is the first items of the queue, which go to the job in one call.
type chunk struct {
	items    []*item
	added    []*item // The items that the job has accepted.
	examples []*item // The added items for which the job sends an example.
	streak   streak  // The streak of rejections after the last item.
}

// gather adds the rows of the first queued items to the job. It stops before a streak of rejections that is too
// long, and fails if no item precedes that streak.
func (s *session) gather() (c chunk, err error) {
	s.job.Reset()
	limit := s.limit
	if s.plan.Singly {
		limit = 1
	}

	c.streak = s.streak
	useful := c // This chunk ends with the last item that is not rejected.
	for i := 0; i < len(s.queue) && len(c.added) < limit; i++ {
		x := s.queue[i]
		if x.state == pending {
			s.add(x, &c)
		}
		c.items = s.queue[:i+1]
		c.streak = c.streak.after(x)
		if c.streak.length == 0 {
			useful = c
		}

		nothingUsable := i == len(s.queue)-1 && s.misconfigured(c.streak)
		if c.streak.exceeded() || nothingUsable {
			if len(useful.items) == 0 {
				return c, c.streak.err()
			}
			return useful, nil
		}
	}
	return c, nil
}

// misconfigured reports whether a new group has had only rejected records, and enough to show that the options are wrong.
func (s *session) misconfigured(after streak) bool {
	return after.limit == DefaultMaxRejected && after.long() && !after.useful && !s.resumed
}

// add gives the job the row of an item, or skips or rejects it.
func (s *session) add(x *item, c *chunk) {
	row, object, err := s.parser.reader(s.source.options(s.plan.Input)).Parse(s.source.message(x))
	example := false
	if err == nil {
		example, err = s.job.Add(row, object)
	}

	switch {
	case errors.Is(err, dataset.ErrNoRow):
		x.state = skipped
	case err != nil:
		x.reject(err)
	case example:
		c.added = append(c.added, x)
		c.examples = append(c.examples, x)
	default:
		c.added = append(c.added, x)
	}
}

// call processes a chunk. Rejected records are written before the model's positions pass them.
func (s *session) call() error {
	c, err := s.gather()
	if err != nil {
		return err
	}
	if err := s.out.report(s.work, c.items); err != nil {
		return err
	}

	if len(c.added) > 0 {
		answers, err := s.send(c)
		if err != nil {
			return s.failed(err, c.added)
		}
		if len(answers) > 0 {
			// The items stay in the queue, so that the next chunk reports those whose answers were refused.
			return s.out.answer(s.work, c.added, answers, len(s.source.partitions))
		}
	}

	s.streak = c.streak
	for _, x := range c.items {
		s.count(x)
		s.warnOfUnlabeled(x)
	}
	clear(s.queue[:len(c.items)])
	s.queue = s.queue[len(c.items):]
	return nil
}

// send calls the job with a chunk.
func (s *session) send(c chunk) (answers [][]byte, err error) {
	reached := s.reached(len(c.items), c.streak)
	r, ranges := s.request(reached, c.items)
	for i := 0; r != nil && i < len(c.examples); i++ {
		r.Steps = append(r.Steps, positions.Step{Range: ranges[c.examples[i].Partition], Offset: c.examples[i].Offset + 1})
	}

	if answers, err = s.job.Call(s.work, r); err != nil {
		return nil, err
	}

	if r != nil {
		s.record(reached)
	}
	if s.exact() {
		s.limit = min(4*s.limit, maxBatch)
	}
	return answers, nil
}

// count adds a finished item to the counters. An item that is still pending at this point has been learned.
func (s *session) count(x *item) {
	if x.state != pending && x.state != used {
		return
	}
	s.status.processed.Add(1)
	if x.joined {
		s.status.joined.Add(1)
	}
}

// failed handles the error of a call with the given rows. Either the call's only row is rejected, or the rows that
// the model lacks are sent again. It returns nil if the session can continue at once.
func (s *session) failed(cause error, rows []*item) error {
	failure := estimator.FailureOf(cause)
	refused := failure == estimator.Refused
	switch {
	case failure == estimator.Fatal, refused && len(rows) == 0:
		return cause
	case refused && len(rows) == 1:
		// The row is to blame only if the model answers other calls.
		if _, err := s.job.Connect(s.work); err != nil {
			return pause{err, true}
		}
		rows[0].reject(cause)
		return nil
	}

	// Sending one row per call finds the refused row, and limits what is resent after a further failure.
	s.positionsUnknown = s.storing()
	repeatsOnRetry := failure == estimator.Uncertain && !s.exact()
	if refused || repeatsOnRetry {
		s.limit = 1
	}

	if len(rows) > 0 && s.mayCountTwice(failure) {
		s.status.repeated.Add(int64(len(rows)))
		s.log.Warn(fmt.Sprintf("it is unknown how much of a call was learned, so up to %d records from partition %d, offset %d may be repeated: %v",
			len(rows), rows[0].Partition, rows[0].Offset, cause))
	}

	overtaken := outcome.Has(cause, outcome.Moved) && s.retryAtOnce()
	if refused || overtaken {
		return nil
	}
	return pause{cause, true}
}

// mayCountTwice reports whether a failed call may have learned rows that the session will send again.
func (s *session) mayCountTwice(failure estimator.Failure) bool {
	switch {
	case !s.plan.Repeats:
		return false
	case !s.storing():
		// Nothing says how far the call got, unless it never reached the model.
		return failure != estimator.Unavailable
	}
	// In a cluster, the server that has the rows and their positions may be away when the positions are read.
	return s.model.Shared && failure == estimator.Uncertain
}

// retryAtOnce reports whether a call that was refused for outdated positions can be retried without a pause, which
// is so if the positions were not read just now.
func (s *session) retryAtOnce() bool { return time.Since(s.modelReadAt) > shortPoll }
