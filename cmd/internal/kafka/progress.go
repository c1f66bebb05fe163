package kafka

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file keeps a session's partitions in step with the model's positions and the group's offsets.

const (
	// modelPeriod is how often an idle consumer checks whether the model has been replaced.
	modelPeriod = 2 * time.Second
	// upgradePeriod replaces modelPeriod for servers that have no method for positions, because they log each call of it.
	upgradePeriod = time.Minute
)

const noPositions = "not all servers and proxies store positions, so only the group's offsets say what the model has learned; see docs/kafka.md"

// ownedPartition is a session's progress in a partition that the group has assigned to it.
//
// Neither position.Offset nor committed ever decreases, and neither passes a record that is not done. To go back,
// the session forgets the partition and begins it again. The model gets each offset before the group does, so no
// record is learned twice after a kill between the two.
type ownedPartition struct {
	source    string             // The partition's name in the model's positions.
	position  positions.Position // The model's position if recorded is set, and otherwise where the reading began.
	recorded  bool               // Whether the model has stored position.
	origin    int64              // The offset at which the owner began to read the partition.
	committed int64              // The offset of the last commit, or where the reading began.
	active    bool               // Whether this session has committed the partition with markActive.
	unclean   bool               // Whether the previous consumer may have processed records after committed.
}

// follow reads the model's positions if they may have changed, and finds out where to continue in new partitions.
func (s *session) follow(ctx context.Context) error {
	unresumed := slices.ContainsFunc(s.numbers(), func(number int32) bool { return s.owned[number] == nil })
	period := modelPeriod
	if s.model.Model == "" {
		period = upgradePeriod
	}
	if !unresumed && !s.positionsUnknown && time.Since(s.modelReadAt) < period {
		return nil
	}

	state, err := s.job.Positions(ctx)
	if err != nil {
		return modelFailure(err)
	}
	switch {
	case state.Model != "" && state.Model != s.member.owner:
		return fmt.Errorf("the server has another model now: %w", errRestart)
	case state.Epoch != s.model.Epoch:
		if err := s.connect(ctx); err != nil {
			return err
		}
		if state.Epoch == 0 {
			s.log.Warn(noPositions)
		} else {
			s.log.Info("the model has been replaced or restarted, so the consumer continues at its positions")
		}
		for _, number := range s.numbers() {
			s.forget(number)
		}
		s.parser = parser{}
	case s.storing():
		s.reconcile(state.Positions)
	}

	s.model = state
	s.modelReadAt = time.Now()
	s.positionsUnknown = false
	return s.resume(ctx)
}

// reconcile adapts the partitions to the model's positions. Unless a call has failed, it ignores an earlier position,
// which only means that the cluster's server with the later one is away.
func (s *session) reconcile(stored positions.Map) {
	for _, number := range s.numbers() {
		p := s.owned[number]
		if p == nil {
			continue
		}

		current, has := stored[p.source]
		neverStored := !has && !p.recorded
		advanced := has && current.Generation == p.position.Generation && current.Offset > p.position.Offset
		alreadyRead := current.Offset <= s.source.cursor(number).position()
		mayHaveGoneBack := s.positionsUnknown && p.recorded

		switch {
		case neverStored || current == p.position:
			p.recorded = has
		case advanced && alreadyRead:
			// A failed call has learned some records of the queue, which must not be sent again.
			s.skipLearned(number, current.Offset)
			p.position = current
			p.recorded = true
		case !has || current.After(p.position) || mayHaveGoneBack:
			// The queue does not continue at the model's position, so the partition is read again from there.
			s.forget(number)
		}
	}
}

// skipLearned removes a partition's records before an offset from the queue, because a failed call has learned them.
func (s *session) skipLearned(number int32, offset int64) {
	s.queue = slices.DeleteFunc(s.queue, func(x *item) bool {
		learned := x.Partition == number && x.Offset < offset
		if learned {
			s.count(x)
		}
		return learned
	})
}

