package examples

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// sizes describes the different positive numbers of a column that have the same unit.
type sizes struct {
	span
	example string
}

// with returns the sizes with a further value, which has a number.
func (s sizes) with(value, number string) sizes {
	x, ok := cell.Grouped.Parse(number)
	if !ok {
		x, _ = cell.Comma.Parse(number)
	}
	if x > 0 {
		s.add(x)
		s.example = max(s.example, value)
	}
	return s
}

// likePercentagePoints reports whether numbers up to a maximum are more likely percentages without their sign than fractions.
func likePercentagePoints(highest float64) bool { return 10 < highest && highest <= 100 }

// multipliers abbreviate thousands and millions. B is missing, because it also ends the numbers of houses.
var multipliers = []string{"k", "K", "M", "万", "億"}

// otherScale returns a value that is not on the scale of the column's unit, although it has no unit or only a multiplier, or "".
func (s *stats) otherScale() string {
	const fewest = 3 // different values, which are no typos
	unit, own := s.spelling.Unit, s.sizes[s.spelling.Unit]
	if unit == "" || cell.IsCurrency(unit) {
		return ""
	}

	for _, otherUnit := range slices.Sorted(maps.Keys(s.sizes)) {
		other := s.sizes[otherUnit]
		alike := max(own.high, other.high) < 2*min(own.low, other.low) // as temperatures in kelvins are
		multiplied := slices.Contains(multipliers, unit) && (otherUnit == "" || slices.Contains(multipliers, otherUnit)) && !alike
		farApart := otherUnit == "" && min(own.n, other.n) >= fewest && max(own.high, other.high) > 20*min(own.high, other.high)
		if otherUnit != unit && other.n > 0 && (multiplied || farApart) {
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
			return fmt.Errorf("the column %.40q has numbers on different scales, such as %.40q and %.40q. Write them in one unit. "+
				"If the letters do not change a number, add --number %[4]s; for codes, add --text %[4]s", column.Name, other, own.example, shell.Quote(column.Name))
		}
	}
	return nil
}
