package kafka

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// storedProgress is what the consumer group and the model have stored about one partition.
type storedProgress struct {
	commit    *commit             // The group's committed offset, or nil.
	position  *positions.Position // The model's position, or nil.
	owner     string              // The owner for which this consumer reads; see claim.
	storing   bool                // Whether the model stores positions at all.
	cleared   int64               // The offset before which clear has made the model forget the partition, or 0.
	newGroup  bool                // Whether --group names another group than the one that has sent the model's last record.
	copied    bool                // Whether the commit was made for the topic in another cluster.
	knowsCopy bool                // Whether the model has learned a partition that may be a copy of this one.
}

// resumption is where a consumer continues in a partition.
type resumption struct {
	start
	generation uint64        // The generation of the model's next position.
	since      string        // The value of --since that has caused the last move, or "".
	origin     int64         // The offset at which the owner began to read the partition.
	warning    string        // A message about records that are skipped or learned again, or "".
	learned    positions.Gap // Records after the start that the model has already.
}

// resume decides where to continue. A model's position takes precedence over a consumer's commit, because the model may have
// been rolled back, and Kafka drops old offsets.
func (k storedProgress) resume() resumption {
	r := resumption{start: start{lenient: true}}
	if k.storing && k.position != nil {
		r = resumption{start: start{offset: k.position.Offset}, generation: k.position.Generation, since: k.position.Since}
	}
	if k.commit == nil && k.newGroup && k.cleared > 0 {
		return k.relearn()
	}
	if k.position == nil && k.knowsCopy && k.commit == nil {
		r.warning = namesakeWarning
	}
	if k.commit == nil {
		return r
	}

	c := *k.commit
	claim, claimed := c.claim()
	mayBeOwn := !claimed || claim.owner == k.owner || claim.owner == noOwner

	switch {
	case k.copied:
		// A mirror translates offsets only roughly, so they count only if the model's own position has not been found.
		rolledBack := k.storing && claim.stored && !k.knowsCopy
		if k.position == nil && mayBeOwn && !rolledBack {
			r = resumption{start: start{offset: c.offset}, origin: c.offset, since: c.since()}
			r.warning = fmt.Sprintf("the group's offset %d is from another cluster; if the mirror was behind with it, records are repeated", c.offset)
		}

	case !k.storing:
		// Only the group knows what has been processed.
		r.start = start{offset: c.offset, epoch: c.epoch}
		r.origin = claim.origin

	case !c.byConsumer():
		// A user has moved the group. The new generation lets even an earlier offset supersede the model's position.
		if k.position != nil {
			r.warning = moveWarning(r.offset, c.offset)
		}
		r.start = start{offset: c.offset}
		r.origin = c.offset
		r.generation++
		r.since = c.since()
		if k.newGroup && c.offset < k.cleared {
			r.learned = positions.Gap{From: k.cleared, To: k.position.Offset}
			r.warning = moveWarning(k.cleared, c.offset)
		}

	case !claim.stored && mayBeOwn:
		// The model has learned up to the commit without storing a position, so only the commit shows how far.
		r.start = start{offset: r.offset}
		if c.offset >= r.offset {
			r.start = start{offset: c.offset, epoch: c.epoch}
		}
		r.origin = c.offset
		r.since = c.since()

	case claim.owner != k.owner:
		// A commit for another model says nothing about this one.

	case k.position != nil:
		r.origin = claim.origin

	default:
		// The model has been rolled back to before its first record of this partition.
		r.offset = claim.origin
		r.origin = claim.origin
		if claim.origin > 0 {
			r.warning = fmt.Sprintf("the model has no position, so it starts at offset %d, where the group began; --since chooses another start", claim.origin)
		}
	}
	return r
}

// relearn returns the start of a new group after a clear. It reads the partition from its beginning, except for what the
// model has learned since.
func (k storedProgress) relearn() resumption {
	return resumption{
		start:      start{lenient: true},
		generation: k.position.Generation + 1,
		learned:    positions.Gap{From: k.cleared, To: k.position.Offset},
		warning:    fmt.Sprintf("the model was cleared and the group is new, so it learns the offsets before %d again", k.cleared),
	}
}

// moveWarning describes the records that a model skips or learns again when its position moves. It returns "" if there are none.
func moveWarning(from, to int64) string {
	switch {
	case to > from:
		return fmt.Sprintf("the model never learns the offsets from %d to %d, which the new start skips", from, to-1)
	case to < from:
		return fmt.Sprintf("the model learns the offsets from %d to %d again, because its start was moved back", to, from-1)
	}
	return ""
}
