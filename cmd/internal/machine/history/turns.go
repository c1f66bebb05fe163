package history

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/waitlock"
)

// turnLimit is how long one model can delay the regular work for the next.
const turnLimit = time.Second

// turns lets the regular steps that change the record of wanted models run one after another. Many models are often due
// together. If each of their steps then had to be repeated after the write of every other, etcd would be overloaded.
type turns struct{ held waitlock.Mutex }

// take calls step after those that have waited longer, unless ctx ends first. A step that exceeds turnLimit continues
// beside the next one.
func (t *turns) take(ctx context.Context, step func() error) error {
	if err := t.held.LockContext(ctx); err != nil {
		return err
	}

	late := time.AfterFunc(turnLimit, t.held.Unlock)
	err := step()
	if late.Stop() {
		t.held.Unlock()
	}
	return err
}
