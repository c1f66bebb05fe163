package tails

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// legacyDetector returns a detector that has loaded an empty model in the layout of release 1.5.0.
func legacyDetector(t *testing.T) *tested {
	m := third(t, "legacy")
	parts := m.parts()
	parts[len(parts)-1] = &m.columns.Example
	if err := m.load(parts.Pack(nil), engine.FromFile); err != nil {
		t.Fatal(err)
	}
	return m
}

// learnsSupplement teaches a detector rows for all parts of a supplement, and reports whether it has one afterwards.
func (m *tested) learnsSupplement() bool {
	r := seeded(1)
	m.alarmsIn(0, 300, func(i int) *datum.Datum {
		d := motor(r, 0)
		d.AddString("at", stamp(i))
		d.AddString("log", fmt.Sprint("the job ", i, " has ended"))
		return d
	})
	return len(m.habits.IDs())+len(m.relations.IDs())+len(m.prefixes.IDs())+len(m.incidents) > 0
}

func TestAModelStaysWithoutASupplement(t *testing.T) {
	m := legacyDetector(t)
	if m.learnsSupplement() || m.reloaded().learnsSupplement() {
		t.Error("the model has learned a supplement")
	}

	m.Clear()
	if m.learnsSupplement() {
		t.Error("the model has learned a supplement after clear")
	}

	if err := m.load(third(t, "new").Pack(nil), engine.FromFile); err != nil || !m.learnsSupplement() {
		t.Errorf("a new model has learned no supplement: %v", err)
	}
}

func TestMIXSpreadsASupplement(t *testing.T) {
	for _, peer := range []*tested{legacyDetector(t), third(t, "new")} {
		want := peer.learnsSupplement()

		m := legacyDetector(t)
		for i, part := range m.Mixables() {
			if _, err := part.Put(new(mpack.NewReader(peer.Mixables()[i].Diff(nil)))); err != nil {
				t.Fatal(err)
			}
		}
		if got := m.reloaded().learnsSupplement(); got != want {
			t.Errorf("the peer has a supplement: %v; the model has one: %v", want, got)
		}
	}
}
