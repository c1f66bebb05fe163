package mix

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// While a few updates keep coming, a mixable may leave a large part out of its diffs. It shares that part in the first
// round without new updates. This file makes sure that there is such a round, so that all nodes end up with the same
// model.

// followUpDelay is how long after the last round the follow-up round begins. Updates that come more often postpone it.
const followUpDelay = 5 * time.Second

// anyHeldBack reports whether, according to mixables, some node may have held back a part of its diff. The model is
// locked.
func anyHeldBack(mixables []engine.Mixable) bool {
	return slices.ContainsFunc(mixables, func(m engine.Mixable) bool {
		holder, ok := m.(interface{ HeldBack() bool })
		return ok && holder.HeldBack()
	})
}

// mixCompletely makes a MIX, and a second one if the first has not shared everything. This node is the master.
func (m *linear) mixCompletely(ctx context.Context) error {
	if err := m.mix(ctx); err != nil || !m.isHeldBack() {
		return err
	}
	return m.mix(ctx)
}

// isHeldBack locks this node's model, and returns anyHeldBack for it.
func (m *linear) isHeldBack() (held bool) {
	m.withReadLock(func() { held = anyHeldBack(m.rounds.mixables) })
	return held
}
