package examples

import (
	"cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
)

// Notations decides how a new model with a label reads a table of its inputs. It returns the declarations of the times and of the
// numbers that are not plain. ambiguous has an example from each column for which learn would need an option, by name.
func Notations(t *table.Table) (found []declared.Column, ambiguous map[string]string) {
	want := Choices{kinds: true, guessing: true}
	s := emptySchema(t, want)
	s.Label = len(t.Names()) // it is not in the table
	s.stats = gather(t, s.Label, want)
	for i, name := range t.Names() {
		s.Columns = append(s.Columns, newColumn(name, "", &s.stats[i], true))
	}
	s.useKinds(true)
	s.chooseZones(t, "", true)
	s.listKinds()

	for _, d := range s.declarations {
		if d.Kind == cell.Time || d.Kind == cell.Number && !d.IsPlain() {
			found = append(found, d)
		}
	}

	ambiguous = map[string]string{}
	for i, c := range s.Columns {
		switch own := &s.stats[i]; {
		case c.Use == AsNumber && own.otherScale() != "":
			ambiguous[c.Name] = own.sizes[own.spelling.Unit].example
		case c.Use != AsTime && (own.dates.unproven || cell.HasUnknownZone(own.example)):
			ambiguous[c.Name] = cmp.Or(own.dates.Example, own.example)
		}
	}
	return found, ambiguous
}
