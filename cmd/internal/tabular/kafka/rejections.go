package kafka

import (
	"fmt"
	"maps"
)

// DefaultMaxRejected is the default for Options.MaxRejected.
const DefaultMaxRejected = maxBatch

// streak is the run of rejected records after the last one that was used. A consumer that can use nothing must not commit
// them: they would be lost once its options or its model are corrected. Streaks are values, which after does not change.
type streak struct {
	limit  int // as in Options.MaxRejected
	length int
	first  offsets // the first rejected offset in each partition
	last   *item
	useful bool // whether the consumer has used any record
}

// after returns the streak after an item. A pending one counts as used.
func (s streak) after(x *item) streak {
	switch x.state {
	case skipped:
	case rejected:
		if _, has := s.first[x.Partition]; !has {
			first := offsets{x.Partition: x.Offset}
			maps.Copy(first, s.first)
			s.first = first
		}
		s.length++
		s.last = x
	default:
		s = streak{limit: s.limit, useful: true}
	}
	return s
}

// without returns the streak without the offset of a partition.
func (s streak) without(partition int32) streak {
	s.first = maps.Clone(s.first)
	delete(s.first, partition)
	if len(s.first) == 0 {
		s = streak{limit: s.limit, useful: s.useful}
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
