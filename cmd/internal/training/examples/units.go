package examples

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// sizes describes the different positive numbers of a column that have the same unit.
type sizes struct {
	span
	logarithms float64 // their sum
	example    string
}

// with returns the sizes after adding a value. number is the numeric part of the value.
func (s sizes) with(value, number string) sizes {
	x, ok := cell.Grouped.Parse(number)
	if !ok {
		x, _ = cell.Comma.Parse(number)
	}
	if x > 0 {
		s.add(x)
		s.logarithms += math.Log(x)
		s.example = max(s.example, value)
	}
	return s
}

// resemble reports whether two sets of numbers have about the same geometric mean, which a few mistakes hardly change.
func (s sizes) resemble(other sizes) bool {
	const factor = 2
	return math.Abs(s.logarithms/float64(s.n)-other.logarithms/float64(other.n)) < math.Log(factor)
}

// likePercentagePoints reports whether numbers up to a maximum are more likely percentages without their sign than fractions.
func likePercentagePoints(highest float64) bool { return 10 < highest && highest <= 100 }

// multipliers abbreviate thousands and millions. B is missing, because it also ends house numbers.
var multipliers = []string{"k", "K", "M", "万", "億"}

// isMultiplied reports whether the unit of some numbers is a multiplier that sets them apart from others.
func isMultiplied(unit string, own sizes, otherUnit string, other sizes) bool {
	alike := max(own.high, other.high) < 2*min(own.low, other.low) // as temperatures in kelvins are
	sameQuantity := otherUnit == "" || slices.Contains(multipliers, otherUnit)
	return slices.Contains(multipliers, unit) && sameQuantity && !alike
}

// lackOnlyTheUnit reports whether plain numbers are on the scale of those with a unit, as the altitude 995 is beside 950m.
// Thousands and millions take turns at 1,000, so a multiplier can only be a unit if both kinds of numbers go beyond that.
func lackOnlyTheUnit(unit string, own, plain sizes) bool {
	couldBeUnit := !slices.Contains(multipliers, unit) || min(own.high, plain.high) > 1000
	return couldBeUnit && own.resemble(plain)
}

// otherScale returns a value that is not on the scale of the column's unit, although it has no unit or only a multiplier, or "".
func (s *stats) otherScale() string {
	const fewest = 3 // fewer different values could be typos
	unit, own := s.spelling.Unit, s.sizes[s.spelling.Unit]
	if unit == "" || cell.IsCurrency(unit) {
		return ""
	}

	for _, otherUnit := range slices.Sorted(maps.Keys(s.sizes)) {
		other := s.sizes[otherUnit]
		if otherUnit == unit || other.n == 0 {
			continue
		}

		comparable := otherUnit == "" && min(own.n, other.n) >= fewest
		if comparable && lackOnlyTheUnit(unit, own, other) { // as with 995 beside 950m, which have the same scale
			continue
		}

		farApart := comparable && max(own.high, other.high) > 20*min(own.high, other.high)
		if farApart || isMultiplied(unit, own, otherUnit, other) {
			return other.example
		}
	}
	return ""
}

// checkUnits returns an error if a column has numbers on different scales, such as 950 and 1.2K. Codes have no decimals.
func (c *Converter) checkUnits() error {
	for i := range c.stats {
		column, own := &c.Columns[i], c.stats[i].sizes[c.stats[i].spelling.Unit]
		isTarget := i == c.Label && c.Type == "regression"
		isQuantity := column.Use == AsNumber || isTarget || own.fraction && i != c.Label
		if other := c.stats[i].otherScale(); other != "" && isQuantity && !column.forced && !c.Endless {
			return scalesError(column.Name, other, own.example)
		}
	}
	return nil
}

func scalesError(column, one, other string) error {
	return fmt.Errorf("the column %.40q has numbers on different scales, such as %.40q and %.40q. Write them in one unit. "+
		"If the letters do not change a number, add --number %[4]s; for codes, add --text %[4]s", column, one, other, shell.Quote(column))
}

// scales does the work of checkUnits for a topic, whose first records show nothing about the later ones.
type scales struct {
	settled []string // the columns of --number and --text
	columns []scale  // by the table's column
}

// scale has the positive numbers of a column so far.
type scale struct {
	plain  span
	byUnit map[string]sizes // nil until a number has a multiplier
}

// watchScales makes the converter of a topic reject numbers on another scale, beginning with the rows in memory.
func (c *Converter) watchScales(want Choices) {
	if !c.Endless {
		return
	}

	c.scales = &scales{settled: slices.Concat(want.Numbers, want.Text)}
	c.addTargets()
	for _, row := range c.First.All {
		_ = c.checkScales(row) // errors are ignored, because each row is checked again when it is encoded
	}
	c.Reset()
}

// checkScales returns an error if a number of a record has a multiplier, and its column has had numbers on another scale.
func (c *Converter) checkScales(row dataset.Row) (err error) {
	all := c.scales
	all.columns = append(all.columns, make([]scale, len(c.targets)-len(all.columns))...)
	for i := range row.Values {
		v := &row.Values[i]
		t := c.targets[v.Column]
		isTarget := t.role == isLabel && c.Type == "regression"
		if t.Use != AsNumber && t.Use != asItComes && !isTarget {
			continue
		}
		if other := all.columns[v.Column].add(v); other != "" && !slices.Contains(all.settled, t.Name) {
			err = cmp.Or(err, scalesError(t.Name, other, v.Text))
		}
	}
	return err
}

// add counts a value. If the value has a multiplier, add returns an earlier number on another scale, if there is one.
func (s *scale) add(v *dataset.Value) string {
	x, isPlain := v.Number, v.Kind == dataset.Number
	if !isPlain {
		x, isPlain = cell.Point.Parse(v.Text)
	}
	if isPlain {
		if x > 0 {
			s.plain.add(x)
		}
		return ""
	}

	number, unit, ok := cell.Amount(v.Text)
	if !ok || !slices.Contains(multipliers, unit) {
		return ""
	}
	if s.byUnit == nil {
		s.byUnit = map[string]sizes{}
	}
	own := s.byUnit[unit].with(strings.Clone(v.Text), number)
	s.byUnit[unit] = own

	s.byUnit[""] = sizes{span: s.plain, example: display.Number(s.plain.high)}
	for _, otherUnit := range slices.Sorted(maps.Keys(s.byUnit)) {
		if other := s.byUnit[otherUnit]; otherUnit != unit && other.n > 0 && isMultiplied(unit, own, otherUnit, other) {
			return other.example
		}
	}
	return ""
}
