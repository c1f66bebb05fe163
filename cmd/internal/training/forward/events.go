// Package forward plans how a table with times of events is tested: a model learns the earlier rows, answers the latest
// ones, and then learns those, too. Rows in random order would be answered among their neighbors in time, which no
// later row has.
package forward

import (
	"cmp"
	"math"
	"regexp"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Column is a column that may say when each row has happened.
type Column struct {
	Clock
	Times  []float64 // for each row; NaN if it has none
	Chosen bool      // whether the user has named it as the column with the times
}

var (
	// birthName matches the names of columns with dates of birth.
	birthName = regexp.MustCompile(`(?i)birth|geburt|naissance|nacimiento|nascita|nascimento|生年|誕生|出生|` +
		`(^|[^a-z])(dob|d\.o\.b|yob|born|bday|bdate)($|[^a-z])|(?-i:DOB|Born)`)
	// attributeName matches the names of other dates that describe a person or a thing.
	attributeName = regexp.MustCompile(`(?i)since|sign.?up|regist|joined|join.?date|hire|built|founded|expir|valid|until|last`)
)

// The kinds of evidence that a column has the times of events, from the weakest to the strongest.
const (
	noEvidence = iota
	plausibleDates
	orderedNumbers
	orderedYears
	orderedDates
	chosenDates
)

// Events returns the index of the column with the times of the events, or -1. Of two with the same evidence, it takes the
// one with the later times, because a customer signs up before she buys. ids has the values of each column
// with a history, whose attributes are no events.
func Events(columns []Column, ids [][]string) int {
	best, bestEvidence, bestMiddle := -1, noEvidence, 0.0
	for i, c := range columns {
		evidence, middle := c.judge()
		better := cmp.Or(cmp.Compare(evidence, bestEvidence), cmp.Compare(middle, bestMiddle)) > 0
		if evidence != noEvidence && better && !slices.ContainsFunc(ids, c.describes) {
			best, bestEvidence, bestMiddle = i, evidence, middle
		}
	}
	return best
}

// judge returns the evidence for a column, and its median.
func (c Column) judge() (evidence int, middle float64) {
	const (
		fewestTimes = 3
		firstYear   = 1000 // smaller numbers, as those of the seasons of a year, count as periods
		year        = 365.25 * 24 * 3600
		longestSpan = 15 * year // dates of birth under any name span more
	)
	times := slices.DeleteFunc(slices.Clone(c.Times), math.IsNaN)
	// Every event has a time. A column with many gaps records something else, such as a cancellation.
	isIncomplete := 10*len(times) < 9*len(c.Times)
	if len(times) == 0 || isIncomplete || birthName.MatchString(c.Key) {
		return noEvidence, 0
	}

	sample := spaced(times, 1000)
	slices.Sort(sample)
	middle = sample[len(sample)/2]
	span := sample[len(sample)*19/20] - sample[len(sample)/20]
	distinct := len(slices.Compact(sample))
	sorted := direction(spaced(times, 100), 0.98) != 0
	grouped := direction(times, 0.75) != 0
	ordered := sorted || grouped

	switch {
	case distinct < fewestTimes || c.Unit == NoUnit:
	case c.Chosen:
		evidence = chosenDates
	case c.Unit == Dates && ordered:
		evidence = orderedDates
	case c.Unit == Dates && span <= longestSpan && !attributeName.MatchString(c.Key):
		evidence = plausibleDates
	case c.Unit == Years && ordered && middle >= firstYear:
		evidence = orderedYears
	case c.Unit != Dates && countsOn(distinct, sorted, grouped):
		evidence = orderedNumbers
	}
	return evidence, middle
}

// countsOn reports whether the numbers of some periods keep rising with time. Those of hours, days, weeks and months often
// start again, which looks like a file that is grouped by shop.
func countsOn(distinct int, sorted, grouped bool) bool {
	const fewestPeriods, longestCycle = 10, 60
	if sorted {
		return distinct >= fewestPeriods
	}
	return grouped && distinct > longestCycle
}

// Rises reports whether the rows are in the order of the column, apart from a little disorder between neighbors.
func (c Column) Rises() bool { return direction(spaced(c.Times, 100), 0.98) > 0 }

// direction returns 1 if at least a share of the changes between successive times are rises, -1 if they are falls, and
// otherwise 0.
func direction(times []float64, share float64) int {
	rises, falls := 0.0, 0.0
	for i := 1; i < len(times); i++ {
		if times[i] > times[i-1] {
			rises++
		} else if times[i] < times[i-1] {
			falls++
		}
	}
	if max(rises, falls) < share*(rises+falls) {
		return 0
	}
	return cmp.Compare(rises, falls)
}

// spaced returns up to n times from all parts of a list, in their order.
func spaced(times []float64, n int) []float64 { return Pick(times, rowdata.Sample(len(times), n)) }

// describes reports whether a column is an attribute of some ids: they repeat, and each has the same time in all its rows.
func (c Column) describes(ids []string) bool {
	first := map[string]float64{}
	for i, id := range ids {
		earlier, seen := first[id]
		if seen && cmp.Compare(earlier, c.Times[i]) != 0 {
			return false
		}
		first[id] = c.Times[i]
	}
	return 2*len(first) <= len(ids)
}
