package history

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// turnLimit is how long one model can delay the regular work for the next. It doubles with each step that has exceeded
	// its limit and is still running, up to longestTurn: many slow steps mean that the machine or etcd is overloaded.
	turnLimit   = time.Second
	longestTurn = 32 * time.Second
)

// turns lets the regular steps that change the record of wanted models run one after another. Many models are often due
// together. If each of their steps then had to be retried after every other step's write, etcd would be overloaded.
type turns struct {
	held    wait.Mutex
	running atomic.Int64 // the step that has the turn, and those that have exceeded their limits
}

// take calls step after those that have waited longer, unless ctx ends first. A step that exceeds its limit continues
// beside the next one.
func (t *turns) take(ctx context.Context, step func() error) error {
	if err := t.held.LockContext(ctx); err != nil {
		return err
	}

	overdue := t.running.Add(1) - 1
	late := time.AfterFunc(limitBeside(overdue), t.held.Unlock)
	err := step()
	t.running.Add(-1)

	if late.Stop() {
		t.held.Unlock()
	}
	return err
}

// limitBeside returns the time limit of a step that begins while the given number of other steps are overdue.
func limitBeside(overdue int64) time.Duration {
	limit := turnLimit
	for ; overdue > 0 && limit < longestTurn; overdue-- {
		limit *= 2
	}
	return limit
}
