package stacked

import (
	"cmp"
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/history"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// past is the history of a model's ids.
type past struct {
	history.Table
	subjects
}

// subjects are what a history sums up besides the examples. Each costs time and memory for every id, so there are few.
type subjects struct {
	labels  []string // the rare labels
	amounts []string // the keys of columns of numbers
}

// maxSubjects limits the labels, and the amounts.
const maxSubjects = 3

// amountsOf yields the numbers of a row that are subjects.
func (s *subjects) amountsOf(row *rows.Row) iter.Seq[*rows.Number] {
	return func(yield func(*rows.Number) bool) {
		for _, key := range s.amounts {
			i := slices.IndexFunc(row.Numbers, func(n rows.Number) bool { return n.Key.Name == key })
			if i >= 0 && !yield(&row.Numbers[i]) {
				return
			}
		}
	}
}

// chooseSubjects revises the subjects now and then, and for each row while few labels are known.
func (p *past) chooseSubjects(e *ensemble) {
	const young, period = 256, 256 // both are numbers of rows
	lacksLabel := !e.regression && len(p.labels) < min(len(e.labels.order)-1, maxSubjects)
	if lacksLabel || e.rows() < young || p.Empty() || uint64(e.rows())%period == 0 {
		p.subjects = subjects{p.rareLabels(e), e.catalog.amounts(p.amounts)}
	}
}

// candidate is a possible subject. The candidates with the lowest costs are chosen.
type candidate struct {
	name string
	cost float64
}

func cheapest(list []candidate) (names []string) {
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(a.name, b.name)) })
	for _, c := range list[:min(len(list), maxSubjects)] {
		names = append(names, c.name)
	}
	return names
}

// loyalty is the factor by which a candidate must be better to replace a subject, whose history would be wasted.
const loyalty = 2

// rareLabels returns the rarest labels, but none that most examples have.
func (p *past) rareLabels(e *ensemble) []string {
	const (
		common = 0.6 // a label with this share of the rows is not rare
		typo   = 20  // a label with fewer examples comes last
	)
	var list []candidate
	for _, label := range e.labels.order {
		c := candidate{e.labels.names[label], e.examplesOf(label)}
		if c.cost > common*e.rows() {
			continue
		}
		if c.cost < typo {
			c.cost = loyalty*e.rows() + typo - c.cost
		} else if slices.Contains(p.labels, c.name) {
			c.cost /= loyalty
		}
		list = append(list, c)
	}
	return cheapest(list)
}

// amounts returns the columns that look most like amounts: their numbers are seldom negative, and
// vary much. present is the previous result.
func (t *catalog) amounts(present []string) []string {
	var list []candidate
	for i, key := range t.keys {
		c := &t.columns[i]
		measured := c.kind() == cell.Number && !c.coded() && !c.hasUnixTimes() && !c.past
		if !measured || c.numeric < 0 || t.numeric[c.numeric].Cuts() <= 2 {
			continue
		}

		scale := &t.numeric[c.numeric].Raw
		cost := max(scale.Mean, -scale.Mean) / (scale.Deviation + 1e-300)
		if cost < 0.25 { // numbers on both sides of 0, such as standard scores
			continue
		}
		if slices.Contains(present, key) {
			cost /= loyalty
		}
		list = append(list, candidate{key, cost})
	}
	return cheapest(list)
}

// append appends [labels, amounts].
func (s *subjects) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	for _, names := range [][]string{s.labels, s.amounts} {
		b = mpack.AppendArrayHeader(b, len(names))
		for _, name := range names {
			b = mpack.AppendRaw(b, name)
		}
	}
	return b
}

func readSubjects(d *mpack.Decoder) subjects {
	d.ArrayOf(2)
	s := subjects{mpack.List(d, (*mpack.Decoder).String), mpack.List(d, (*mpack.Decoder).String)}
	flat.Require(d, max(len(s.labels), len(s.amounts)) <= maxSubjects)
	return s
}