// resume starts to read the partitions that are new.
func (s *session) resume(ctx context.Context) error {
	numbers := slices.DeleteFunc(s.numbers(), func(number int32) bool { return s.owned[number] != nil })
	if len(numbers) == 0 {
		return nil
	}

	// The topic may have gained partitions.
	meta, err := s.describe(ctx, s.topic.Name)
	if err != nil {
		return brokerFailure(err)
	}
	if err := s.source.adopt(meta); err != nil {
		return err
	}
	commits, err := s.commits(ctx, s.member.group, meta)
	if err != nil {
		return brokerFailure(err)
	}
	known, err := s.translate(ctx, meta, numbers, s.model.Positions)
	if err != nil {
		return brokerFailure(err)
	}

	for _, number := range numbers {
		k := storedProgress{owner: s.member.owner, storing: s.storing(), knowsCopy: knowsCopy(known, meta.source(number))}
		if c, has := commits[number]; has {
			claim, claimed := c.claim()
			k.commit = &c
			k.copied = claimed && claim.topic != meta.identity()
		}
		if p, has := known[meta.source(number)]; has {
			last, _ := s.model.Positions.Bookmark(meta.source(number))
			k.position = &p
			k.cleared = s.model.Positions.Cleared(meta.source(number))
			k.newGroup = k.storing && s.topic.group != "" && last.Group != groupChecksum(s.topic.group)
		}
		s.begin(number, k)
	}
	s.log.Info(fmt.Sprintf("reading the partitions %v of %s in the group %s", s.numbers(), s.topic.Name, s.member.group))
	return nil
}

// begin starts to read a partition.
func (s *session) begin(number int32, k storedProgress) {
	r := k.resume()
	if r.warning != "" {
		s.log.Warn(fmt.Sprintf("partition %d: %s", number, r.warning))
	}

	p := &ownedPartition{source: s.source.source(number), origin: r.origin, committed: r.offset}
	p.position = positions.Position{Generation: r.generation, Offset: r.offset, Since: r.since}
	stored, has := s.model.Positions[p.source]
	p.recorded = has && stored == p.position
	if k.commit != nil {
		claim, _ := k.commit.claim()
		modelKnows := claim.stored && k.storing
		p.unclean = k.commit.active() && !modelKnows
		s.resumed = s.resumed || k.commit.processed()
	}

	s.owned[number] = p
	cursor := s.source.seek(number, r.withEvidence(s.model.Positions, p.source, r.generation))
	cursor.gaps = s.model.Positions.Gaps(p.source, p.position)
	if r.learned.From < r.learned.To {
		cursor.gaps = append(cursor.gaps, r.learned)
	}
	s.status.advance(number, r.offset)
}

// reached returns how far each partition can be committed once the first n items of the queue are done. after is
// the streak of rejections at that point. The result lacks the partitions for which no broker has answered yet.
func (s *session) reached(n int, after streak) offsets {
	all := offsets{}
	for _, p := range s.source.cursors {
		if p.located() {
			all[p.number] = p.position()
		}
	}

	// The cursors are ahead by the items that stay in the queue.
	for _, x := range s.queue[n:] {
		all[x.Partition] = min(all[x.Partition], x.Offset)
	}

	// A streak holds an offset back, but never to before one that is stored already.
	for number, offset := range all {
		p := s.owned[number]
		all[number] = max(after.hold(number, offset), p.position.Offset, p.committed)
	}
	return all
}

// request returns the request for a call that sends items and advances to the offsets reached, and the index of each partition's
// range in it. It covers all partitions, so that a challenger gets all positions. It is nil unless the model stores positions.
func (s *session) request(reached offsets, items []*item) (r *positions.Request, ranges map[int32]int) {
	if !s.storing() {
		return nil, nil
	}

	r = &positions.Request{Epoch: s.model.Epoch}
	ranges = map[int32]int{}
	for _, cursor := range s.source.cursors {
		if offset, has := reached[cursor.number]; has {
			p := s.owned[cursor.number]
			to := p.position
			to.Offset = offset
			ranges[cursor.number] = len(r.Ranges)
			r.Ranges = append(r.Ranges, positions.Range{Source: p.source, From: p.position.Offset, To: to})
		}
	}
	r.AddNotes(s.notes(reached, items))
	return r, ranges
}

