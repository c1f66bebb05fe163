package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// session is a consumer's membership in the group of one topic and one model.
//
// Each record of an owned partition is done, in the queue, or still in the source, in this order of offsets. The
// source has a cursor exactly for the partitions whose value in owned is not nil.
type session struct {
	*consumer
	source *source

	// mu is held during a step, so a rebalance happens between batches. It guards all that follows.
	mu        sync.Mutex
	member    *member
	owned     map[int32]*ownedPartition // A value is nil until it is known where to continue.
	queue     []*item                   // The records that have left the source, and are not done.
	streak    streak                    // The run of rejected records that precedes the queue.
	unlabeled int                       // How many records without a label were skipped since one was learned.
	parser    parser
	limit     int // The most records in the next call.

	model       positions.State // The model's state at modelReadAt.
	modelReadAt time.Time
	// positionsUnknown is set after a failed call, which may have learned some rows. No row is sent until the
	// model's positions have been read again.
	positionsUnknown bool

	joined   time.Time // When the group first assigned partitions, or zero.
	admitted bool      // Whether the group is known to have no consumers of another model.
	resumed  bool      // Whether the group had processed records before a partition was assigned.
}

// newSession joins the group. The caller must call close.
func (c *consumer) newSession(ctx context.Context) (_ *session, err error) {
	s := &session{consumer: c, owned: map[int32]*ownedPartition{}, streak: streak{limit: c.topic.maxRejected}, limit: maxBatch}
	if s.model, err = c.job.Positions(ctx); err != nil {
		return nil, modelFailure(err)
	}
	if s.source, err = newSource(ctx, c.brokers, c.plan.Input, c.log, &c.status.counters); err != nil {
		return nil, brokerFailure(err)
	}
	if err := s.join(ctx); err != nil {
		s.source.close()
		return nil, err
	}
	return s, nil
}

// join applies --since, and starts to join the group.
func (s *session) join(ctx context.Context) error {
	s.identities[s.source.identity()] = true
	owner := cmp.Or(s.topic.to, s.model.Model, noOwner)
	group, err := s.groupFor(ctx, s.source.topicMetadata, owner)
	if err != nil {
		return err
	}
	s.status.setGroup(group)

	learns := s.topic.to == ""
	if learns && s.topic.passUnlabeled {
		s.streak.passUnlabeled = true
		if s.streak.learnedBefore, err = s.hasLearned(ctx, group, owner); err != nil {
			return err
		}
	}

	if s.topic.since != "" && !s.moved {
		if err := s.rewind(ctx, group, s.source.topicMetadata, s.model.Positions, s.log); err != nil {
			return err
		}
		s.moved = true
	}
	if s.plan.Repeats && !s.storing() {
		s.log.Info(noPositions)
	}

	// The lock makes the group's callbacks wait until s.member is set.
	s.mu.Lock()
	defer s.mu.Unlock()
	s.member, err = s.topic.joinGroup(s.work, group, owner, s)
	return err
}

// storing reports whether the model stores positions.
func (s *session) storing() bool { return s.model.Epoch != 0 }

// assigned implements assignee.
func (s *session) assigned(numbers []int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, number := range numbers {
		s.forget(number)
		s.owned[number] = nil
	}
	if s.joined.IsZero() {
		s.joined = time.Now()
	}
	s.status.setJoined(true)
}

// revoked implements assignee.
func (s *session) revoked(numbers []int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.release(numbers, s.commit(numbers, false))
}

// lost implements assignee.
func (s *session) lost(numbers []int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.setJoined(false)
	s.release(numbers, errors.New("the group's session has ended"))
}

// release gives up partitions. If cause is not nil, it is why they cannot be committed.
func (s *session) release(numbers []int32, cause error) {
	for _, number := range numbers {
		if n := s.uncommitted(number); n > 0 && cause != nil {
			s.log.Warn(fmt.Sprintf("gave up partition %d without a commit, so up to %d records will be repeated: %v", number, n, cause))
		}
		s.forget(number)
		delete(s.owned, number)
	}
}

