package skew

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Correct numbers leave the range of the examples, too: prices rise, counters grow, and a short part of a time series
// is unlike the whole. These rules therefore look for the marks of another unit or of a default value.

// fewLevels is the number of different values up to which a column may have months or codes rather than measurements.
const fewLevels = 12

// outOfRange finds numbers of another order of magnitude than any example had.
func outOfRange(c *column, _ *queries) *Finding {
	e := c.examples
	if e.Kind != cell.Number || e.Low == e.High {
		return nil
	}

	factor := 3.0
	if c.stepwise || isSeries(c.numbers) {
		factor = 20
	}
	largest := max(-e.Low, e.High) * factor
	smallest := max(e.Low, -e.High, 0) / factor

	far := slices.DeleteFunc(slices.Clone(c.numbers), func(x float64) bool {
		return x == 0 || smallest <= math.Abs(x) && math.Abs(x) <= largest
	})
	if len(far) < fewestQueries || share(len(far), len(magnitudes(c.numbers))) < grossShare {
		return nil
	}
	return differs(Range, span(slices.Min(far), slices.Max(far)), span(e.Low, e.High))
}

// otherScale finds another unit whose numbers overlap with the examples', such as kilometers for meters.
func otherScale(c *column, q *queries) *Finding {
	e := c.examples
	if e.Kind != cell.Number || len(q.distinct) < variedQueries || c.stepwise {
		return nil
	}
	asked, learned := magnitudes(c.numbers), magnitudes(e.Sample)
	if min(len(asked), len(learned)) < variedQueries/2 || asked[0] == asked[len(asked)-1] {
		return nil
	}

	var ratios []float64
	for _, p := range []float64{0.1, 0.3, 0.5, 0.7, 0.9} {
		ratios = append(ratios, quantile(asked, p)/quantile(learned, p))
	}
	low, high := slices.Min(ratios), slices.Max(ratios)
	factor := max(low, 1/high) // by which all quantiles differ in the same direction

	series := isSeries(c.numbers)
	least := 2.0
	if series {
		least = 30
	} else if len(slices.Compact(learned)) <= fewLevels {
		least = 5
	}

	// The larger the factor is, the less the quantiles need to agree on it.
	proportional := factor >= least && high/low <= math.Sqrt(factor)
	if !proportional && (series || !shifted(c)) {
		return nil
	}
	return differs(Range, span(slices.Min(c.numbers), slices.Max(c.numbers)), span(e.Low, e.High))
}

// shifted reports whether the numbers are mostly above the range of the examples, and vary more than these. That
// finds a unit with another zero, such as Fahrenheit for Celsius.
func shifted(c *column) bool {
	asked := slices.Sorted(slices.Values(c.numbers))
	learned := slices.Sorted(slices.Values(c.examples.Sample))
	above := quantile(asked, 0.4) > c.examples.High && quantile(asked, 0.1) > quantile(learned, 0.5)
	return above && spread(asked) >= 1.5*spread(learned)
}

// constant finds a number that all queries have although it is rare among the examples, as a default value is.
func constant(c *column, q *queries) *Finding {
	if len(q.distinct) < variedQueries || c.stepwise || !c.stuck {
		return nil
	}

	// Several constant columns usually describe what the queries have in common, such as their customer or day.
	x := c.numbers[0]
	for _, other := range q.columns {
		if other == c || !other.stuck {
			continue
		}
		if !isPlaceholder(x) || !isPlaceholder(other.numbers[0]) {
			return nil
		}
	}
	return differs(Constant, span(x, x), span(c.examples.Low, c.examples.High))
}

// isStuck reports whether a column has a single number that is unlikely to last by chance.
func (c *column) isStuck() bool {
	const rare = 0.2 // share among the examples
	e := c.examples
	if e.Kind != cell.Number || len(c.numbers) < variedQueries || len(e.Sample) == 0 {
		return false
	}
	x := c.numbers[0]
	if slices.ContainsFunc(c.numbers, func(other float64) bool { return other != x }) {
		return false
	}

	counts := map[float64]int{}
	for _, learned := range e.Sample {
		counts[learned]++
	}
	if len(counts) <= fewLevels {
		return len(counts) > 1 && isPlaceholder(x) && x < e.Low
	}
	newest := x >= e.High && !isPlaceholder(x) // such as the current year
	return share(counts[x], len(e.Sample)) < rare && !newest
}

func isPlaceholder(x float64) bool { return x == 0 || x == -1 }

// isSeries reports whether successive numbers are much closer to each other than distant ones.
func isSeries(numbers []float64) bool {
	var near, far float64
	for i := 1; i < len(numbers); i++ {
		near += math.Abs(numbers[i] - numbers[i-1])
		far += math.Abs(numbers[i] - numbers[(i+len(numbers)/3)%len(numbers)])
	}
	return near < 0.7*far
}

// magnitudes returns the sorted absolute values of some numbers without the zeros, which no factor changes.
func magnitudes(numbers []float64) []float64 {
	all := make([]float64, 0, len(numbers))
	for _, x := range numbers {
		if x != 0 {
			all = append(all, math.Abs(x))
		}
	}
	slices.Sort(all)
	return all
}

func quantile(sorted []float64, p float64) float64 { return sorted[int(p*float64(len(sorted)))] }

// spread returns the distance between the outer deciles of some numbers.
func spread(sorted []float64) float64 {
	return quantile(sorted, 0.9) - quantile(sorted, 0.1)
}
