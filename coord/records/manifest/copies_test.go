package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestHolders(t *testing.T) {
	servers := serversNamed("a1 a2 b1 c1")
	self, all := servers[0], founded(servers...)
	changed := func(id string, change func(*Member)) Manifest {
		m := all.Forget("c1")
		member := m.Roster[id]
		change(&member)
		m.Roster[id] = member
		return m
	}
	alone := self
	alone.OneCopy = true
	unnamed := changed("b1", func(x *Member) { x.Machine = "" })

	for name, test := range map[string]struct {
		m          Manifest
		self       Server
		registered Servers
		want       string
	}{
		"members that are away count":  {all, self, nil, "[b1 c1]"},
		"one machine":                  {founded(servers[:2]...), self, servers, "[]"},
		"--copies 1":                   {all, alone, servers, "[]"},
		"no disk":                      {changed("b1", func(x *Member) { x.Disk = false }), self, nil, "[]"},
		"the server's earlier machine": {changed("a1", func(x *Member) { x.Machine = "old" }), self, nil, "[b1]"},
		"its predecessor":              {changed("b1", func(x *Member) { x.Address = self.Identity.Addr() }), self, nil, "[]"},
		"its sibling's predecessor":    {changed("b1", func(x *Member) { x.Address = servers[1].Identity.Addr() }), self, nil, "[]"},
		"only a session has a machine": {unnamed, self, servers, "[b1]"},
		"no machine, and this host":    {unnamed, self, nil, "[]"},
		"no machine, and another host": {changed("b1", func(x *Member) { x.Machine, x.Address = "", "192.0.2.1:1" }), self, nil, "[b1]"},
	} {
		if got := fmt.Sprint(test.m.Holders(test.self, test.registered)); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestReplicated(t *testing.T) {
	alone := located("a1 b1")
	alone.Roster["a1"] = Member{Address: alone.Roster["a1"].Address, OneCopy: true}

	for name, test := range map[string]struct {
		m    Manifest
		on   string
		want bool
	}{
		"two machines":              {located("a1 a2 b1"), "a1 b1", true},
		"two servers of a machine":  {located("a1 a2 b1"), "a1 a2", false},
		"one server":                {located("a1 b1 c1"), "a1", false},
		"a stranger":                {located("a1 b1"), "a1 c1", false},
		"the model has one machine": {located("a1 a2"), "a1", true},
		"the other one is leaving":  {located("a1 b1").Resign("b1"), "a1", true},
		"--copies 1":                {alone, "a1", true},
		"--copies 1 elsewhere":      {alone, "b1", false},
	} {
		var addrs []string
		for _, s := range serversNamed(test.on) {
			addrs = append(addrs, s.Identity.Addr())
		}
		if got := test.m.Replicated(addrs...); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestCopiedElsewhere(t *testing.T) {
	m := Manifest{Roster: map[string]Member{
		"a1": {Machine: "a"}, "a2": {Machine: "a"}, "b1": {Machine: "b"}, "alone": {Machine: "c", OneCopy: true}, "unnamed": {},
	}}
	for ids, want := range map[string]bool{"a1": true, "a1 a2": true, "a1 b1": false, "alone": false, "unnamed": false} {
		if got := m.CopiedElsewhere(strings.Fields(ids)); got != want {
			t.Errorf("%s: got %t", ids, got)
		}
	}
}
