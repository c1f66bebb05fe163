package engine

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ErrNotComparable is the error with which a server answers a request to compare data (anti-entropy) if it has none to
// compare.
var ErrNotComparable error = outcome.NotComparable

// Others is the set of servers with which a rejoining engine (a Rejoiner) compares its data.
type Others[T any] struct {
	// List has the servers for which no call of Each has failed yet.
	List []*Other[T]
	errs []error
}

// Other is another server of the cluster, with which a rejoining engine (a Rejoiner) compares its data.
type Other[T any] struct {
	Peer

	// Data is what the Rejoiner has received from the server.
	Data T

	peers             Peers
	lastCallSucceeded bool
}

// NewOthers returns all other servers on the ring, or none if peers is nil.
func NewOthers[T any](ctx context.Context, peers Peers) (*Others[T], error) {
	x := new(Others[T])
	if peers == nil {
		return x, nil
	}
	all, err := peers.Owners(ctx, []byte("0"), math.MaxInt)
	for _, p := range all {
		if !p.Self {
			x.List = append(x.List, &Other[T]{Peer: p, peers: peers})
		}
	}
	return x, err
}

// Each calls do for each server in x.List, and removes the servers for which it fails.
func (x *Others[T]) Each(do func(o *Other[T]) error) {
	x.List = slices.DeleteFunc(slices.Clone(x.List), func(o *Other[T]) bool {
		err := do(o)
		if isPeerCallFailure(err) {
			x.errs = append(x.errs, fmt.Errorf("%s: %w", o.Addr, err))
		}
		return err != nil
	})
}

// Err returns the errors of all calls of Each. It omits the errors of servers that have nothing to compare.
func (x *Others[T]) Err() error { return errors.Join(x.errs...) }

const (
	firstCallTimeout = 2 * time.Second  // for a server that has not answered yet, and may have failed
	laterCallTimeout = 10 * time.Second // for a server whose last call succeeded
)

// Call calls method on the server, and retries once after a failure.
func (o *Other[T]) Call(ctx context.Context, method string, args ...[]byte) ([]byte, error) {
	timeout := firstCallTimeout
	if o.lastCallSucceeded {
		timeout = laterCallTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answer, err := o.peers.Call(ctx, o.Peer, method, args...)
	if isPeerCallFailure(err) {
		answer, err = o.peers.Call(ctx, o.Peer, method, args...)
	}
	o.lastCallSucceeded = err == nil
	return answer, err
}

// isPeerCallFailure reports whether err means that a call to another server has failed. It returns false for nil, and for
// the answer of a server that has nothing to compare or that, like the original Jubatus, lacks the method. It examines
// the error's text, because an implementation of Peers need not preserve the error's type.
func isPeerCallFailure(err error) bool {
	return err != nil && !outcome.Has(outcome.OfText(err.Error()), outcome.NoMethod, outcome.NotComparable)
}
