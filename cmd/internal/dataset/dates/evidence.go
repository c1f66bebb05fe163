// Package dates decides the notation of a column's dates, from its values or from the option --dates.
package dates

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
)

var orders = [...]cell.DateNotation{cell.DayFirst, cell.MonthFirst, cell.YearFirst}

// Evidence is what the values of a column show about their notation.
type Evidence struct {
	Count   int    // the number of dates that are not in ISO 8601
	Example string // the first of these dates

	shown cell.DateNotation // the notation of the first date that shows its own order, such as 5 Jan 2017

	// These fields describe the dates that do not show their order.
	numeric     int
	misfits     [cell.YearFirst + 1]int // for each order, how many dates are invalid in it
	first, last uint64                  // the values of the dates' first and last fields, as bit sets
	longYears   bool
	undecided   map[[3]cell.DateField]bool // the different dates, as long as each is valid with its day and month swapped

	swappable, unswappable int // the dates in ISO 8601 whose day could be a month, and the others

	codes codeEvidence
}

// Is reports whether a text is a date in some order.
func Is(text string) bool {
	date, ok := cell.ScanDate(text)
	return ok && slices.ContainsFunc(orders[:], func(order cell.DateNotation) bool { return exists(&date, order) })
}

func exists(date *cell.WrittenDate, order cell.DateNotation) bool {
	_, ok := date.Day(order)
	return ok
}

// Add examines a value.
func (e *Evidence) Add(text string) {
	if t, iso := cell.ParseTime([]byte(text)); iso {
		e.addISO(t)
		return
	}

	date, ok := cell.ScanDate(text)
	if !ok {
		return
	}
	misfits := make([]cell.DateNotation, 0, len(orders))
	for _, order := range orders {
		if !exists(&date, order) {
			misfits = append(misfits, order)
		}
	}
	if len(misfits) == len(orders) {
		return
	}

	e.Count++
	e.Example = cmp.Or(e.Example, text)
	e.codes.addDate(text, &date)
	if date.Order != cell.ISOOnly {
		e.shown = cmp.Or(e.shown, date.Order)
		return
	}

	e.numeric++
	for _, order := range misfits {
		e.misfits[order]++
	}
	e.keepUndecided(&date)
	e.first |= 1 << (date.Fields[0].Value % 64)
	e.last |= 1 << (date.Fields[2].Value % 64)
	e.longYears = e.longYears || date.Fields[2].Digits == 4
}

func (e *Evidence) addISO(t time.Time) {
	if t.Day() <= 12 {
		e.swappable++
	} else {
		e.unswappable++
	}
	e.codes.addISO(t)
}

// proofsPerTypo is how many dates must speak for an order to outweigh one that speaks against it.
const proofsPerTypo = 20

// Notation returns the notation that the values prove, or else cell.ISOOnly.
func (e *Evidence) Notation() cell.DateNotation {
	if e.numeric == 0 {
		return e.shown
	}

	possible := e.possible()
	eitherEnd := slices.Equal(possible, []cell.DateNotation{cell.DayFirst, cell.YearFirst})
	switch {
	case len(possible) == 1:
		return possible[0]
	case eitherEnd && areDays(e.first, e.last):
		return cell.DayFirst
	case eitherEnd && areDays(e.last, e.first):
		return cell.YearFirst
	}
	return e.orderOfMonths(possible)
}

// possible returns the orders that the dates do not rule out.
func (e *Evidence) possible() (all []cell.DateNotation) {
	fewest := slices.Min(e.misfits[cell.DayFirst:])
	for _, order := range orders {
		if e.misfits[order] <= proofsPerTypo*fewest {
			all = append(all, order)
		}
	}
	return all
}

// areDays reports whether one set of values has the days, and another the two-digit years. 21.07.15 exists in both
// orders, but days run through a whole month while years change little.
func areDays(days, years uint64) bool {
	const mostDays, endOfMonth = 20, 28
	n := bits.OnesCount64(days)
	return n >= mostDays && days>>endOfMonth != 0 && 2*bits.OnesCount64(years) <= n
}

// NeedsOrder reports whether the meaning of some dates depends on the notation.
func (e *Evidence) NeedsOrder() bool { return e.numeric > 0 }

// ShortYears reports whether the dates are only three small numbers, as versions and some codes are.
func (e *Evidence) ShortYears() bool { return e.numeric == e.Count && !e.longYears }

// Allows reports whether the dates can have an order that was found elsewhere.
func (e *Evidence) Allows(order cell.DateNotation) bool {
	return slices.Contains(orders[:], order) && e.misfits[order] == 0
}

// Swapped reports whether a spreadsheet seems to have converted the dates in the wrong order. It then leaves as
// text exactly the dates that are invalid in that order.
func (e *Evidence) Swapped() bool {
	const beyondChance = 20
	leftAsText := max(e.misfits[cell.DayFirst], e.misfits[cell.MonthFirst]) == e.Count
	return leftAsText && e.unswappable == 0 && min(e.swappable, e.Count) >= beyondChance
}

// Notations returns the notations of several columns. A column that proves none gets the order of the others, if they agree.
func Notations(columns []*Evidence) []cell.DateNotation {
	all := make([]cell.DateNotation, len(columns))
	var proven []cell.DateNotation
	for i, e := range columns {
		if e.readsAlike() {
			continue
		}
		all[i] = e.Notation()
		if all[i] != cell.ISOOnly && e.NeedsOrder() && !slices.Contains(proven, all[i]) {
			proven = append(proven, all[i])
		}
	}

	for i, e := range columns {
		if len(proven) == 1 && e.NeedsOrder() && e.Allows(proven[0]) {
			all[i] = cmp.Or(all[i], proven[0])
		}
		if e.readsAlike() {
			all[i] = cmp.Or(all[i], e.Notation())
		}
	}
	return all
}
