// Package owning reports to engines what engine.Peers does not: whether their cluster's
// ring is that of the manifest.
package owning

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Ring is an optional interface of engine.Peers.
type Ring interface {
	// Recorded reports whether the ring is in the manifest. Every owner then collects its data from
	// all members whenever it gains keys.
	Recorded() bool
	// Releasing reports whether the comparison with a context may drop data of other owners.
	Releasing(ctx context.Context) bool
}

// Recorded returns the ring of peers if it is in the manifest, and otherwise nil.
func Recorded(peers engine.Peers) Ring {
	if r, ok := peers.(Ring); ok && r.Recorded() {
		return r
	}
	return nil
}

// Replicated is an optional interface of engine.Peers, for a service whose keys have one owner in some clusters and two
// in others.
type Replicated interface {
	Ring
	// Copies returns how many servers own each key, or 0 if the ring is not recorded.
	Copies() int
	// Share returns the keys of which this server is the first active owner. It never waits.
	Share() Share
}

// Share is a server's part of the keys. The shares of all servers have each key once.
type Share struct {
	// Name is not empty, and differs between the shares of a server that may have different keys.
	Name string
	Has  func(key []byte) bool
}

// Doubled returns the ring of peers if it gives each key two owners, and otherwise nil.
func Doubled(peers engine.Peers) Replicated {
	if r, ok := peers.(Replicated); ok && r.Copies() > 1 {
		return r
	}
	return nil
}

// Keys says which keys a server owns under one ring.
type Keys interface {
	// Recorded reports whether the ring is in the manifest. Otherwise, the results of Owns mean nothing.
	Recorded() bool
	// Owns reports whether the server is among the first owners of a key.
	Owns(key []byte, copies int) bool
}

// Present returns the keys that a server owns now, whenever they are asked for. Peers may be nil.
func Present(peers engine.Peers) Keys { return presentKeys{peers} }

type presentKeys struct{ engine.Peers }

func (k presentKeys) Recorded() bool { return Recorded(k.Peers) != nil }

// Dependent is an optional interface of engines whose changes depend on the keys that their server owns.
type Dependent interface {
	// AssumeKeys makes the following changes use the keys of a ring in the journal, or the present ones if past is nil.
	// The model is locked.
	AssumeKeys(past Keys)
}
