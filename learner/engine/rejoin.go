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

// Rejoiner is an Engine whose servers store data for each other, instead of sharing it through MIX. A server that rejoins
// its cluster with old data reconciles it with the data of the other servers.
type Rejoiner interface {
	// Rejoin reconciles this server's data with those of the other servers when this server rejoins its cluster. It fetches
	// what has changed while this server was away, removes what was removed meanwhile, and sends the other servers what
	// they lack. It is first called when the server is on the hash ring and answers other servers, but is not yet active
	// for clients. It is called again some seconds later, when all processes know the new ring, and may be called
	// at later times too, whenever the copies may have diverged.
	//
	// c has a context, the model and a recorder, but no method. The caller does not hold the model's lock. If Rejoin
	// fails, the engine may lack changes from the servers that the error names.
	Rejoin(c *Call) error
}

// Collector is an Engine whose servers store data for each other only if the ring in their cluster's manifest has two
// copies. In other clusters, it is unlike a Rejoiner: nothing repairs its data, or tells it that it has missed a clear.
type Collector interface {
	// Collect fetches the data of this server's keys from the other servers. c is as for Rejoiner.Rejoin.
	Collect(c *Call) error
}

// Owner is an Engine with data that MIX does not share, such as rows that only their owners store. It lets the server keep
// these data when it loads a peer's model.
type Owner interface {
	// KeepOwn saves the data that MIX does not share. It is called with the shared lock held, before the model is
	// replaced by that of a peer. After the replacement, the returned function restore is called with the exclusive
	// lock held, and puts the saved data back.
	KeepOwn() (restore func())
}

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
