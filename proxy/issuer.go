package proxy

import (
	"context"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/learner/service"
)

// A label or a reward goes to the server that issued its id. That may be days later, so the server may have
// another address by then. If the call fails at the last known address, the proxy consults the roster.

// findIssuer returns the active server that issued an id, or why there is none. roster is nil if it is not known.
// Ids come from clients, so only servers of the cluster are returned.
func findIssuer(cluster string, actives []*backend, roster *manifest.Placement, id []byte) (*backend, error) {
	from, ok := issuer.Of(string(id[:min(len(id), 512)]))
	if !ok {
		return nil, fmt.Errorf("%q is not an id of predict or choose", id[:min(len(id), 64)])
	}
	const subject = "the server that made this prediction or choice"
	known := roster != nil && !roster.Legacy
	if known && roster.Has(from.Member) {
		from.Address = roster.Identity(from.Member).String()
	}
	i := slices.IndexFunc(actives, func(b *backend) bool { return b.id.String() == from.Address })
	switch {
	case len(actives) == 0:
		return nil, errNoServer([]byte(cluster))
	case known && !enrolled(roster, from) && (i < 0 || from.Member != ""):
		return nil, fmt.Errorf("%s, %s, has left the cluster %s: the datum is gone, and only train can learn it", subject, from.Address, cluster)
	case i >= 0:
		return actives[i], nil
	case known:
		return nil, fmt.Errorf("%s: %s, %s, is away; try again when it has rejoined the cluster %s", service.NotReady, subject, from.Address, cluster)
	}
	return nil, fmt.Errorf("%s, %s, is not active in the cluster %s: try again if it is restarting. "+
		"If it has left the cluster, the datum is gone, and only train can learn it", subject, from.Address, cluster)
}

// enrolled reports whether an issuer is in the roster. One without a state directory is only known by its address.
func enrolled(roster *manifest.Placement, from issuer.Server) bool {
	for id := range roster.Roster {
		if id == from.Member || from.Member == "" && roster.Identity(id).String() == from.Address {
			return true
		}
	}
	return false
}

// relocate continues a call whose issuer was not found, and reports whether it does. If a server has answered
// with an error, that is refuser, and failure is its error for the client. Each call is relocated at most once.
func (c *call) relocate(refuser *backend, failure error) bool {
	if c.m.Routing != service.Issuer || c.relocated {
		return false
	}
	if from, ok := issuer.Of(string(c.key)); !ok || refuser != nil && from.Member == "" {
		return false
	}
	next := c.continuation()
	next.relocated = true
	if !c.p.spawn(func() { next.sendToIssuer(refuser, failure) }) {
		next.fail(failure)
	}
	return true
}

// sendToIssuer gets the current roster, and sends the call to the issuer unless that has refused it already.
func (c *call) sendToIssuer(refuser *backend, failure error) {
	ctx, cancel := context.WithDeadline(c.p.ctx, c.deadline)
	defer cancel()
	actives := c.cluster.actives(ctx, nil)
	server, err := findIssuer(c.cluster.name, actives, c.cluster.askRoster(ctx, actives, refuser), c.key)
	switch {
	case err != nil:
		c.fail(err)
	case server == refuser:
		c.fail(failure)
	default:
		c.attempts = c.first[:0]
		c.add(server)
		c.sendAll(nil)
	}
}

// askRoster returns the manifest of a server, or of any healthy one if that is nil. It returns nil if there is no answer.
func (c *cluster) askRoster(ctx context.Context, actives []*backend, from *backend) *manifest.Placement {
	if from == nil && len(actives) > 0 {
		from = chooseRandom(actives, nil)
	}
	if from == nil || from.state() != healthy {
		return nil
	}
	roster, err := c.p.askManifest(ctx, from)
	if err != nil {
		return nil
	}
	c.roster.Store(roster)
	return roster
}
