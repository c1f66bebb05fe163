// Package examples converts the rows of a table to examples for a model. ForTraining and ForPrediction
// decide from the first rows how to use each column, and return a Converter for all rows.
package examples

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// ForTraining decides how to use the columns of a table, in agreement with what a model declares, and with
// what it has learned before.
func ForTraining(t *table.Table, k *Knowledge, want Choices) (c *Converter, err error) {
	want.kinds, want.guessing, want.continues = k.Kinds, k.Guessing, k.Examples() > 0 || len(k.Labels) > 0
	if want.Weight, err = k.weightOf(t, want.Weight, want.Ignore, want.Undeclared); err != nil {
		return nil, err
	}
	if want.Server != "" { // an existing model has declared its columns already
		want.Zone = NoZone
	}
	if k.Kinds && !t.Endless {
		const labelAndID = 2
		if err := checkWidth(t, maxWidth(rowdata.Room(), want.Server == ""), len(want.Ignore)+labelAndID); err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
	}

	var keys []string
	if k.Examples() > 0 {
		if keys, err = k.keys(t); err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
	}
	if i := k.target(); want.Label == "" && i >= 0 && want.Server != "" && !t.Format().Sparse() {
		if want.Label = k.declared[i].Key; !t.Named() && slices.Contains(keys, want.Label) {
			want.Label = t.Names()[slices.Index(keys, want.Label)]
		}
	}
	s, err := newSchema(t, want)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.Name, t.Explain(err))
	}
	for i, key := range keys {
		if key != t.Names()[i] { // a test may have either name
			s.Columns[i].Name, s.byName[key] = key, i
		}
	}
	if k.Guessing || k.Examples() > 0 {
		k.continueWith(s, t.Separator())
	}
	k.adoptDates(s, t.Separator())
	if err := cmp.Or(s.checkDates(t, want), s.checkMarks(), s.checkClocks()); err != nil {
		return nil, fmt.Errorf("%s: %w", t.Name, err)
	}
	if k.Examples() > 0 {
		s.zeros = k.zeros()
	}
	if err := k.checkLabel(s); err != nil && want.Server != "" {
		return nil, err
	}
	c = &Converter{schema: s, Table: t, known: newKnownLabels(k.Labels)}
	lacking, err := k.compareNames(s, t)
	c.doubts = slices.Concat(s.dateWarnings(k, want), s.storedAsStrings(), s.unixTimes(k.Kinds), lacking)
	if err := cmp.Or(err, c.checkWeights(), c.checkLists(), c.checkUnits(), c.checkTarget(k)); err != nil {
		return nil, fmt.Errorf("%s: %w", t.Name, err)
	}
	c.doubts = slices.Concat(c.doubts, s.doubtfulZones(), c.strayTimes(), c.sentinelWarnings(), c.leaks(), c.missedCounters())
	c.FirstRequest, c.learns = c.request(t.First.At(0)), true
	c.Reset()
	c.watchScales(want)
	return c, nil
}

// ForPrediction reads the columns of a table as a model has learned them. It also returns warnings about them.
func ForPrediction(t *table.Table, k *Knowledge, want Choices) (*Converter, []string, error) {
	s, warnings, err := k.schema(t, want)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", t.Name, t.Explain(err))
	}
	if err := cmp.Or(s.checkDates(t, want), s.checkMarks(), s.checkClocks()); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", t.Name, err)
	}

	want.Undeclared = true // the model gets no further declarations
	warnings = slices.Concat(s.dateWarnings(k, want), warnings)
	c := &Converter{schema: s, Table: t, known: newKnownLabels(k.Labels)}
	c.watchScales(want)
	return c, warnings, nil
}

// ForTest returns a converter that reads another table like this one. Of the choices, only the notations count.
func (c *Converter) ForTest(t *table.Table, want Choices) (*Converter, error) {
	if c.Format().Sparse() && !t.Named() {
		t.Close()
		return nil, fmt.Errorf("%s: %w", t.Name, errUnnamed)
	}
	own := *c.schema
	own.Columns, own.stats = slices.Clone(c.Columns), make([]stats, len(c.Columns))
	tests := &Converter{schema: &own, Table: t}
	for id, stats := range gather(t, noLabel, Choices{Decimal: want.Decimal, Dates: want.Dates}) {
		if i := tests.index(int32(id)); i != unknown {
			own.Columns[i].spelling = stats.reread(own.Columns[i].spelling, t.Separator())
			own.stats[i] = stats
		}
	}

	lacking, extra := tests.mismatches()
	lacking = slices.DeleteFunc(lacking, func(name string) bool {
		learned := &c.stats[slices.Index(c.names(), name)]
		return float64(learned.present) < usual*float64(learned.rows)
	})
	if err := cmp.Or(renamed(lacking, extra), own.checkOrders(false), own.checkMarks()); err != nil {
		t.Close()
		return nil, fmt.Errorf("%s: %w", t.Name, err)
	}
	return tests, nil
}

// Follow prepares the converter to test a model that has learned labels from the rows of the converter learned. If
// k has the model's columns, the rows get the zeros that predict would send.
func (c *Converter) Follow(learned *Converter, labels []string, k *Knowledge) {
	c.guessing = learned.guessing
	if k.Kinds {
		own := *c.schema // copied, because other tables may share the schema
		own.zeros, c.schema = k.zeros(), &own
	}
	c.known = newKnownLabels(slices.AppendSeq(labels, maps.Keys(learned.known.all)))
	c.Reset()
}

// Learned is like Knowledge.Learned, for a model that learns this converter's rows.
func (c *Converter) Learned() map[string]bool {
	all := map[string]bool{}
	for i, column := range c.Columns {
		if i != c.Label && c.stats[i].present > 0 && (column.Use != leftOut || c.stats[i].typed) {
			all[column.Name] = c.stats[i].typed
		}
	}
	return all
}
