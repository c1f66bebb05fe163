package manifest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
)

// Servers a and b have a disk, and v has none.
var (
	a = Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 1}, ID: "a", Disk: true}
	b = Server{Identity: coord.Identity{Host: "10.0.0.2", Port: 2}, ID: "b", Disk: true}
	v = Server{Identity: coord.Identity{Host: "10.0.0.3", Port: 3}, ID: "v"}
)

func members(servers ...Server) map[string]Member {
	roster := make(map[string]Member)
	for _, s := range servers {
		roster[s.ID] = s.Member()
	}
	return roster
}

func difference(want, got Manifest) string { return cmp.Diff(want, got, cmpopts.EquateEmpty()) }

func TestAdmits(t *testing.T) {
	for name, test := range map[string]struct {
		model            changes.ModelVersion
		manifest, legacy bool
	}{
		"the floor":        {changes.ModelVersion{Epoch: 5, Changes: changes.VersionVector{1: 3}}, true, true},
		"more":             {changes.ModelVersion{Epoch: 5, Changes: changes.VersionVector{1: 4, 2: 1}}, true, true},
		"less":             {changes.ModelVersion{Epoch: 5, Changes: changes.VersionVector{1: 2, 2: 9}}, false, false},
		"empty":            {changes.ModelVersion{Epoch: 5}, false, false},
		"an earlier epoch": {changes.ModelVersion{Epoch: 4, Changes: changes.VersionVector{1: 3}}, false, false},
		"a later epoch":    {changes.ModelVersion{Epoch: 6}, false, true},
	} {
		m := Manifest{Epoch: Epoch{Number: 5}, LowWaterMark: changes.VersionVector{1: 3}}
		if got := m.Admits(test.model); got != test.manifest {
			t.Errorf("%s: admitted: %v", name, got)
		}
		m.Legacy = true
		if got := m.Admits(test.model); got != test.legacy {
			t.Errorf("%s: admitted by a legacy record: %v", name, got)
		}
	}
}

func TestDemands(t *testing.T) {
	m := Manifest{Epoch: Epoch{Number: 5}, LowWaterMark: changes.VersionVector{1: 3, 2: 1}}
	if !m.Demands(nil) || !m.Demands(changes.VersionVector{1: 2}) || m.Demands(changes.VersionVector{1: 4}) || m.Demands(changes.VersionVector{1: 1, 3: 1}) {
		t.Error("Demands is not inclusion in the floor")
	}
}

func TestAwayAndDormant(t *testing.T) {
	for name, test := range map[string]struct {
		roster, registered Servers
		away               []string
		onDisk, dormant    bool
	}{
		"new cluster":          {nil, Servers{a}, nil, false, false},
		"all run":              {Servers{a, b}, Servers{a, b}, nil, true, false},
		"one is away":          {Servers{a, b}, Servers{a}, []string{"b"}, true, false},
		"all are away":         {Servers{b, a, v}, nil, []string{"a", "b"}, true, true},
		"only a newcomer runs": {Servers{a}, Servers{b, {}}, []string{"a"}, true, true},
		"only v runs":          {Servers{a, v}, Servers{v}, []string{"a"}, true, false},
		"no disks":             {Servers{v}, nil, nil, false, false},
	} {
		m := Manifest{Roster: members(test.roster...)}
		away, onDisk, dormant := m.Away(test.registered), m.OnDisk(), m.Dormant(test.registered)
		if !slices.Equal(away, test.away) || onDisk != test.onDisk || dormant != test.dormant {
			t.Errorf("%s: away %q, on disk %v, dormant %v", name, away, onDisk, dormant)
		}
	}
}

