// Package owning reports to engines what engine.Peers, which is frozen, cannot: whether their cluster's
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