// notes returns what the model stores besides the positions, after a call with some items.
func (s *session) notes(reached offsets, items []*item) positions.Map {
	notes := positions.Map{}
	bookmarked := map[int32]bool{}
	for _, x := range slices.Backward(items) {
		if x.Offset < reached[x.Partition] && !bookmarked[x.Partition] {
			bookmarked[x.Partition] = true
			p := s.owned[x.Partition]
			notes.SetBookmark(p.source, p.position.Generation, bookmarkOf(x.Record, s.member.group))
		}
	}

	for number, offset := range reached {
		p := s.owned[number]
		moves := !p.recorded || offset != p.position.Offset
		if epoch := s.source.cursor(number).epochs.before(offset); epoch.known && moves {
			notes.SetLeaderEpoch(p.source, p.position.Generation, offset, epoch.number)
		}
	}

	// A new gap goes with the first position of its generation, so that the next consumer skips it, too.
	for number := range reached {
		p := s.owned[number]
		if p.recorded {
			continue
		}
		for _, gap := range s.source.cursor(number).gaps {
			notes.AddGap(p.source, p.position.Generation, gap)
		}
	}
	return notes
}

// record notes that the model has stored the offsets reached.
func (s *session) record(reached offsets) {
	for number, offset := range reached {
		s.owned[number].position.Offset = offset
		s.owned[number].recorded = true
	}
}

// settle gives the model and then the group the offsets that are done, and marks new partitions as active.
func (s *session) settle() error {
	reached := s.reached(0, s.streak)
	unrecorded := false
	var uncommitted []int32
	for number, offset := range reached {
		p := s.owned[number]
		unrecorded = unrecorded || !p.recorded || offset != p.position.Offset
		if !p.active || offset != p.committed {
			uncommitted = append(uncommitted, number)
		}
		s.warnOfUnclean(number)
		s.status.advance(number, offset)
	}

	// Skipped and rejected records move the offsets, too. A call without rows stores these in the model.
	if r, _ := s.request(reached, nil); r != nil && unrecorded {
		s.job.Reset()
		if _, err := s.job.Call(s.work, r); err != nil {
			return s.failed(err, nil)
		}
	}

	s.record(reached)
	return brokerFailure(s.commit(uncommitted, true))
}

// warnOfUnclean warns once that records of a partition may be processed again after an unclean stop. The
// partition's end must be known.
func (s *session) warnOfUnclean(number int32) {
	p := s.owned[number]
	if n := min(s.source.cursor(number).lastStable-p.committed, maxBatch); p.unclean && n > 0 {
		s.status.repeated.Add(n)
		s.log.Warn(fmt.Sprintf("the previous consumer of partition %d did not stop cleanly: up to %d records from offset %d may be repeated", number, n, p.committed))
	}
	p.unclean = false
}

// commit commits the given partitions as far as they are done. If active is false, it releases the partitions that
// it has marked as active.
func (s *session) commit(numbers []int32, active bool) error {
	reached := s.reached(0, s.streak)
	commits := map[int32]commit{}
	for _, number := range numbers {
		if p := s.owned[number]; p != nil && (active || p.active) {
			c := claim{topic: s.source.identity(), owner: s.member.owner, origin: p.origin, stored: s.storing()}
			epoch := s.source.cursor(number).epochs.before(reached[number])
			commits[number] = commit{reached[number], c.metadata(active, s.topic.since), epoch}
		}
	}
	if len(commits) == 0 {
		return nil
	}

	if err := s.member.commit(s.work, commits); err != nil {
		return err
	}
	for number, c := range commits {
		s.owned[number].committed = c.offset
		s.owned[number].active = active
	}
	return nil
}

// uncommitted returns how many offsets of a partition the next consumer would process again.
func (s *session) uncommitted(number int32) int {
	p := s.owned[number]
	if p == nil || !p.active || s.storing() {
		return 0
	}
	return int(s.reached(0, s.streak)[number] - p.committed)
}
