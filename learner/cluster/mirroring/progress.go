package mirroring

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// state is how far an owner's mirror has followed.
type state struct {
	// settled is the latest revision of the store that is in the mirror, or for which no mirror may be taken over.
	settled uint64
	// detached is set while labels are answered without waiting for the mirror.
	detached bool
	// abandonments counts how often the owner has dropped its predictions.
	abandonments int

	next chan struct{} // closed when the state is replaced
}

// progress publishes a state. Its methods may be called concurrently.
type progress struct {
	mu      sync.Mutex // held for changes
	current atomic.Pointer[state]
}

func newProgress() *progress {
	p := new(progress)
	p.current.Store(&state{next: make(chan struct{})})
	return p
}

func (p *progress) now() *state { return p.current.Load() }

func (p *progress) change(do func(*state)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.now()
	after := *before
	do(&after)
	if after == *before {
		return
	}

	after.next = make(chan struct{})
	p.current.Store(&after)
	close(before.next)
}

// await waits for a state for which has is true, and reports whether it came before ctx ended.
func (p *progress) await(ctx context.Context, has func(*state) bool) bool {
	for {
		s := p.now()
		if has(s) {
			return true
		}
		if !wait.For(ctx, s.next) {
			return false
		}
	}
}
