package handover

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// running decides which servers get the calls that this server makes for clients: those with ring nodes in the coordination
// service, which a server removes as soon as it begins to stop.
//
// A rejoining owner creates its ring nodes, begins a ring version, and collects only the updates from before that version. The
// cached view may show those nodes later than this server learns of the version. So an owner counts as offline only after the
// nodes were read under that version.
type running struct {
	mu      wait.Mutex
	view    *coord.Ring
	version uint64
	read    []coord.Identity // the servers that readRing found for view and version
}

// list returns the servers that are running under a placement, given the ring in the server's view.
func (r *running) list(ctx context.Context, store manifest.Store, p *manifest.Placement, view *coord.Ring) []coord.Identity {
	servers := view.Successors(nil, nil, view.Len())
	complete := true
	for id := range p.Ring.Layout().Tokens {
		complete = complete && slices.Contains(servers, p.Identity(id))
	}
	if complete || !store.Coordinator.Session().Valid {
		return servers
	}
	rpc.GiveWay(ctx)
	if r.mu.LockContext(ctx) != nil {
		return servers
	}
	defer r.mu.Unlock()
	if r.view != view || r.version != p.Ring.Version {
		r.view, r.version, r.read = view, p.Ring.Version, readRing(ctx, store)
	}
	return append(servers, r.read...)
}

// readLimit is how long a client's call may wait for the ring nodes.
const readLimit = 500 * time.Millisecond

// readRing returns the servers that have ring nodes now, or none after an error. Owners that are skipped then get the missed
// updates in their next round of anti-entropy.
func readRing(ctx context.Context, store manifest.Store) (servers []coord.Identity) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readLimit)
	defer cancel()
	nodes, _ := store.Coordinator.List(ctx, coord.RingPath(store.Type, store.Name), func(string) bool { return false })
	for _, n := range nodes {
		if id, err := coord.ParseIdentity(string(n.Data)); err == nil && !slices.Contains(servers, id) {
			servers = append(servers, id)
		}
	}
	return servers
}
