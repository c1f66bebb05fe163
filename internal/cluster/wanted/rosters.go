package wanted

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
)

const (
	// awayPeriod is how often the roster of a model is read while a member is away.
	awayPeriod = 2 * reconcilePeriod
	// modelsPerAwayPeriod is the number of models above which that period grows with them. Otherwise, the absence of
	// a machine with a hundred servers would cost each of the others hundreds of requests a second.
	modelsPerAwayPeriod = 32
)

// rosterCache caches which members of the models are away.
type rosterCache struct {
	c     coord.Coordinator
	view  *coord.View
	known map[string]roster // by the id of a model
}

// roster is what was last read about the members of a model.
type roster struct {
	readAt             time.Time
	registered, active []coord.Identity     // at that time
	awaySince          map[string]time.Time // since when, by id
	servers            manifest.Servers     // the registered ones
	manifest           manifest.Manifest
}

// retainModels forgets the models that are not in a record.
func (rs *rosterCache) retainModels(r Record) {
	exists := map[string]bool{}
	for _, m := range r.Models {
		exists[m.ID] = true
	}
	maps.DeleteFunc(rs.known, func(id string, _ roster) bool { return !exists[id] })
}

// maxAge returns how long a roster with an absent member is used.
func (rs *rosterCache) maxAge() time.Duration {
	return awayPeriod * time.Duration(max(len(rs.known)/modelsPerAwayPeriod, 1))
}

// takeCensus returns the census of a model. It reads the roster only if that may have changed.
func (rs *rosterCache) takeCensus(ctx context.Context, name string, m Model, now time.Time) (census, error) {
	registered, err := rs.view.Nodes(ctx, coord.NodesPath(m.Type, name))
	if err != nil {
		return census{}, err
	}
	active, err := rs.view.Nodes(ctx, coord.ActivesPath(m.Type, name))
	if err != nil {
		return census{}, err
	}
	r, known := rs.known[m.ID]
	sameServers := slices.Equal(r.registered, registered) && slices.Equal(r.active, active)
	expired := len(r.awaySince) > 0 && now.Sub(r.readAt) >= rs.maxAge()
	if !known || !sameServers || expired {
		servers, record, err := readRoster(ctx, manifest.Store{Coordinator: rs.c, Type: m.Type, Name: name})
		if err != nil {
			return census{}, err
		}
		next := roster{now, registered, active, map[string]time.Time{}, servers, record}
		for _, id := range record.Away(servers) {
			next.awaySince[id] = cmp.Or(r.awaySince[id], now)
		}
		r = next
		if rs.known == nil {
			rs.known = map[string]roster{}
		}
		rs.known[m.ID] = r
	}
	c := census{len(registered), len(active), map[string]time.Duration{}}
	for id, since := range r.awaySince {
		c.awayFor[id] = now.Sub(since)
	}
	return c, nil
}

// awayRowsAreCovered reports whether the running servers have copies of all rows of those that are away.
func (r roster) awayRowsAreCovered() bool { return r.manifest.Dispensable(r.manifest.Away(r.servers)) }

// readRoster returns the registered servers and the manifest.
func readRoster(ctx context.Context, s manifest.Store) (manifest.Servers, manifest.Manifest, error) {
	servers, err := s.Registered(ctx) // first, so that a server which has just left does not seem to be away
	if err != nil {
		return nil, manifest.Manifest{}, err
	}
	record, err := s.Read(ctx)
	return servers, record.Manifest, err
}

// readStopped returns the ids of the members that have no session. It returns none while one of this machine's servers
// has no session either, because that may be such a member. A view may not show yet that the server has withdrawn.
func readStopped(ctx context.Context, s manifest.Store, own []Server) ([]string, error) {
	registered, err := s.Registered(ctx)
	if err != nil {
		return nil, err
	}
	for _, server := range own {
		ofModel := server.Type == s.Type && server.Name == s.Name
		hasSession := slices.ContainsFunc(registered, func(r manifest.Server) bool { return r.Identity.String() == server.ID })
		if ofModel && !hasSession {
			return nil, nil
		}
	}

	record, err := s.Read(ctx)
	return record.Away(registered), err
}
