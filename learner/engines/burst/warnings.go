package burst

import (
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// warningPause is the shortest time between two warnings of one kind.
const warningPause = 10 * time.Minute

// The formats of the warnings. Each has a formatting verb for the number of losses since the last warning.
const (
	uncountedWarning = "documents were not counted (%d), because their positions are invalid, or too far before those of other documents. " +
		"If those others are wrong, remove and add the keywords"
	discardedWarning = "batches were discarded (%d), because their positions are far ahead of the other documents. " +
		"A sender may have a wrong clock, or give times in another unit"
)

// lossWarning logs one kind of loss, at most once in a warningPause. The model's lock guards it.
type lossWarning struct {
	env    engine.Env
	format string

	unreported int
	logged     time.Time
}

// add counts n losses.
func (w *lossWarning) add(n int) {
	if n == 0 || w.env.Log == nil || w.env.Now == nil {
		return
	}

	w.unreported += n
	if now := w.env.Now(); w.logged.IsZero() || now.Sub(w.logged) >= warningPause {
		w.env.Log.Warn(fmt.Sprintf(w.format, w.unreported))
		w.unreported = 0
		w.logged = now
	}
}
