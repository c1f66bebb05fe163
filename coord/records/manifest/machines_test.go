package manifest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// serversNamed returns servers with ids such as "a1", whose letter is the machine.
func serversNamed(ids string) (servers Servers) {
	for id := range strings.FieldsSeq(ids) {
		s := serverAt(id, 100*int(id[0])+int(id[1]))
		s.Machine = id[:1]
		servers = append(servers, s)
	}
	return servers
}

func collectAll(m Manifest) Manifest {
	for id := range m.Roster {
		m = m.Collect(id, m.Ring.Version)
	}
	return m
}

func located(ids string) Manifest {
	servers := serversNamed(ids)
	return collectAll(founded(servers...).Locate(servers))
}

func except(ids string) func(id string) bool {
	return func(id string) bool { return !strings.Contains(ids, id) }
}

func TestOwnersAreOnTwoMachines(t *testing.T) {
	for _, ids := range []string{"a1 a2 b1", "a1 a2 a3 a4 b1 b2", "a1 a2 b1 b2 c1 c2"} {
		servers := serversNamed(ids)
		before := founded(servers...).Placement()
		stored, err := Parse(before.Locate(servers).Text())
		if err != nil {
			t.Fatal(err)
		}

		after := stored.Placement()
		for i := range 300 {
			key := fmt.Append(nil, i)
			all := after.Successors(nil, key, len(servers))
			if all[0][0] == all[1][0] || !slices.Equal(after.Successors(nil, key, 2), all[:2]) {
				t.Fatalf("%s: the key %s has the owners %v of %v", ids, key, after.Successors(nil, key, 2), all)
			}
			if !after.Complete(all[0], key) {
				t.Fatalf("%s: the key %s cannot be read while it moves", ids, key)
			}
		}
	}
}

func TestOnlyLayoutsWithMachinesNeedTheSecondVersion(t *testing.T) {
	for ids, version := range map[string]int{"a1": 1, "a1 a2 a3": 1, "a1 b1 c1": 1, "a1 a2 b1": 2} {
		if text := located(ids).Text(); !strings.HasPrefix(string(text), fmt.Sprintf("{\n  \"version\": %d,", version)) {
			t.Errorf("%s: want version %d:\n%s", ids, version, text)
		}
	}
}

func TestLocateWaitsForAllMembers(t *testing.T) {
	servers := serversNamed("a1 a2 b1")
	m := founded(servers...)
	if m.Locate(servers[1:]).Ring.Located() {
		t.Error("the ring was located while a member is away")
	}

	servers[0].Machine = ""
	if m.Locate(servers).Ring.Located() {
		t.Error("the ring was located while the machine of a member is unknown")
	}
}

func TestMachineWithANewDiskCountsOnce(t *testing.T) {
	successor := serversNamed("d1")[0]
	successor.Identity = serversNamed("c1")[0].Identity
	m := located("a1 b1 c1 c2").Admit(successor, nil).Own("d1")

	want := map[string]string{"a1": "a", "b1": "b", "c1": "d", "c2": "d", "d1": "d"}
	if got := m.Ring.Layout().Machines; !maps.Equal(got, want) {
		t.Errorf("the machines are %v, want %v", got, want)
	}
	if got := m.MemberAt(successor.Identity.Addr()); got != "d1" {
		t.Errorf("the address belongs to %s", got)
	}
}

