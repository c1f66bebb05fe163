// Package retry sends a command's call again while the table of outcomes says that this is safe and may help.
package retry

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Pauses returns the pauses between the attempts of one call. The first gives a stopping server time to close its connections.
func Pauses() wait.Backoff { return wait.Backoff{First: 200 * time.Millisecond, Last: time.Second} }

// Policy says how long to retry. The zero value makes one attempt.
type Policy struct {
	Limit  time.Duration   // how long to keep retrying after the first failure
	Stop   <-chan struct{} // ends the waiting, but not an attempt; may be nil
	Notify func(error)     // is called before a call's first pause; may be nil
}

// Do calls attempt until it succeeds, and otherwise returns its last error. It retries the errors that
// are both retryable and wanted.
func (p Policy) Do(ctx context.Context, idempotent bool, wanted func(*outcome.Kind) bool, attempt func() ([]byte, error)) ([]byte, error) {
	result, err := attempt()
	if err == nil {
		return result, nil
	}
	began, pauses := time.Now(), Pauses()
	for first := true; err != nil && time.Since(began) < p.Limit; first = false {
		if kind := outcome.Of(err); !kind.Retryable(idempotent) || !wanted(kind) {
			break
		}
		if first && p.Notify != nil {
			p.Notify(err)
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-p.Stop:
			return nil, err
		case <-time.After(pauses.Next()):
		}
		result, err = attempt()
	}
	return result, err
}
