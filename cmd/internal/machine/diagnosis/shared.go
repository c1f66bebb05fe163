package diagnosis

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// sharedFor is how long a result is reused for further viewers. It is less than the polling interval of one viewer.
const sharedFor = 1500 * time.Millisecond

// Shared caches a query of the cluster for all viewers of a process. The zero value has no result yet.
type Shared[T any] struct {
	mu      wait.Mutex // held while the query runs
	value   T
	err     error
	expires time.Time
}

// Get returns the result of a recent or running query, or else calls look. The caller must not change the result.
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
	if ctx.Err() == nil { // otherwise the error is only this viewer's: it has left, or has less time than others
		s.expires = time.Now().Add(sharedFor)
	}
	return s.value, s.err
}
