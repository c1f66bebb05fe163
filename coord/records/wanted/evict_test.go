package wanted

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestDispensable(t *testing.T) {
	updates := func(epoch, n uint64) *health.Updates {
		return &health.Updates{Epoch: epoch, Changes: changes.VersionVector{7: n}}
	}
	for name, test := range map[string]struct {
		member              bool
		acknowledged, mixed *health.Updates
		want                bool
	}{
		"all updates are shared":       {true, updates(1, 5), updates(1, 5), true},
		"one is not":                   {true, updates(1, 6), updates(1, 5), false},
		"the model was replaced":       {true, updates(1, 6), updates(2, 0), true},
		"the other one is behind":      {true, updates(2, 5), updates(1, 5), false},
		"it does not say":              {true, nil, updates(1, 5), false},
		"the other one does not say":   {true, updates(1, 0), nil, false},
		"it has never been a member":   {false, nil, nil, true},
		"an update before it was gone": {false, updates(1, 6), updates(1, 5), false},
	} {
		h := Holdings{Reports: health.Reports{
			{ID: "A", Machine: "a", Withdrawn: "a fault", Acknowledged: test.acknowledged},
			{ID: "B", Machine: "b", Mixed: test.mixed},
		}}
		if test.member {
			h.Manifest.Roster = map[string]manifest.Member{"A": {Address: "10.0.0.1:9199", Disk: true}}
		}

		if got := h.Dispensable(Machine{Name: "a", Agent: "10.0.0.1:9198"}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOutwaited(t *testing.T) {
	ring := manifest.Manifest{}
	var servers manifest.Servers
	for _, id := range []string{"A", "B", "C"} {
		servers = append(servers, manifest.Server{Identity: coord.Identity{Host: id, Port: 9199}, ID: id, Disk: true})
		ring = ring.Admit(servers[len(servers)-1], servers)
	}
	ring = ring.Found(2)

	for name, test := range map[string]struct {
		wanted   int
		absent   time.Duration
		manifest manifest.Manifest
		want     bool
	}{
		"another server is to leave": {1, reconnectGrace, ring, true},
		"none is":                    {2, reconnectGrace, ring, false},
		"it may only be restarting":  {1, time.Second, ring, false},
		"it may have the only copy":  {1, reconnectGrace, ring.Begin(manifest.Epoch{Marker: 1}, true, servers, time.Now()), false},
	} {
		m := Model{Servers: test.wanted, Machines: counts{"a": 1, "b": 1, "c": 1}}
		f := machineOverview{serverCount: counts{"a": 1, "b": 1}, absentFor: map[string]time.Duration{"c": test.absent}, modelOwnsRows: true}
		c := serverCounts{2, 2, map[string]time.Duration{"C": test.absent}}
		if got := shouldDropDisconnectedServers(m, f, c, Holdings{Manifest: test.manifest, Registered: servers[:2]}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// A model gives up the server of a degraded machine only if that is in the way, and the others have its data.
func TestSpared(t *testing.T) {
	var servers manifest.Servers
	var members manifest.Manifest
	for _, id := range []string{"a", "b", "c"} {
		servers = append(servers, manifest.Server{Identity: coord.Identity{Host: id, Port: 9199}, ID: id, Disk: true})
		members = members.Admit(servers[len(servers)-1], servers)
	}

	for name, test := range map[string]struct {
		wanted, copies   int
		leaving, healthy bool // the machine c
		want             bool
	}{
		"its machine is leaving":       {wanted: 2, copies: 2, leaving: true, want: true},
		"another server is to leave":   {wanted: 1, copies: 2, want: true},
		"it is not in the way":         {wanted: 2, copies: 2},
		"its machine is healthy":       {wanted: 2, copies: 2, leaving: true, healthy: true},
		"it has not been replaced yet": {wanted: 3, copies: 2, leaving: true},
		"it has the only copy":         {wanted: 2, copies: 1, leaving: true},
	} {
		m := Model{Servers: test.wanted, Machines: counts{"a": 1, "b": 1, "c": 1}}
		f := machineOverview{
			connected:   []Machine{{Name: "a"}, {Name: "b"}, {Name: "c", Degraded: !test.healthy}},
			serverCount: m.Machines, leaving: map[string]bool{"c": test.leaving}, faultyServers: counts{"c": 1}, modelOwnsRows: true,
		}
		h := Holdings{Manifest: members.Found(test.copies), Registered: servers[:2]}

		machine, found := machineToEvictServersFrom(m, f, serverCounts{registered: 2, active: 2}, h)
		if found != test.want || (machine.Name == "c") != test.want {
			t.Errorf("%s: got %q and %t, want %t", name, machine.Name, found, test.want)
		}
	}
}
