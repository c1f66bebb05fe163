package kafka

import (
	"fmt"

	"github.com/jubatus/jubatus-go/internal/wire/positions"
)

// storedProgress is what the group and the model have for a partition.
type storedProgress struct {
	commit   *commit             // may be nil
	position *positions.Position // likewise
	owner    string
	storing  bool // whether the model stores positions
}

// resumption is where a consumer continues in a partition.
type resumption struct {
	start
	generation uint64 // as in positions.Position
	since      string // likewise
	origin     int64  // as in claim
	warning    string // may be empty
}

// resume decides where to continue. A model's position takes precedence over a consumer's commit, because the model may have
// been rolled back, and Kafka drops old offsets.
func (k storedProgress) resume() resumption {
	r := resumption{start: start{lenient: true}}
	if k.storing && k.position != nil {
		r = resumption{start: start{offset: k.position.Offset}, generation: k.position.Generation, since: k.position.Since}
	}
	if k.commit == nil {
		return r
	}
	c := *k.commit
	claim, claimed := c.claim()
	switch {
	case !k.storing:
		r.start, r.origin = start{offset: c.offset}, claim.origin
	case !c.byConsumer():
		if k.position != nil && c.offset > r.offset {
			r.warning = fmt.Sprintf("the model never learns the offsets from %d to %d, which the group's new offset skips", r.offset, c.offset-1)
		} else if k.position != nil && c.offset < r.offset {
			r.warning = fmt.Sprintf("the model learns the offsets from %d to %d again, because the group was moved back", c.offset, r.offset-1)
		}
		r.start, r.origin = start{offset: c.offset}, c.offset
		r.generation++
		r.since = c.since()
	case !claim.stored && (!claimed || claim.owner == k.owner || claim.owner == noOwner): // from before models had positions
		r.start, r.origin = start{offset: max(c.offset, r.offset)}, c.offset
		r.since = c.since()
	case claim.owner != k.owner:
	case k.position != nil:
		r.origin = claim.origin
	default:
		r.offset, r.origin = claim.origin, claim.origin
		if claim.origin > 0 {
			r.warning = fmt.Sprintf("the model has no position, so it starts at offset %d, where the group began; --since chooses another start", claim.origin)
		}
	}
	return r
}
