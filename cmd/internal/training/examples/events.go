package examples

import (
	"bytes"
	"cmp"
	"hash/fnv"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file finds the times at which the rows in memory have happened.

// events are the rows with a label, and their times. A file may end with rows whose labels are not known yet.
type events struct {
	forward.Column
	rows   []int    // the index of the row for each time
	labels []string // the label for each time; nil for a regression
}

// events returns the times of the events, if a column has them. It need not be one that the model learns.
func (c *Converter) events() (e events, found bool) {
	var candidates []forward.Column
	var columns []int
	for i := range c.Columns {
		if clock := c.clock(i); clock.Unit != forward.NoUnit {
			candidates = append(candidates, forward.Column{Clock: clock, Chosen: i == c.time})
			columns = append(columns, i)
		}
	}
	if len(candidates) == 0 {
		return e, false
	}

	e.rows, e.labels = c.labeledRows()
	for i := range candidates {
		candidates[i].Times = c.times(columns[i], &candidates[i].Clock, e.rows)
	}
	best := forward.Events(candidates, c.historyIDs(e.rows))
	if best < 0 {
		return e, false
	}
	e.Column = candidates[best]
	return e, true
}

// clock returns how a column could give the times of the rows.
func (c *Converter) clock(i int) forward.Clock {
	column, own := &c.Columns[i], &c.stats[i]
	clock := forward.Clock{Key: column.Name, Spelling: column.spelling}
	looksLikeTimes := own.isTime() || own.hasDates() || c.hasUnixTimes(i)
	switch {
	case i == c.Label || column.Use == asWeight || c.Format().Sparse():
	case column.Use == AsTime || looksLikeTimes:
		clock.Unit = forward.Dates
		clock.Spelling.Dates = cmp.Or(column.spelling.Dates, own.dates.notation)
	case own.isNumber():
		clock.Unit = forward.UnitOfNumbers(column.Name)
	}
	return clock
}

// labeledRows returns the indexes of the rows with a label, and for a classifier these labels.
func (c *Converter) labeledRows() (rows []int, labels []string) {
	for i, v := range c.First.IndexedColumn(c.Label) {
		label, _, ok := c.answer(v)
		isRepeated := len(rows) > 0 && rows[len(rows)-1] == i
		if !ok || isRepeated {
			continue
		}
		rows = append(rows, i)
		if c.Type == "classifier" {
			labels = append(labels, label)
		}
	}
	return rows, labels
}

// times returns the times in a column for some rows.
func (c *Converter) times(column int, clock *forward.Clock, rows []int) []float64 {
	all := slices.Repeat([]float64{math.NaN()}, len(c.First))
	known := map[string]float64{} // many rows have the same date
	for i, v := range c.First.IndexedColumn(column) {
		if v.Kind == dataset.Number {
			all[i] = clock.OfNumber(v.Number)
			continue
		}

		t, ok := known[v.Text]
		if !ok {
			t = clock.OfText(v.Text)
		}
		if !ok && len(known) < maxSeen {
			known[v.Text] = t
		}
		all[i] = t
	}
	return forward.Pick(all, rows)
}

// historyIDs returns the ids of some rows, for each column with a history.
func (c *Converter) historyIDs(rows []int) (ids [][]string) {
	for column := range c.Columns {
		if !c.Columns[column].History {
			continue
		}
		all := make([]string, len(c.First))
		for i, v := range c.First.IndexedColumn(column) {
			all[i] = Text(v)
		}
		ids = append(ids, forward.Pick(all, rows))
	}
	return ids
}

// complete turns a plan for the events into one for all rows. Those without a label come first.
func (e events) complete(p forward.Plan, rows int) forward.Plan {
	var unlabeled []int
	labeled := e.rows
	for row := range rows {
		if len(labeled) > 0 && labeled[0] == row {
			labeled = labeled[1:]
		} else {
			unlabeled = append(unlabeled, row)
		}
	}

	p.Learned = append(unlabeled, forward.Pick(e.rows, p.Learned)...)
	p.Tested = forward.Pick(e.rows, p.Tested)
	p.Before += len(unlabeled)
	return p
}

// print returns a hash of an example without the value of one key. It does not depend on the names or the order of the columns,
// or on the case of the texts, so that the same data get the same order in any form.
func (x *Example) print(except string) uint64 {
	hash := func(text []byte) uint64 {
		h := fnv.New64a()
		h.Write(bytes.ToLower(text))
		return layers.Scramble(h.Sum64())
	}

	var d datum.Datum
	_ = d.Decode(new(mpack.NewReader(x.Datum))) // cannot fail, because the datum has been encoded or checked
	sum := hash([]byte(x.Label)) + layers.Scramble(math.Float64bits(x.Value))
	for _, p := range d.Strings {
		if string(p.Key) != except {
			sum += hash(p.Value)
		}
	}
	for _, n := range d.Nums {
		if string(n.Key) != except {
			sum += layers.Scramble(math.Float64bits(n.Value))
		}
	}
	return sum
}
