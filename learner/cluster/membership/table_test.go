package membership

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// position is a state of the search: a machine, its session and the action that it has asked for.
type position struct {
	machine Machine
	session coord.Session
	pending Action
}

// events returns the events that can happen in a position.
func (p position) events() (list []Event) {
	self := manifest.Server{ID: "a"}
	roster := map[string]manifest.Member{"a": self.Member()}
	manifests := []manifest.Manifest{
		{Legacy: true}, {}, {Roster: roster}, {Roster: roster, LowWaterMark: changes.VersionVector{1: 1}},
		{Roster: roster, Epoch: manifest.Epoch{Number: 1}}, {Roster: roster, Epoch: manifest.Epoch{Number: 1, Marker: 1}},
	}
	for _, k := range []Kind{Accepted, Rejected, Damaged, Copying, Copied, Alone, BelowLowWaterMark} {
		list = append(list, Event{Kind: k})
	}
	var own changes.ModelVersion
	switch p.pending {
	case Done:
		list = append(list, Event{Kind: Follow}, Event{Kind: Enter})
	case ReadRegistry:
		list = append(list, Event{Kind: RegistryRead}, Event{Kind: RegistryRead, Registered: manifest.Servers{self}})
	case ReadManifest, Advance:
		list = append(list, Event{Kind: Foreign}, Event{Kind: ManifestRead})
		for _, m := range manifests {
			list = append(list, Event{Kind: ManifestRead, Manifest: m, Fits: true})
		}
	case Search:
		list = append(list, Event{Kind: Searched}, Event{Kind: Searched, Staged: true})
	case Switch:
		own.Epoch = 1
		list = append(list, Event{Kind: Switched}, Event{Kind: Switched, Staged: true}, Event{Kind: Switched, Staged: true, Resumed: true})
	case Admit:
		list = append(list, Event{Kind: Admitted, Manifest: manifests[2]})
	}
	for i := range list {
		list[i].Session, list[i].Self, list[i].Own = p.session, self, own
	}
	for _, s := range []coord.Session{{}, {ID: "1", Valid: true}, {ID: "2", Valid: true}} {
		list = append(list, Event{Kind: SessionChanged, Session: s})
	}
	return list
}

// The table in the docs has every state, with exactly the events that can lead to it from another.
func TestDocumentedStates(t *testing.T) {
	first := position{machine: New(Options{Epochs: true, Disk: true})}
	entering, seen := map[string]map[Kind]bool{}, map[string]bool{}
	for queue := []position{first}; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		from, _ := p.machine.State().Phase()
		for _, e := range p.events() {
			next := position{p.machine, e.Session, p.pending}
			if r := next.machine.Step(e); e.Self.ID != "" && !slices.Contains([]Kind{Accepted, Rejected, Damaged, Copying, Copied, Alone, BelowLowWaterMark}, e.Kind) {
				next.pending = r.Do
			}
			s := next.machine.State()
			to, refusal := s.Phase()
			if refusal == nil && !(s.Joined && s.Current && s.Admitted) {
				t.Fatalf("a server serves in %+v", s)
			}
			if to != from {
				if entering[to] == nil {
					entering[to] = map[Kind]bool{}
				}
				entering[to][e.Kind] = true
			}
			// Only the machine's future matters, which keeps the search small.
			next.machine.state.Inherited = false
			if next.pending == Done {
				next.machine.pass = Machine{}.pass
			}
			m := next.machine.pass
			key := fmt.Sprint(next.machine.state, next.session.ID, next.pending, m.full, m.session,
				m.manifest.Legacy, len(m.manifest.Roster), len(m.manifest.LowWaterMark), m.manifest.Epoch.Number, m.manifest.Epoch.Marker)
			if !seen[key] {
				seen[key], queue = true, append(queue, next)
			}
		}
	}
	text, err := os.ReadFile("../../../docs/internals/mix.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "| state | the server | entered by |")
	table, _, _ = strings.Cut(table, "\n\n")
	documented := map[string]string{}
	for _, row := range regexp.MustCompile(`(?m)^\| (\w+) \|[^|]+\| ([^|]+) \|$`).FindAllStringSubmatch(table, -1) {
		documented[row[1]] = row[2]
	}
	want := map[string]string{}
	for state, kinds := range entering {
		for _, k := range slices.Sorted(maps.Keys(kinds)) {
			want[state] = strings.TrimPrefix(want[state]+", "+string(k), ", ")
		}
	}
	if !maps.Equal(documented, want) {
		t.Errorf("docs/internals/mix.md has\n%q\nbut the machine has\n%q", documented, want)
	}
}
