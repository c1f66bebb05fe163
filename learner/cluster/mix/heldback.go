package mix

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// As long as updates keep coming, even if they are few, a mixable may hold back a large part of its changes from its
// diffs. It shares that part in the first round without new updates. This file makes sure that there is such a round,
// so that all servers end up with the same model.

// followUpRoundDelay is how long after the last round a server requests another one, to share what was left out of the
// diffs. While updates arrive at shorter intervals than this, the follow-up round keeps being postponed.
const followUpRoundDelay = 5 * time.Second

// anyHoldsBackChanges reports whether, according to any of mixables, some server may have left changes out of its last
// diff, so that they still have to be shared. The caller must hold the model's lock.
func anyHoldsBackChanges(mixables []engine.Mixable) bool {
	return slices.ContainsFunc(mixables, func(m engine.Mixable) bool {
		holder, ok := m.(engine.Withholder)
		return ok && holder.HeldBack()
	})
}

// mixUntilAllShared leads a MIX, and a second one if some server has left changes out of its first diff. This server must
// be the master.
func (m *linearMixer) mixUntilAllShared(ctx context.Context) error {
	if err := m.mix(ctx); err != nil || !m.mayHaveUnsentChanges() {
		return err
	}
	return m.mix(ctx)
}

// mayHaveUnsentChanges reports whether some server may have left a part of its changes out of its diff, so that another
// round is needed. It locks the model for reading.
func (m *linearMixer) mayHaveUnsentChanges() (held bool) {
	m.withReadLock(func() { held = anyHoldsBackChanges(m.rounds.mixables) })
	return held
}
