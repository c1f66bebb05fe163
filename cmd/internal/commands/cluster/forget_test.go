package cluster

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

var (
	serverA = manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 9199}, ID: "a", Disk: true}
	serverB = manifest.Server{Identity: coord.Identity{Host: "10.0.0.2", Port: 9199}, ID: "b", Disk: true}
)

const addrA, addrB = "10.0.0.1:9199", "10.0.0.2:9199"

// newStore returns the store of a configured cluster with a manifest and registered servers.
func newStore(t *testing.T, m manifest.Manifest, registered ...manifest.Server) (manifest.Store, *coordtest.Fake) {
	t.Helper()
	fake := coordtest.NewFake()
	c := fake.Open()
	t.Cleanup(func() { c.Close() })
	s := manifest.Store{Coordinator: c, Type: "classifier", Name: "spam"}
	err := errors.Join(
		coord.Prepare(t.Context(), c, s.Type, s.Name),
		coord.WriteConfig(t.Context(), c, s.Type, s.Name, []byte("{}")),
		coord.CreateDirs(t.Context(), c, coord.NodesPath(s.Type, s.Name), coord.ActivesPath(s.Type, s.Name)),
	)
	create := func(path string, data []byte) {
		_, failed := c.Create(t.Context(), path, data, coord.Persistent)
		err = errors.Join(err, failed)
	}
	create(s.Path(), m.Text())
	for _, server := range registered {
		create(coord.NodePath(s.Type, s.Name, server.Identity), server.Entry())
	}
	if err != nil {
		t.Fatal(err)
	}
	return s, fake
}

// uncertain is a coordination service that loses the answer to a Replace after calling then.
type uncertain struct {
	coord.Coordinator
	then func()
}

func (u uncertain) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if _, err := u.Coordinator.Replace(ctx, path, data, version); err != nil {
		return 0, err
	}
	u.then()
	return 0, coord.ErrUncertain
}

// withLosses has a running server, and four that are away, one of them from the same address.
var withLosses = manifest.Manifest{LowWaterMark: changes.VersionVector{7: 3}, Roster: roster{
	"a": serverA.Member(), "old": serverA.Member(), "b": serverB.Member(),
	"c1": {Address: "10.0.0.3:9199", Disk: true}, "c2": {Address: "10.0.0.3:9199", Disk: true},
}}

func rosterOf(m manifest.Manifest) string {
	return strings.Join(slices.Sorted(maps.Keys(m.Roster)), " ")
}

func TestForgetServers(t *testing.T) {
	for _, test := range []struct{ names, left, err string }{
		{names: "b", left: "a c1 c2 old"},
		{names: addrB, left: "a c1 c2 old"},
		{names: "10.0.0.2_9199 b c2", left: "a c1 old"},
		{names: addrA, left: "a b c1 c2"},
		{names: "10.0.0.3:9199", err: "name them by id: c1, c2"},
		{names: "b a", err: "the server a is registered"},
		{names: "b x", err: `no server "x"`},
	} {
		s, _ := newStore(t, withLosses, serverA)
		s.Coordinator = uncertain{s.Coordinator, func() {}}
		report, err := forgetServers(t.Context(), s, strings.Fields(test.names))
		if test.err != "" {
			test.left = rosterOf(withLosses)
			if err == nil || !strings.Contains(err.Error(), test.err) {
				t.Errorf("%s: error %v, want %s", test.names, err, test.err)
			}
		} else if err != nil || !strings.HasPrefix(report, "forgot the server ") || !strings.Contains(report, "are lost") {
			t.Errorf("%s: %q, %v", test.names, report, err)
		}
		if r, err := s.Read(t.Context()); err != nil || rosterOf(r.Manifest) != test.left || !maps.Equal(r.LowWaterMark, withLosses.LowWaterMark) {
			t.Errorf("%s: %+v, %v", test.names, r, err)
		}
	}
}

func TestForgetWithoutRoster(t *testing.T) {
	s, _ := newStore(t, manifest.Manifest{Legacy: true})
	if _, err := forgetServers(t.Context(), s, []string{"b"}); err == nil || !strings.Contains(err.Error(), "no roster") {
		t.Errorf("got %v", err)
	}
}

func TestAcceptLoss(t *testing.T) {
	s, _ := newStore(t, withLosses, serverA)
	c, active := s.Coordinator, coord.ActivePath(s.Type, s.Name, serverA.Identity)
	activate := func() {
		if _, err := c.Create(t.Context(), active, nil, coord.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	activate()
	if _, err := acceptLoss(t.Context(), s, time.Now()); err == nil || !strings.Contains(err.Error(), addrA+" is active") {
		t.Errorf("with an active server: %v", err)
	}
	if err := c.Delete(t.Context(), active); err != nil {
		t.Fatal(err)
	}
	s.Coordinator = uncertain{c, activate} // the server reacts before the command knows of its success
	if report, err := acceptLoss(t.Context(), s, time.Now()); err != nil || strings.Count(report, "forgot the server") != 4 {
		t.Errorf("%q, %v", report, err)
	}
	if r, err := s.Read(t.Context()); err != nil || rosterOf(r.Manifest) != "a" || len(r.LowWaterMark) > 0 || r.Revision != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestDestroyedMembers(t *testing.T) {
	m := manifest.Manifest{Roster: map[string]manifest.Member{
		"survivor": {Address: "a:9199", Disk: true}, "lost": {Address: "b:9199", Disk: true},
		"running": {Address: "b:9200", Disk: true}, "without a member": {Address: "c:9199", Disk: true},
	}}
	destroyed, remaining := []ensemble.Slot{{Host: "a", Port: 2479}, {Host: "b", Port: 2379}}, []ensemble.Slot{{Host: "a", Port: 2379}}
	if got := destroyedMembers(m, manifest.Servers{{ID: "running"}}, destroyed, remaining); len(got) != 1 || got[0] != "lost" {
		t.Errorf("got %v", got)
	}

	m.Ring.Copies = 1
	if got := destroyedMembers(m, nil, destroyed, remaining); len(got) > 0 {
		t.Errorf("with one copy of each key: %v", got)
	}
}
