package dates

import (
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// A series of months, such as 1/1/2000, 2/1/2000 and so on, never has a day that proves its order. But after more than a year,
// the other order gives a few days of each January, with long gaps between them.

// keepUndecided keeps a date whose order is not shown, unless some date has ruled out the day first or the month first.
func (e *Evidence) keepUndecided(date *cell.WrittenDate) {
	if e.misfits[cell.DayFirst]+e.misfits[cell.MonthFirst] > 0 {
		e.undecided = nil
		return
	}
	if e.undecided == nil {
		e.undecided = map[[3]cell.DateField]bool{}
	}
	if len(e.undecided) < maxKept {
		e.undecided[date.Fields] = true
	}
}

// orderOfMonths returns the order in which the dates are evenly spaced months, quarters or years. It returns cell.ISOOnly if there
// is none, or if another possible order gives other dates that are evenly spaced, too.
func (e *Evidence) orderOfMonths(possible []cell.DateNotation) cell.DateNotation {
	found, series := cell.ISOOnly, calendar(nil)
	for _, order := range possible {
		days := e.undecidedDays(order)
		if !days.areRegular() {
			continue
		}
		if found != cell.ISOOnly && !slices.Equal(days, series) {
			return cell.ISOOnly
		}
		found, series = order, days
	}

	if len(series.values(time.Time.Day)) != 1 {
		return cell.ISOOnly
	}
	return found
}

// undecidedDays returns the kept dates in an order.
func (e *Evidence) undecidedDays(order cell.DateNotation) calendar {
	all := map[time.Time]bool{}
	for fields := range e.undecided {
		date := cell.WrittenDate{Fields: fields}
		if day, ok := date.Day(order); ok {
			all[day] = true
		}
	}
	return slices.SortedFunc(maps.Keys(all), time.Time.Compare)
}

// readsAlike reports whether each date is the same with its day and month swapped, as 1/1/2000 is. Such a column says nothing
// about the order of others.
func (e *Evidence) readsAlike() bool {
	for fields := range e.undecided {
		if fields[0].Value != fields[1].Value {
			return false
		}
	}
	return len(e.undecided) > 0
}
