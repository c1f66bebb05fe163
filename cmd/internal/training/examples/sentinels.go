package examples

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// sentinelShape matches the numbers that loggers and surveys write for a missing value. Other extremes, such as 0 or
// 100, are usually real.
var sentinelShape = regexp.MustCompile(`^(-?9{2,}(\.9+)?|-9|-\d{2,}|32767|65535)$`)

// sentinelWarnings returns a warning for each number that seems to stand for a missing value in some columns.
func (c *Converter) sentinelWarnings() (all []string) {
	values := map[int32][]float64{}
	for i := range c.Columns {
		if len(c.sentinelCandidates(i)) > 0 {
			values[int32(i)] = nil
		}
	}
	if len(values) == 0 {
		return nil
	}
	c.sampleNumbers(values)

	columns := map[float64][]string{}
	for _, i := range slices.Sorted(maps.Keys(values)) {
		for _, x := range c.sentinelCandidates(int(i)) {
			if standsApart(x, values[i]) {
				columns[x] = append(columns[x], c.Columns[i].Name)
			}
		}
	}

	for _, x := range slices.Sorted(maps.Keys(columns)) {
		all = append(all, fmt.Sprintf("%[1]s is frequent, and far from all other values of %[2]s. If it means that a value is missing, add --missing=%[1]s",
			display.Number(x), display.Some(columns[x])))
	}
	return all[:min(len(all), display.MaxWarnings)]
}

// checkTarget returns an error if a code for missing values is among a regression's targets, where it would distort all estimates.
// It is stricter than the warning, because a price of 99 and a lost stake of -100 can be real.
func (c *Converter) checkTarget(k *Knowledge) error {
	marksAreStated := c.missing != nil || k.Missing() != nil
	if c.Type != "regression" || marksAreStated {
		return nil
	}
	if c.Endless {
		c.refusesCodes = true
		return nil
	}

	const widths = 4 // in multiples of the range of the other values
	label := int32(c.Label)
	for _, x := range c.sentinelCandidates(c.Label) {
		values := map[int32][]float64{label: nil}
		c.sampleNumbers(values)
		others := slices.DeleteFunc(values[label], func(y float64) bool { return y == x })
		if !standsApart(x, others) {
			continue
		}

		low, high := slices.Min(others), slices.Max(others)
		if strings.HasPrefix(display.Number(x), "-99") || max(low-x, x-high) > widths*(high-low) {
			return fmt.Errorf("%[1]s is frequent, and far from all other values of the label %.40[2]q. If it means that a value is missing, "+
				"add --missing=%[1]s. If it is real, name the file's own marks, as in --missing NA", display.Number(x), c.Columns[label].Name)
		}
	}
	return nil
}

// checkCode is checkTarget for one record of a topic. Nothing shows how frequent its target is, so only the usual codes count.
func (c *Converter) checkCode(target float64) error {
	if !c.refusesCodes || !slices.Contains([]float64{-999, -999.9, -9999, -99999}, target) {
		return nil
	}
	return fmt.Errorf("the label %.40[2]q is %[1]s. If that means a missing value, add --missing=%[1]s; if it is real, add --missing NA",
		display.Number(target), c.Columns[c.Label].Name)
}

// sentinelCandidates returns the frequent extremes of a column of numbers that are shaped like sentinels.
func (c *Converter) sentinelCandidates(index int) (all []float64) {
	column, numbers := &c.Columns[index], c.stats[index].numbers
	isTarget := index == c.Label && c.Type == "regression"
	if column.Use != AsNumber && !isTarget {
		return nil
	}

	const fewest, rarest = 3, 500
	for x, count := range map[float64]int{numbers.low: numbers.lows, numbers.high: numbers.highs} {
		frequent := count >= fewest && count*rarest >= numbers.n
		if frequent && sentinelShape.MatchString(display.Number(x)) && !column.spelling.IsMissingNumber(x) {
			all = append(all, x)
		}
	}
	return all
}

// sampleNumbers appends the numbers in a sample of the rows to the lists of their columns, where these exist.
func (c *Converter) sampleNumbers(byColumn map[int32][]float64) {
	for _, row := range c.First.Sample(sampleSize) {
		for _, v := range row.Values {
			list, wanted := byColumn[v.Column]
			if !wanted {
				continue
			}

			if v.Kind == dataset.Number {
				byColumn[v.Column] = append(list, v.Number)
			} else if x, ok := c.stats[v.Column].number(v.Text); ok {
				byColumn[v.Column] = append(list, x)
			}
		}
	}
}

// standsApart reports whether the gap between an extreme and the other values is far wider than the gaps among those.
func standsApart(extreme float64, values []float64) bool {
	others := slices.Compact(slices.Sorted(slices.Values(values)))
	others = slices.DeleteFunc(others, func(x float64) bool { return x == extreme })
	n := len(others)
	if n < 2 {
		return false
	}

	width := others[n-1] - others[0]
	if extreme < 0 && others[0] >= 0 {
		// The only negative value is suspect even beside a wide range, as -200 is beside 2 to 1,500.
		return others[0]-extreme > 5*width/float64(n-1)
	}

	// A monthly rent among a bank's other debits is frequent and extreme, too, but has the same magnitude as they do.
	gap := max(others[0]-extreme, extreme-others[n-1])
	return gap > width
}
