package backup

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// A load takes a key from the file of its former owner, and gives it to its new owner. The copies of other servers are strays.
func TestEachKeyMovesBetweenItsOwners(t *testing.T) {
	former, present := manifest.Servers{srvA, srvB}, manifest.Servers{srvA, srvB, srvC}
	before, ring := table(byAddress(former)), table(byAddress(present))

	for n := range 20 {
		key := fmt.Append(nil, n)
		source, target := before.Successors(nil, key, 1)[0], ring.Successors(nil, key, 1)[0]

		for _, from := range former {
			for _, self := range present {
				p := place{ring: ring, self: self, before: before, from: from}
				owned := p.Owns(key, 1)
				p.strays = true
				stray := p.Owns(key, 1)

				receives, hadOwned := self.ID == target, from.ID == source
				if owned != (receives && hadOwned) || stray != (receives && !hadOwned) {
					t.Fatalf("key %s moves from %s to %s, but from %s to %s it is owned: %t, a stray: %t", key, source, target, from.ID, self.ID, owned, stray)
				}
			}
		}
	}
}

// A command gets a model from a backup only if it is clear which one is meant.
func TestChoose(t *testing.T) {
	spam := Cluster{"classifier", "spam"}
	visits := Cluster{"stat", "visits"}
	namesake := Cluster{"graph", "visits"}
	a := &Archive{models: map[Cluster][]model{spam: nil, visits: nil, namesake: nil}, missing: []Cluster{{"stat", "lost"}}}
	for _, test := range []struct {
		typ, name string
		want      Cluster // zero for an error
	}{
		{"", "spam", spam},
		{"stat", "visits", visits},
		{"stat", "new", visits},
		{"classifier", "lost", spam},
		{"stat", "lost", Cluster{}},
		{"", "visits", Cluster{}},
		{"", "new", Cluster{}},
		{"anomaly", "spam", Cluster{}},
	} {
		got, err := a.Choose(test.typ, test.name)
		if refused := (test.want == Cluster{}); got != test.want || (err != nil) != refused {
			t.Errorf("%s/%s: got %v, want %v: %v", test.typ, test.name, got, test.want, err)
		}
	}
}