func TestCovered(t *testing.T) {
	join := func(m Manifest, ids string) Manifest {
		for _, s := range serversNamed(ids) {
			m = m.Admit(s, nil).Own(s.ID)
		}
		return m
	}
	const six = "a1 a2 b1 b2 c1 c2"
	unlocated := founded(serversNamed(six)...)
	loaded := located("a1 b1").restartRing(false)

	for name, test := range map[string]struct {
		Manifest
		missing string
		want    bool
	}{
		"the only server before others joined": {join(located("a1"), "b1 c1"), "a1", false},
		"a server that was joining":            {join(located("a1"), "b1 c1"), "c1", true},
		"one of two earlier owners":            {join(located("a1 b1"), "c1"), "a1", true},
		"the other owner has not collected":    {join(loaded.Collect("a1", loaded.Ring.Version), "c1"), "a1", false},
		"a disk was lost since":                {join(located("a1 b1 x1").Forget("x1"), "c1"), "a1", false},
		"a machine":                            {located(six), "c1 c2", true},
		"a machine that is being replaced":     {join(located(six).Resign("c1").Resign("c2"), "a3 b3"), "c1 c2", true},
		"a machine that is half forgotten":     {located(six).Forget("c1"), "c2", true},
		"servers of two machines":              {located(six), "b1 c1", false},
		"a machine before the upgrade":         {unlocated, "c1 c2", false},
		"a machine while its keys move":        {unlocated.Locate(serversNamed(six)), "c1 c2", false},
		"one of two machines":                  {located("a1 a2 b1"), "a1 a2", true},
		"a machine that was alone":             {located("a1 a2 b1").Own("b1"), "a1 a2", false},
		"two machines that have restarted":     {located("a1 a2 b1 c1").Own("b1").Own("c1"), "a1 a2", true},
	} {
		if got := test.Covered(except(test.missing)); got != test.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// modelState is a ring with the copies of 64 rows, which are the bits of each server's number.
type modelState struct {
	Manifest
	rows    map[string]uint64
	changes int // of the layout that may still follow
}

// ringModel explores every order in which servers join, resign, collect, drop rows and leave, before and after
// the ring is located.
type ringModel struct {
	*testing.T
	servers Servers
	owned   map[string]map[string]uint64 // the rows of each owner, by layout
	seen    map[string]bool
}

func (r *ringModel) rowsOf(l Layout) map[string]uint64 {
	name := fmt.Sprint(l.Tokens, l.Machines)
	if r.owned[name] == nil {
		r.owned[name] = map[string]uint64{}
		table := l.Table()
		for row := range 64 {
			for _, id := range table.Successors(nil, fmt.Append(nil, row), 2) {
				r.owned[name][id] |= 1 << row
			}
		}
	}
	return r.owned[name]
}

func (r *ringModel) explore(s modelState) {
	name := fmt.Sprint(s.Ring, s.rows, s.changes, len(s.Roster))
	if r.seen[name] {
		return
	}
	r.seen[name] = true
	r.verify(s)

	owned := r.rowsOf(s.Ring.Layout())
	if s.Collected(s.Ring.Version) { // all drop the rows of others, and those without a token leave
		r.explore(modelState{s.keep(func(id string, _ Member) bool { return s.Owner(id) }), owned, s.changes})
	}
	for id := range owned {
		rows := maps.Clone(s.rows)
		rows[id] |= owned[id]
		r.explore(modelState{s.Collect(id, s.Ring.Version), rows, s.changes})
	}
	if s.changes == 0 {
		return
	}

	change := func(next Manifest) { r.explore(modelState{next, s.rows, s.changes - 1}) }
	if !s.Ring.Located() {
		change(s.Locate(r.servers))
	}
	for _, server := range r.servers {
		if !s.Owner(server.ID) {
			change(s.Admit(server, nil).Own(server.ID))
		} else if len(owned) > 1 {
			change(s.Resign(server.ID))
		}
	}
}

// verify loses each server and each machine.
func (r *ringModel) verify(s modelState) {
	owners := slices.Collect(maps.Keys(s.Ring.Layout().Tokens))
	redundant := s.Collected(s.Ring.Version) && countMachines(s.Ring.Machines, owners) > 1

	for _, lost := range []string{"a1", "a2", "b1", "b2", "c1", "a1 a2", "b1 b2"} {
		var left uint64
		for id, rows := range s.rows {
			if except(lost)(id) {
				left |= rows
			}
		}

		covered := s.Covered(except(lost))
		if covered && left != 1<<64-1 {
			r.Fatalf("rows are lost with %s, although they count as covered:\n%s", lost, s.Text())
		}
		if redundant && !covered {
			r.Fatalf("a settled ring does not survive the loss of %s:\n%s", lost, s.Text())
		}
	}
}

func TestNoOrderOfChangesMiscountsCopies(t *testing.T) {
	need.Sequential(t)
	changes := 2
	if need.Torturing() {
		changes = 4
	}

	r := &ringModel{t, serversNamed("a1 a2 b1 b2 c1"), map[string]map[string]uint64{}, map[string]bool{}}
	for _, ids := range []string{"a1", "a1 a2", "a1 a2 b1", "a1 b1 c1"} {
		for _, m := range []Manifest{founded(serversNamed(ids)...), located(ids)} {
			r.explore(modelState{m, r.rowsOf(m.Ring.Layout()), changes})
		}
	}
	t.Log(len(r.seen), "states")
}
