package examples

import (
	"cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// Notations describes how the inputs in a table are written.
type Notations struct {
	Columns    []declared.Column // the declarations of the times, and of the numbers that are not plain
	Ambiguous  map[string]string // an example from each column for which learn would need an option
	OtherZones map[string]string // by column: a zone that fits the times as well as the declared one
}

// FindNotations decides how a new model with a label reads a table of its inputs.
func FindNotations(t *table.Table) Notations {
	want := Choices{kinds: true, guessing: true}
	s := emptySchema(t, want)
	s.Label = len(t.Names()) // the label is not in the table
	s.stats = gather(t, s.Label, want)
	for i, name := range t.Names() {
		s.Columns = append(s.Columns, newColumn(name, "", &s.stats[i], true))
	}
	s.useKinds(true)
	s.chooseZones(t, "", true)
	s.listKinds()

	n := Notations{Ambiguous: map[string]string{}, OtherZones: map[string]string{}}
	for _, d := range s.declarations {
		if d.Kind == cell.Time || d.Kind == cell.Number && !d.IsPlain() {
			n.Columns = append(n.Columns, d)
		}
	}

	for i, c := range s.Columns {
		switch own := &s.stats[i]; {
		case !own.varies && own.present > 1: // learn would leave out a constant column
		case c.otherZone != nil:
			n.OtherZones[c.Name] = c.otherZone.String()
		case c.Use == AsNumber && own.otherScale() != "":
			n.Ambiguous[c.Name] = own.sizes[own.spelling.Unit].example
		case c.Use == AsNumber && own.unclearClock != "":
			n.Ambiguous[c.Name] = own.unclearClock
		case c.Use != AsTime && (own.dates.unproven || cell.HasUnknownZone(own.example)):
			n.Ambiguous[c.Name] = cmp.Or(own.dates.Example, own.example)
		}
	}
	return n
}
