package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// DefaultMaxRejected is the default for Options.MaxRejected.
const DefaultMaxRejected = maxBatch

const noLabelYet = "no record has had a label so far, so check --label or --rating. " +
	"These records are not committed, and the next consumer reads them again, unless this one learns a record"

// UnlabeledError is the error of Job.Add for a row that only lacks its label.
type UnlabeledError string

func (e UnlabeledError) Error() string { return string(e) }

// streak is the run of rejected records after the last one that was used. A consumer that can use nothing must not commit
// them: they would be lost once its options or its model are corrected. Streaks are values, which after does not change.
type streak struct {
	limit         int  // The length at which the consumer stops, or 0.
	passUnlabeled bool // Whether unlabeled records are exempt from the limit; see Options.PassUnlabeled.
	learnedBefore bool // Whether the model had learned from the topic when the session began.
	useful        bool // Whether the session has used any record.

	// firstUnlabeled is the first offset without a label in each partition, until the session uses a record. Only a
	// used record shows that --label is spelled correctly. Unlike the fields below, it outlasts the end of a streak.
	firstUnlabeled offsets

	length int
	first  offsets // The first rejected offset in each partition.
	last   *item
}

// after returns the streak as it is after an item. A pending item counts as used.
func (s streak) after(x *item) streak {
	if x.unlabeled() && !s.useful {
		s.firstUnlabeled = withFirst(s.firstUnlabeled, x)
	}

	switch {
	case x.state == skipped, x.leftOut():
		// Neither says whether the options fit the records.
		return s
	case x.state != rejected:
		s.useful = true
		s.firstUnlabeled = nil
		return s.ended()
	case s.passes(x):
		return s.ended()
	}

	s.first = withFirst(s.first, x)
	s.length++
	s.last = x
	return s
}

// withFirst returns first with an item's offset added, unless first already has the item's partition. It does not change first.
func withFirst(first offsets, x *item) offsets {
	if _, has := first[x.Partition]; has {
		return first
	}
	extended := offsets{x.Partition: x.Offset}
	maps.Copy(extended, first)
	return extended
}

// passes reports whether an item only lacks its label, in a topic from which the model has learned other records.
func (s streak) passes(x *item) bool {
	hasLearned := s.useful || s.learnedBefore
	return s.passUnlabeled && x.unlabeled() && hasLearned
}

// ended returns the streak after its end, with no rejected records in it.
func (s streak) ended() streak {
	s.length = 0
	s.first = nil
	s.last = nil
	return s
}

// without returns the streak without the offset of a partition.
func (s streak) without(partition int32) streak {
	s.firstUnlabeled = maps.Clone(s.firstUnlabeled)
	delete(s.firstUnlabeled, partition)

	s.first = maps.Clone(s.first)
	delete(s.first, partition)
	if len(s.first) == 0 {
		return s.ended()
	}
	return s
}

// long reports whether the streak shows more than a few bad records.
func (s streak) long() bool { return s.limit > 0 && s.length >= min(conclusive, s.limit) }

// exceeded reports whether the consumer must stop.
func (s streak) exceeded() bool { return s.limit > 0 && s.length >= s.limit }

// withheld reports whether the records of the streak must not be committed.
func (s streak) withheld() bool {
	onlyRejections := s.limit > 0 && s.length > 0 && !s.useful
	return s.long() || onlyRejections
}

// hold returns how far a partition may be committed, if the records before an offset are done.
func (s streak) hold(partition int32, done int64) int64 {
	if first, has := s.firstUnlabeled[partition]; has {
		done = min(first, done)
	}
	if first, has := s.first[partition]; has && s.withheld() {
		return min(first, done)
	}
	return done
}

// err returns the error for a long streak.
func (s streak) err() error {
	return fmt.Errorf("%d records in a row cannot be used, and are not committed; the last is at partition %d, offset %d: %s. "+
		"To skip such records, add --max_rejected 0", s.length, s.last.Partition, s.last.Offset, reasonOf(s.last))
}

// hasLearned reports whether the model's positions or the group's commits show that records of the topic have been learned.
func (s *session) hasLearned(ctx context.Context, group, owner string) (bool, error) {
	commits, err := s.commits(ctx, group, s.source.topicMetadata)
	if err != nil {
		return false, brokerFailure(err)
	}

	advanced := offsets{}
	for number := range s.source.partitions {
		// Unlike the offsets, a bookmark still shows learning when retention has deleted the learned records.
		if _, found := s.model.Positions.Bookmark(s.source.source(number)); found {
			return true, nil
		}

		c := commits[number]
		claim, claimed := c.claim()
		own := !claimed || claim.owner == owner || claim.owner == noOwner
		reached := s.model.Positions[s.source.source(number)].Offset
		if own && c.byConsumer() {
			reached = max(reached, c.offset)
		}
		if reached > claim.origin {
			advanced[number] = reached
		}
	}

	// A consumer that has learned nothing still stores the log's start. A partition that is offline must not keep the session
	// from starting, so its log counts as starting at 0.
	ctx, cancel := context.WithTimeout(ctx, orderPatience)
	defer cancel()
	starts, _ := s.listOffsets(ctx, s.topic.Name, slices.Collect(maps.Keys(advanced)), logStart)
	for number, reached := range advanced {
		if reached > starts[number] {
			return true, nil
		}
	}
	return false, nil
}

// warnOfUnlabeled warns once for each long run of records that are skipped because they lack their label. x is a finished item.
func (s *session) warnOfUnlabeled(x *item) {
	if x.state == pending {
		s.unlabeled = 0
	}
	if !s.streak.passes(x) {
		return
	}

	s.unlabeled++
	if s.unlabeled == conclusive && !s.streak.useful {
		s.log.Warn(noLabelYet)
	}
	if s.unlabeled == DefaultMaxRejected {
		s.log.Warn(fmt.Sprintf("%d records in a row lack their label, and are skipped; with --max_rejected, such records stop the consumer", s.unlabeled))
	}
}