// forget drops the session's state of a partition. If the session still owns the partition, it then resumes it
// from the stored progress.
func (s *session) forget(number int32) {
	if _, owns := s.owned[number]; owns {
		s.owned[number] = nil
	}
	s.source.drop(number)
	s.streak = s.streak.without(number)
	s.queue = slices.DeleteFunc(s.queue, func(x *item) bool { return x.Partition == number })
	s.status.forget(number)
}

// numbers returns the numbers of the partitions that the session owns.
func (s *session) numbers() []int32 { return slices.Sorted(maps.Keys(s.owned)) }

// close commits all partitions and leaves the group. It fails if the next consumer will process records again.
func (s *session) close() error {
	s.mu.Lock()
	err := s.commit(s.numbers(), false)
	repeated := 0
	for _, number := range s.numbers() {
		repeated += s.uncommitted(number)
	}
	if s.streak.withheld() {
		s.log.Warn(fmt.Sprintf("the last %d records were rejected and are not committed, so the next consumer reads them again", s.streak.length))
	} else if len(s.streak.firstUnlabeled) > 0 {
		s.log.Warn("no record had a label, so the records without one are not committed, and the next consumer reads them again")
	}
	s.release(s.numbers(), nil)
	s.mu.Unlock()

	// Leaving calls revoked, which needs the lock.
	s.member.leave(s.work)
	s.source.close()
	s.status.setJoined(false)
	if repeated > 0 && err != nil {
		return fmt.Errorf("up to %d records will be repeated: %w", repeated, err)
	}
	return nil
}

// step waits briefly for a batch, and processes and commits it. No batch begins before the last one is committed.
func (s *session) step(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.status.setRejecting(s.streak) }()

	if err := s.member.failure(s.log); err != nil {
		return err
	}
	if err := s.checkRivals(ctx); err != nil {
		return err
	}
	if err := s.follow(ctx); err != nil {
		return err
	}

	err := s.fill(ctx)
	if lost, truncated := errors.AsType[errTruncated](err); truncated {
		s.goBack(lost)
		return nil
	} else if err != nil {
		return err
	}
	if err := s.settle(); err != nil || s.positionsUnknown {
		return err
	}
	return s.process(ctx)
}

// checkRivals fails if the group has had consumers for another model or output since this one joined it. The
// consumers of a model that has just been recreated leave by themselves.
func (s *session) checkRivals(ctx context.Context) error {
	if s.admitted || s.joined.IsZero() {
		return nil
	}

	found, err := s.member.hasRival(ctx)
	if err != nil || !found {
		s.admitted = err == nil
		return err
	}

	err = fmt.Errorf("the group %s has consumers for another model or another --to, so each would get only a part of the records; choose another --group", s.member.group)
	if time.Since(s.joined) < s.topic.rivalsWait {
		return pause{error: err}
	}
	return err
}

// fill takes a batch from the source, unless the queue has one. It waits only briefly, so that rebalances and signals are not
// held up.
func (s *session) fill(ctx context.Context) error {
	if len(s.queue) > 0 {
		return nil
	}
	if !s.exact() {
		s.limit = maxBatch
	}
	defer s.reportSource()

	began := time.Now()
	bytes := 0
	for len(s.queue) < maxBatch && bytes < examples.MaxBatchBytes && ctx.Err() == nil {
		x, d, err := s.source.next(ctx, len(s.queue) == 0)
		switch {
		case len(s.queue) > 0 && errors.As(err, new(pause)):
			// The items so far can be processed. The next step gets the error again.
			return nil
		case err != nil:
			return err
		case x != nil:
			s.queue = append(s.queue, x)
			bytes += len(x.Key) + max(len(x.Value), len(x.text))
		case !d.worthWaiting(len(s.queue), time.Since(began)):
			return nil
		default:
			if err := d.reader.await(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// reportSource updates the status with what is blocking the source, and with how far in time each partition is done.
func (s *session) reportSource() {
	s.status.setUnreadable(s.source.readError(orderPatience))
	if s.source.outcomes == nil {
		return
	}
	s.status.setSilent(s.source.silence())

	clocks := map[int32]int64{}
	for _, p := range s.source.cursors {
		if len(p.records) > 0 || p.behind() {
			clocks[p.number] = p.head.Clock
		}
	}
	for _, x := range slices.Backward(s.queue) {
		clocks[x.Partition] = x.event.Clock
	}
	s.status.setClocks(clocks)
}
