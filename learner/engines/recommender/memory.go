package recommender

import (
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
)

// unlimited is the budget of a model that never evicts users.
const unlimited = math.MaxInt

// Bound limits the model to bytes, and returns a function that reports why it cannot stay within the limit. The result
// is nil if the configuration does not allow dropping users. Bound must be called before the engine is used.
func (r Recommender) Bound(bytes uint64) (overflow func() error) {
	if !r.hasItems() || !r.Model.users.DropsUsers {
		return nil
	}
	r.Model.users.limit = bytes
	return func() error {
		if !r.Model.users.timed() {
			return engine.ErrUnbounded
		}
		return nil
	}
}

// budget returns the bytes that the users may have after a call. The journal records the limit, so a replay drops the same
// users whatever the limit is then.
func (u *users) budget(c *engine.Call) int {
	if !u.DropsUsers {
		return unlimited
	}
	limit, err := c.Number(func() (uint64, error) { return u.limit, nil })
	if err != nil || limit == 0 { // a journal from before release 1.6.0 causes the error
		return unlimited
	}

	const restOfProcess = 8 << 20
	usable := limit - min(limit/2, restOfProcess)
	return int(usable - usable/retiredShare)
}

// retiredShare limits the names of items without users to this fraction of the budget.
const retiredShare = 8

// checkRoom refuses an event after which one user could displace most others.
func (u *users) checkRoom(e timeline.Event, budget int) error {
	if u.timeline.UserBytes(e) <= budget/2 {
		return nil
	}
	return fmt.Errorf("the user %.100q would take more than half of the model's memory (--max_model): send fewer items, or call clear_row", e.User)
}

// shrink drops the least recently active users beyond a budget, and those that other servers have dropped.
func (u *users) shrink(budget int) {
	if !u.DropsUsers {
		return
	}

	u.timeline.Evict(budget, func(id string) {
		if u.dropped == 0 && u.env.Log != nil {
			u.env.Log.Warn("the model has reached its memory limit (--max_model), and drops the least recently active users from now on")
		}
		u.dropped++
		u.originals.Remove([]byte(id))
		u.Evict([]byte(id))
	})

	if u.timeline.Retired() > budget/retiredShare {
		u.originals.Compact()
		u.timeline.Compacted()
	}
}
