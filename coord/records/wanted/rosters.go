package wanted

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

const (
	// rosterPollPeriod is how often a model's list of members is read while one of them has no session.
	rosterPollPeriod = 2 * reconcilePeriod
	// modelsPerRosterPoll limits how often the models' lists of members are polled: the interval grows by one
	// rosterPollPeriod for each modelsPerRosterPoll models. Otherwise, the absence of a machine with a hundred servers
	// would cost each other machine hundreds of requests a second.
	modelsPerRosterPoll = 32
)

// rosterCache remembers the roster of each model, which is the list of its members: the servers that have its data. For
// each member without a session in the coordination service, it also remembers since when that has been so.
type rosterCache struct {
	c    coord.Coordinator
	view *coord.View

	byModelID map[string]cachedRoster
}

// cachedRoster is what was last read about the members of a model.
type cachedRoster struct {
	// readAt is when the members were read. registered and active are the model's servers that were registered and
	// active then, according to the cached coord.View.
	readAt             time.Time
	registered, active []coord.Identity

	// awaySince maps the id of each member that has no session to the time at which that was first noticed.
	awaySince map[string]time.Time

	// servers has the registrations of the model's servers, as read together with manifest.
	servers  manifest.Servers
	manifest manifest.Manifest
}

func (rs *rosterCache) dropDeletedModels(r Record) {
	exists := map[string]bool{}
	for _, m := range r.Models {
		exists[m.ID] = true
	}
	maps.DeleteFunc(rs.byModelID, func(id string, _ cachedRoster) bool { return !exists[id] })
}

// rosterTTLWhileMemberAway returns how long a model's cached list of members stays valid while one of them has no
// session.
func (rs *rosterCache) rosterTTLWhileMemberAway() time.Duration {
	return rosterPollPeriod * time.Duration(max(len(rs.byModelID)/modelsPerRosterPoll, 1))
}

// countServers counts the servers of m, whose cluster is name. It reads the model's manifest only if its members may
// have changed.
func (rs *rosterCache) countServers(ctx context.Context, name string, m Model, now time.Time) (serverCounts, error) {
	registered, err := rs.view.Nodes(ctx, coord.NodesPath(m.Type, name))
	if err != nil {
		return serverCounts{}, err
	}
	active, err := rs.view.Nodes(ctx, coord.ActivesPath(m.Type, name))
	if err != nil {
		return serverCounts{}, err
	}
	r, known := rs.byModelID[m.ID]
	sameServers := slices.Equal(r.registered, registered) && slices.Equal(r.active, active)
	expired := len(r.awaySince) > 0 && now.Sub(r.readAt) >= rs.rosterTTLWhileMemberAway()
	if !known || !sameServers || expired {
		servers, record, err := readRoster(ctx, manifest.Store{Coordinator: rs.c, Type: m.Type, Name: name})
		if err != nil {
			return serverCounts{}, err
		}
		next := cachedRoster{now, registered, active, map[string]time.Time{}, servers, record}
		for _, id := range record.Away(servers) {
			next.awaySince[id] = cmp.Or(r.awaySince[id], now)
		}
		r = next
		if rs.byModelID == nil {
			rs.byModelID = map[string]cachedRoster{}
		}
		rs.byModelID[m.ID] = r
	}
	c := serverCounts{len(registered), len(active), map[string]time.Duration{}}
	for id, since := range r.awaySince {
		c.awayFor[id] = now.Sub(since)
	}
	return c, nil
}

// areAbsentMembersRowsCovered reports whether every row of the absent members, those without a session, also has a copy
// on a running server.
func (r cachedRoster) areAbsentMembersRowsCovered() bool {
	return r.manifest.Dispensable(r.manifest.Away(r.servers))
}

func readRoster(ctx context.Context, s manifest.Store) (manifest.Servers, manifest.Manifest, error) {
	// Read the registered servers before the manifest's members. In the other order, a server that leaves in between
	// would seem to be a member without a session.
	servers, err := s.Registered(ctx)
	if err != nil {
		return nil, manifest.Manifest{}, err
	}
	record, err := s.Read(ctx)
	return servers, record.Manifest, err
}

// readStoppedMembers returns the ids of the members of the model in s that have no session. It bypasses the cached
// view, which may not show yet that a server has unregistered.
//
// localServers lists the servers that run on this machine. If one of them belongs to the model and has no session, the
// result is empty, because that running server could be mistaken for a stopped one.
func readStoppedMembers(ctx context.Context, s manifest.Store, localServers []Server) ([]string, error) {
	registered, err := s.Registered(ctx)
	if err != nil {
		return nil, err
	}
	for _, server := range localServers {
		ofModel := server.Type == s.Type && server.Name == s.Name
		hasSession := slices.ContainsFunc(registered, func(r manifest.Server) bool { return r.Identity.String() == server.ID })
		if ofModel && !hasSession {
			return nil, nil
		}
	}

	record, err := s.Read(ctx)
	return record.Away(registered), err
}