// Each rule gives the expected manifest, and leaves its receiver as it was.
func TestChanges(t *testing.T) {
	now, early := time.UnixMicro(1000), time.UnixMicro(-1)
	mark, epoch := changes.VersionVector{1: 3}, Epoch{Number: 5, Config: "{}"}
	moved := a
	moved.Identity.Port = 9
	for name, test := range map[string]struct {
		before Manifest
		change func(Manifest) Manifest
		want   Manifest
	}{
		"admit the first": {
			Manifest{}, func(m Manifest) Manifest { return m.Admit(a, Servers{a}) },
			Manifest{Roster: members(a)},
		},
		"admit keeps away disks and drops other ended sessions": {
			Manifest{Roster: members(b, v), LowWaterMark: mark}, func(m Manifest) Manifest { return m.Admit(a, Servers{a}) },
			Manifest{Roster: members(a, b), LowWaterMark: mark},
		},
		"admit at a new address": {
			Manifest{Roster: members(a)}, func(m Manifest) Manifest { return m.Admit(moved, Servers{moved}) },
			Manifest{Roster: members(moved)},
		},
		"admit a disk to a volatile floor": {
			Manifest{Roster: members(v), Volatile: true}, func(m Manifest) Manifest { return m.Admit(a, Servers{a, v}) },
			Manifest{Roster: members(a, v)},
		},
		"admit no disk to a volatile floor": {
			Manifest{Volatile: true}, func(m Manifest) Manifest { return m.Admit(v, Servers{v}) },
			Manifest{Roster: members(v), Volatile: true},
		},
		"forget": {
			Manifest{Roster: members(a, b), LowWaterMark: mark}, func(m Manifest) Manifest { return m.Forget("b").Forget("unknown") },
			Manifest{Roster: members(a), LowWaterMark: mark},
		},
		"accept a loss": {
			Manifest{Epoch: epoch, Roster: members(a, b), LowWaterMark: mark, Volatile: true},
			func(m Manifest) Manifest { return m.AcceptLoss(Servers{a, v}, now) },
			Manifest{Epoch: epoch, Roster: members(a), Uncommitted: true, LossAccepted: 1000},
		},
		"accept a loss with a slow clock": {
			Manifest{LossAccepted: 7}, func(m Manifest) Manifest { return m.AcceptLoss(nil, early) },
			Manifest{Uncommitted: true, LossAccepted: 8},
		},
		"accept a loss in a legacy record": {
			Manifest{Legacy: true, Epoch: epoch, LowWaterMark: mark}, func(m Manifest) Manifest { return m.AcceptLoss(nil, now) },
			Manifest{Legacy: true, Epoch: Epoch{Config: "{}"}},
		},
		"begin empty": {
			Manifest{Cluster: "c", Epoch: epoch, Roster: members(a, b), LowWaterMark: mark, Volatile: true, Uncommitted: true},
			func(m Manifest) Manifest { return m.Begin(Epoch{Cause: "clear"}, false, Servers{a}, now) },
			Manifest{Cluster: "c", Epoch: Epoch{Number: 1000, Cause: "clear"}, Roster: members(a)},
		},
		"begin with a slow clock": {
			Manifest{Epoch: epoch}, func(m Manifest) Manifest { return m.Begin(Epoch{}, false, nil, early) },
			Manifest{Epoch: Epoch{Number: 6}},
		},
		"begin with a model on disk": {
			Manifest{LowWaterMark: mark}, func(m Manifest) Manifest { return m.Begin(Epoch{Marker: 9}, true, nil, now) },
			Manifest{Epoch: Epoch{Number: 1000, Marker: 9}, LowWaterMark: changes.VersionVector{9: 1}},
		},
		"begin with a model in memory": {
			Manifest{Roster: members(a, v)}, func(m Manifest) Manifest { return m.Begin(Epoch{Marker: 9}, false, Servers{v}, now) },
			Manifest{Epoch: Epoch{Number: 1000, Marker: 9}, LowWaterMark: changes.VersionVector{9: 1}, Roster: members(v), Volatile: true},
		},
		"begin with parts": {
			Manifest{Roster: members(a)}, func(m Manifest) Manifest { return m.Begin(Epoch{Marker: 9, Parts: true}, true, Servers{a}, now) },
			Manifest{Epoch: Epoch{Number: 1000, Marker: 9, Parts: true}, LowWaterMark: changes.VersionVector{9: 1}, Roster: members(a), Uncommitted: true},
		},
		"raise never lowers": {
			Manifest{Epoch: epoch, LowWaterMark: mark}, func(m Manifest) Manifest { return m.Raise(5, changes.VersionVector{1: 2, 2: 1}) },
			Manifest{Epoch: epoch, LowWaterMark: changes.VersionVector{1: 3, 2: 1}},
		},
		"raise a legacy record to another epoch": {
			Manifest{Legacy: true, LowWaterMark: mark}, func(m Manifest) Manifest { return m.Raise(6, changes.VersionVector{2: 1}) },
			Manifest{Legacy: true, Epoch: Epoch{Number: 6}, LowWaterMark: changes.VersionVector{2: 1}},
		},
	} {
		text := string(test.before.Text())
		if diff := difference(test.want, test.change(test.before)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if string(test.before.Text()) != text {
			t.Errorf("%s: the receiver has changed", name)
		}
	}
}

func TestRecover(t *testing.T) {
	at := func(revision, epoch, loss uint64, mark changes.VersionVector) Manifest {
		return Manifest{Revision: revision, Epoch: Epoch{Number: epoch}, LossAccepted: loss, LowWaterMark: mark}
	}
	stored := at(10, 5, 2, changes.VersionVector{1: 3})
	legacy, volatile := at(0, 9, 0, nil), at(11, 5, 2, changes.VersionVector{1: 4})
	legacy.Legacy, volatile.Volatile = true, true
	from := func(revision uint64, m Manifest) Manifest {
		m.Restored, m.Restores = revision, 1
		return m
	}
	grown := at(8, 5, 2, changes.VersionVector{1: 3})
	grown.Roster = map[string]Member{"new": {}}
	regrown := from(8, grown)
	regrown.Revision = 10
	for name, test := range map[string]struct{ stored, cached, want Manifest }{
		"a stale server was first": {from(6, stored), grown, regrown},
		"a later one was first":    {from(9, stored), grown, from(9, stored)},
		"its copy is outdated":     {regrown, from(6, at(9, 5, 2, nil)), regrown},
		"equal":                    {stored, stored, stored},
		"legacy copy":              {stored, legacy, stored},
		"earlier epoch":            {stored, at(99, 4, 9, changes.VersionVector{1: 9}), stored},
		"before a loss":            {stored, at(99, 5, 1, changes.VersionVector{1: 9}), stored},
		"lower floor":              {stored, at(9, 5, 2, changes.VersionVector{1: 2}), stored},
		"volatile floor":           {stored, volatile, from(11, at(11, 5, 2, changes.VersionVector{1: 3}))},
		"other floor":              {stored, at(11, 5, 2, changes.VersionVector{1: 2, 2: 1}), from(11, at(11, 5, 2, changes.VersionVector{1: 3, 2: 1}))},
		"later epoch":              {stored, at(3, 6, 0, nil), from(3, at(10, 6, 0, nil))},
		"later loss":               {stored, at(12, 5, 3, nil), from(12, at(12, 5, 3, nil))},
		"the record is lost":       {Manifest{Legacy: true}, stored, from(10, stored)},
	} {
		got, changed := test.stored.Recover(test.cached)
		if diff := difference(test.want, got); diff != "" || changed != (difference(test.stored, got) != "") {
			t.Errorf("%s: changed: %v: %s", name, changed, diff)
		}
		if _, again := got.Recover(test.cached); again {
			t.Errorf("%s: the same copy changes the result again", name)
		}
	}
}

// After each restore, servers return in any order and change the manifest. None rebuilds it twice.
func TestRecoverSettles(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var stored Manifest
		var copies [4]Manifest
		for range 3 {
			backup, rebuilt := stored, map[int]bool{}
			for range 30 {
				i := random.IntN(len(copies))
				next, changed := stored.Recover(copies[i])
				if changed && rebuilt[i] {
					t.Fatalf("seed %d: server %d rebuilds the manifest again", seed, i)
				}
				rebuilt[i] = rebuilt[i] || changed
				next.Revision += 1 + random.Uint64N(3)
				stored, copies[i] = next, next
			}
			stored = backup
		}
	}
}
