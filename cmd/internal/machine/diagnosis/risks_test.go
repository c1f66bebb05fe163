package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// placedOn returns a wanted model with one active server on the machine of each letter.
func placedOn(typ, machines string) Observation {
	o := Observation{
		Cluster: backup.Cluster{Type: typ, Name: "my shop"}, Name: "my shop",
		Model:    wanted.Model{ID: "id", Type: typ, Servers: len(machines)},
		machines: []wanted.Machine{{Name: "a"}, {Name: "b"}, {Name: "c"}},
	}
	for i, name := range strings.Split(machines, "") {
		s := manifest.Server{Identity: coord.Identity{Host: name, Port: i + 1}, ID: fmt.Sprint(i), Disk: true, Machine: name}
		o.registered = append(o.registered, s)
		o.actives = append(o.actives, s.Identity)
		o.manifest = o.manifest.Admit(s, nil)
	}
	return o
}

func TestRisksOfModels(t *testing.T) {
	unrecorded := placedOn("recommender", "aabc")
	unlocated := unrecorded
	unlocated.manifest = unrecorded.manifest.Found(2)
	moving := unlocated
	moving.manifest = unlocated.manifest.Locate(unlocated.registered)
	settled := moving
	for id := range settled.manifest.Roster {
		settled.manifest = settled.manifest.Collect(id, settled.manifest.Ring.Version)
	}
	degraded := settled
	degraded.registered = settled.registered[:3]

	optedOut, thirdAway := placedOn("classifier", "ab"), placedOn("classifier", "abc")
	optedOut.registered[0].OneCopy, optedOut.registered[1].OneCopy = true, true
	twoAway := thirdAway
	thirdAway.registered, twoAway.registered = thirdAway.registered[:2], twoAway.registered[:1]

	for name, test := range map[string]struct {
		Observation
		cost, what, remedy string
	}{
		"three machines":         {Observation: placedOn("classifier", "abc")},
		"two machines":           {placedOn("classifier", "ab"), "updates", "machines a, b would stop the updates", "scale 'my shop' auto"},
		"two with --copies 1":    {Observation: optedOut},
		"the third is away":      {Observation: thirdAway},
		"two are away":           {twoAway, "model", "refuses updates", ""},
		"rows on two machines":   {Observation: settled},
		"no servers":             {Observation: placedOn("classifier", "")},
		"one server":             {placedOn("classifier", "a"), "model", "machine a would lose classifier/my shop", "jubatus model scale 'my shop' 3"},
		"servers on one machine": {placedOn("graph", "bb"), "model", "machine b would", "wait"},
		"stat":                   {placedOn("stat", "abc"), "keys", "machines a, b, c", "backup"},
		"the original's ring":    {unrecorded, "rows", "machine a could", "at most one"},
		"before rows move":       {unlocated, "rows", "machine a could", "wait"},
		"while rows move":        {moving, "rows", "machine a could", "wait"},
		"a machine is away":      {degraded, "rows", "machines a, b could", "start the machines"},
	} {
		got, found := test.risk()
		described := strings.Contains(got.What, test.what) && strings.Contains(got.Remedy, test.remedy)
		if found != (test.cost != "") || got.Cost != test.cost || !described {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestRisksOfCoordination(t *testing.T) {
	a, b, c := voter{"a", true}, voter{"b", true}, voter{"c", true}
	for name, test := range map[string]struct {
		voters []voter
		what   string
	}{
		"three voters":              {[]voter{a, b, c}, ""},
		"the user's own etcd":       {nil, ""},
		"one voter":                 {[]voter{a}, "machine a would"},
		"the third is a learner":    {[]voter{a, b}, "machines a, b would"},
		"a voter is away":           {[]voter{a, {host: "b"}, c}, "machines a, c would"},
		"two voters on one machine": {[]voter{a, b, b}, "machine b would"},
	} {
		if got, found := coordinationRisk(test.voters); found != (test.what != "") || !strings.Contains(got.What, test.what) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestOnlySeveralMachinesHaveRisks(t *testing.T) {
	models := []Observation{placedOn("classifier", "a")}
	voters := []voter{{"a", true}}
	if got := assess(models, voters, 1); got != nil {
		t.Errorf("a single machine: %+v", got)
	}
	if got := assess(models, voters, 2); len(got) != 2 || got[1].Name != "my shop" {
		t.Errorf("two machines: %+v", got)
	}
}

func TestRemediesFitTheVoters(t *testing.T) {
	a, b := voter{"a", true}, voter{"b", true}
	for remedy, voters := range map[string][]voter{
		"join machines":      {a, b},
		"enough for a trial": {a, a, a},
		"run each voter":     {a, a, b},
		"start the machines": {a, a, {host: "a"}},
	} {
		if got, _ := coordinationRisk(voters); !strings.Contains(got.Remedy, remedy) {
			t.Errorf("%v: %s", voters, got.Remedy)
		}
	}
}
