package diagnosis

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// sharedFor is how long the result of a look serves further viewers. It is less than the time between two looks of one.
const sharedFor = 1500 * time.Millisecond

// Shared is a look at the cluster that all viewers of a process share. The zero value has no result yet.
type Shared[T any] struct {
	mu      wait.Mutex // held during a look
	value   T
	err     error
	expires time.Time
}

// Get returns the result of a recent or pending look, or else calls look. The caller must not change the result.
func (s *Shared[T]) Get(ctx context.Context, look func(context.Context) (T, error)) (T, error) {
	if err := s.mu.LockContext(ctx); err != nil {
		var none T
		return none, err
	}
	defer s.mu.Unlock()
	if time.Now().Before(s.expires) {
		return s.value, s.err
	}

	s.value, s.err = look(ctx)
	if ctx.Err() == nil { // otherwise this viewer has left, or has less time than others
		s.expires = time.Now().Add(sharedFor)
	}
	return s.value, s.err
}
