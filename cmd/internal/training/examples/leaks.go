package examples

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// sighting is the value of a column in a row, with the rank of the row's label.
type sighting struct {
	entry
	label int
}

// place returns a sort key that orders numbers, and puts texts and missing values before them.
func (s sighting) place() float64 {
	if s.isNumber {
		return s.number
	}
	return math.Inf(-1)
}

// isInput reports whether the model predicts the label from the column.
func (c *Column) isInput() bool { return c.Use == AsNumber || c.Use == asText || c.Use == AsTime }

// leaks returns warnings about the columns that alone determine the label in a sample of the rows in memory,
// unless there is no other column.
func (c *Converter) leaks() (all []string) {
	const values, rows = 500_000, 5000 // the most values and rows that are examined
	inputs := slices.DeleteFunc(slices.Clone(c.Columns), func(column Column) bool { return !column.isInput() })
	if c.Label == noLabel || len(inputs) < 2 || len(c.Columns) > manyColumns {
		return nil
	}
	var truths []Truth
	n := min(rows, values/len(c.Columns), len(c.First))
	columns, entries := make([][]sighting, len(c.Columns)), make([]entry, len(c.Columns))
	for i := range columns {
		columns[i] = make([]sighting, 0, n)
	}
	for _, row := range c.First.Sample(n) {
		clear(entries)
		truth, labeled := Truth{}, false
		for i := range row.Values {
			if v := &row.Values[i]; int(v.Column) == c.Label {
				truth.Label, truth.Value, labeled = c.answer(v)
			} else {
				entries[v.Column], _ = c.Columns[v.Column].value(v, false)
			}
		}
		if labeled {
			for i, e := range entries {
				columns[i] = append(columns[i], sighting{entry: e})
			}
			truths = append(truths, truth)
		}
	}
	labels := ranks(truths)
	leaking := make([]bool, len(c.Columns))
	var examining errgroup.Group
	examining.SetLimit(runtime.GOMAXPROCS(0))
	for i, column := range c.Columns {
		// A target that changes slowly is similar at adjacent times.
		isTime := column.Use == AsTime || c.stats[i].countsTime()
		if !column.isInput() || isTime && c.Type != "classifier" {
			continue
		}
		examining.Go(func() error {
			for j := range columns[i] {
				columns[i][j].label = labels[j]
			}
			leaking[i] = determines(columns[i], c.Type == "classifier")
			return nil
		})
	}
	_ = examining.Wait() // no task returns an error
	for i, column := range c.Columns {
		if leaking[i] && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the column %q gives the label away: it alone determines %s in nearly all rows. If it is not known before the label, add --ignore %s",
				display.Cut(column.Name, 40), display.Cut(c.Columns[c.Label].Name, 40), shell.Quote(display.Cut(column.Name, longestName))))
		}
	}
	return all
}

// ranks returns for each label how many others are before it in their order.
func ranks(truths []Truth) []int {
	compare := func(a, b Truth) int { return cmp.Or(cmp.Compare(a.Label, b.Label), cmp.Compare(a.Value, b.Value)) }
	sorted, all := slices.SortedFunc(slices.Values(truths), compare), make([]int, len(truths))
	for i, t := range truths {
		all[i], _ = slices.BinarySearchFunc(sorted, t, compare)
	}
	return all
}

// determines reports whether the labels of neighbors hardly differ once rows are sorted by their values,
// compared with rows in random order. Missing values are equal, so their presence counts, too.
func determines(rows []sighting, classes bool) bool {
	rand.New(rand.NewPCG(5, 6)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	chance := unevenness(rows, classes)
	slices.SortFunc(rows, func(a, b sighting) int {
		if order := cmp.Compare(a.place(), b.place()); order != 0 {
			return order
		}
		return strings.Compare(a.text, b.text)
	})
	if !classes {
		return len(rows) >= 2*many && unevenness(rows, false) < 0.002*chance
	}
	labels := map[int]bool{}
	for _, r := range rows {
		labels[r.label] = true
	}
	least := float64(len(labels) - 1)
	return chance-least >= many && unevenness(rows, true)-least < 0.045*(chance-least)
}

// unevenness returns how often the class changes from one row to the next, or the sum of the squared changes of the rank.
func unevenness(rows []sighting, classes bool) (sum float64) {
	for i := 1; i < len(rows); i++ {
		if d := float64(rows[i].label - rows[i-1].label); !classes {
			sum += d * d
		} else if d != 0 {
			sum++
		}
	}
	return sum
}
