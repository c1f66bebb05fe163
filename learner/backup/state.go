package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/absent"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// state is what the coordination service records about a cluster. Its methods are pure functions.
type state struct {
	Cluster
	config     string
	served     bool // whether the cluster has ever had a server
	manifest   manifest.Manifest
	registered manifest.Servers
	actives    []coord.Identity
	lastID     int64 // the last number of the id generator

	cutOff []string // the addresses of registered servers that the MIX before a backup has not reached

	zooKeeper bool
	absent    []absent.Part // the parts that a backup of ZooKeeper lacks
}

// finalError is an error that waiting for a few seconds does not resolve.
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

func finalf(format string, args ...any) error { return finalError{fmt.Errorf(format, args...)} }

// ErrNoServers is the error for loading into a cluster of which no server is running.
var ErrNoServers = errors.New("no server is running")

// divided reports whether each server has data that the others lack.
func (c Cluster) divided() bool {
	t, ok := service.Lookup(c.Type)
	return ok && t.Divided
}

// combined reports whether the whole model must be combined from the models of all servers. That includes burst, where only the
// owners of a keyword are certain to have all its windows.
func (c Cluster) combined() bool { return c.divided() || c.Type == "burst" }

// keyed reports whether the data are divided by a ring, and MIX does not carry them.
func (c Cluster) keyed() bool {
	t, ok := service.Lookup(c.Type)
	return ok && t.Divided && t.Ring
}

// serving returns an error unless all registered servers have an admissible model.
func (s state) serving() error {
	for _, server := range s.registered {
		if !slices.Contains(s.actives, server.Identity) || !s.manifest.Legacy && !s.manifest.Has(server.ID) {
			return fmt.Errorf("%s is not active; see its log", server.Identity.Addr())
		}
	}
	return nil
}

// sources returns the servers whose models make a complete backup after a MIX, which are none if the
// cluster has never had any. seen are the servers that were registered when the backup began.
func (s state) sources(seen manifest.Servers) (manifest.Servers, error) {
	m := s.manifest
	switch {
	case len(s.registered) == 0 && !s.served:
		return nil, nil
	case len(s.registered) == 0, m.Dormant(s.registered):
		return nil, finalf("no server that has it is running. Start the cluster's servers")
	}
	if s.keyed() && !s.hasCopies() {
		if err := s.complete(seen); err != nil {
			return nil, err
		}
	}
	if err := s.serving(); err != nil {
		return nil, err
	}
	switch {
	case m.Ring.Copies > 1 && s.moving():
		return nil, errors.New("data are moving between its servers. Try again when their logs say that this is complete")
	case s.combined():
		return s.registered, nil
	}
	return s.registered[:1], nil
}

// hasCopies reports whether members are away, and the registered servers have a copy of all their rows.
func (s state) hasCopies() bool {
	m := s.manifest
	return len(m.Away(s.registered)) > 0 && m.Covered(s.registered.Has)
}

// moving reports whether a registered owner may still lack data that other registered servers have.
func (s state) moving() bool {
	m := s.manifest
	if !s.hasCopies() {
		return !m.Collected(m.Ring.Version)
	}

	// While a member is offline, owners do not record their anti-entropy rounds. They send no model before such a round, unless
	// they do not know yet that they were bypassed.
	return slices.ContainsFunc(s.registered, func(x manifest.Server) bool { return m.Ring.Progress[x.ID].Bypassed != 0 })
}

// complete returns an error if a server that may have data is not registered.
func (s state) complete(seen manifest.Servers) error {
	for _, id := range slices.Sorted(maps.Keys(s.manifest.Roster)) {
		if !s.registered.Has(id) {
			return finalf("the server %s, last at %s, is away, and may have data that no other server has. "+
				"Start it again with its state directory. If that is lost: jubatus cluster forget %s %s",
				id, s.manifest.Roster[id].Address, shell.Quote(s.String()), shell.Quote(id))
		}
	}
	for _, server := range seen {
		if s.manifest.Legacy && !slices.ContainsFunc(s.registered, func(x manifest.Server) bool { return x.Identity == server.Identity }) {
			return finalf("the server %s has stopped, and may have data that no other server has. Start it again", server.Identity.Addr())
		}
	}
	return nil
}

// unchanged returns an error if the cluster has changed since before, so that the models sent by from may not belong together.
func (s state) unchanged(before state, from manifest.Servers) error {
	m, was := s.manifest, before.manifest
	switch {
	case m.Legacy != was.Legacy, m.Epoch.Number != was.Epoch.Number, m.LossAccepted != was.LossAccepted, s.config != before.config:
		return errors.New("it was replaced during the backup")
	case m.Ring.Version != was.Ring.Version, s.divided() && !slices.Equal(s.registered, before.registered):
		return errors.New("its servers have changed during the backup")
	}
	return s.stillServing(from)
}

// stillServing returns an error unless the servers of an earlier state are active.
func (s state) stillServing(servers manifest.Servers) error {
	for _, server := range servers {
		if !slices.Contains(s.registered, server) || !slices.Contains(s.actives, server.Identity) {
			return fmt.Errorf("%s has stopped serving meanwhile", server.Identity.Addr())
		}
	}
	return nil
}

// hasParts returns an error if a server in loaded has gone offline with its part of the model.
func (s state) hasParts(loaded manifest.Servers) error {
	for _, server := range loaded {
		if s.divided() && s.manifest.Has(server.ID) && !s.registered.Has(server.ID) {
			return fmt.Errorf("%s has stopped after loading its part of the model. Start it again, or repeat the command", server.Identity.Addr())
		}
	}
	return nil
}

func (s state) describe() description {
	layout := s.manifest.Ring.Layout()
	d := description{Tokens: layout.Tokens, Machines: layout.Machines, LastID: s.lastID, Away: map[string]string{}}
	for _, id := range s.manifest.Away(s.registered) {
		d.Away[id] = s.manifest.Roster[id].Address
	}
	return d
}

// division returns the layout that the cluster has after a load. Its maps are keyed by the results of the function owner.
func (s state) division() (manifest.Layout, error) {
	if len(s.registered) == 0 {
		return manifest.Layout{}, ErrNoServers
	}
	for _, server := range s.registered {
		if server.ID == "" && !s.manifest.Legacy {
			return manifest.Layout{}, fmt.Errorf("%s runs an earlier release, which does not support the cluster's manifest: stop it", server.Identity.Addr())
		}
	}
	if s.manifest.Ring.Copies == 0 {
		return byAddress(s.registered), nil
	}
	return s.manifest.Begin(manifest.Epoch{Marker: 1}, true, s.registered, time.Time{}).Ring.Layout(), nil
}

// divides reports whether a cluster that has begun to load a model has the expected layout.
func (s state) divides(as manifest.Layout) bool {
	if s.manifest.Ring.Copies == 0 {
		return !s.keyed() || maps.Equal(byAddress(s.registered).Tokens, as.Tokens)
	}
	return s.manifest.Ring.Layout().SameOwners(as)
}

// byAddress returns the layout of a cluster that has not recorded one.
func byAddress(servers manifest.Servers) manifest.Layout {
	tokens := make(map[string]string, len(servers))
	for _, s := range servers {
		tokens[owner(s)] = s.Identity.Addr()
	}
	return manifest.Layout{Tokens: tokens}
}

// owner returns a server's key in a layout.
func owner(s manifest.Server) string {
	if s.ID == "" {
		return s.Identity.String()
	}
	return s.ID
}
