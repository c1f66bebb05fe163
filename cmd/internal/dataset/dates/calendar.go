package dates

import (
	"math"
	"slices"
	"time"
)

// calendar has the different days of a column in ascending order. Its methods compare them with the patterns of real dates.
type calendar []time.Time

// values returns the different values that one part of the dates takes, such as the month, in ascending order.
func (c calendar) values(part func(time.Time) int) []int {
	all := make([]int, len(c))
	for i, day := range c {
		all[i] = part(day)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func monthOfYear(day time.Time) int { return int(day.Month()) }
func monthOfEra(day time.Time) int  { return 12*day.Year() + int(day.Month()) }

// haveUsualYears reports whether at least half of the years are plausible for real data, also in the Buddhist era.
func (c calendar) haveUsualYears() bool {
	usual := 0
	for _, day := range c {
		year := day.Year()
		gregorian := 1500 <= year && year <= 2100
		buddhist := 2450 <= year && year <= 2650 // 543 years ahead
		meansNever := year == 1 || year == 9999
		if gregorian || buddhist || meansNever {
			usual++
		}
	}
	return 2*usual >= len(c)
}

// countUp reports whether one part of the dates behaves like a counter, which ignores the lengths of months and years.
func (c calendar) countUp(longYears, neverPadded bool) bool {
	// Made-up and seasonal dates stop somewhat short of the ends of months and years.
	const lateDay, lateMonth, fullMonth = 25, 10, 20
	if len(c) < 2 {
		return false
	}
	days := c.values(time.Time.Day)
	months := c.values(monthOfYear)
	years := c.values(time.Time.Year)

	regular := c.areRegular()
	if regular && len(months) > 1 {
		return false
	}

	// 5.15.10 to 5.15.99 would be the same day of 90 years, of which many have not begun.
	const farFuture = 2040
	fewDays := 2*len(days)*len(months) <= len(years)
	if fewDays && !longYears {
		return neverPadded || years[len(years)-1] >= farFuture
	}
	if regular {
		return false
	}

	// Two-digit years in the 30s are too late for events, and too early for births.
	const decades = 50
	inThirties := slices.ContainsFunc(years, func(year int) bool { return year/10 == 203 })
	if inThirties && years[len(years)-1]-years[0] >= decades && !longYears {
		return true
	}

	periods := len(c.values(monthOfEra))
	fullMonths := len(c) >= fullMonth*periods && days[len(days)-1] >= lateDay
	seasonal := fullMonths && (longYears || !neverPadded)

	const rarely = 0.05
	chance := 1.0
	if len(years) > 1 && !seasonal {
		chance *= chanceToStayLow(months, lateMonth, periods)
	}
	if len(days) > 1 {
		chance *= chanceToStayLow(days, lateDay, len(c))
	}
	return chance < rarely
}

// chanceToStayLow returns the probability that n random numbers up to a limit are as low as some ascending values.
func chanceToStayLow(values []int, limit, n int) float64 {
	share := float64(values[len(values)-1]) / float64(limit)
	return math.Pow(min(share, 1), float64(n))
}

// areRegular reports whether the days are a series, such as working days, weeks or months, of which some may be missing.
func (c calendar) areRegular() bool {
	if len(c) < 2 {
		return false
	}

	gaps := make([]int, len(c)-1)
	for i := range gaps {
		gaps[i] = daysBetween(c[i], c[i+1])
	}
	slices.Sort(gaps)
	step := gaps[(len(gaps)-1)/2]

	const week = 7
	tolerance := min(step/4, week)
	steady := 0
	for _, gap := range gaps {
		if step-tolerance <= gap && gap <= step+tolerance {
			steady++
		}
	}
	repeats := steady > 1 || step == 1
	coversPeriod := 2*step*len(gaps) >= daysBetween(c[0], c[len(c)-1])
	return repeats && 3*steady >= 2*len(gaps) && coversPeriod
}

func daysBetween(first, last time.Time) int {
	return int((last.Unix() - first.Unix()) / (24 * 60 * 60))
}

// followCalendar reports whether the days run through whole months, or are a series that continues in another month.
func (c calendar) followCalendar() bool {
	const mostDays, endOfMonth, longSeries = 20, 28, 13
	days := c.values(time.Time.Day)
	fillMonths := len(days) >= mostDays && days[len(days)-1] >= endOfMonth
	if fillMonths {
		return true
	}

	// The first days of a few months look like the first patch numbers of a few versions.
	unlikePatches := len(c) >= longSeries || days[len(days)-1] > 12
	crossesMonths := len(c.values(monthOfEra)) > 1
	return c.areRegular() && crossesMonths && unlikePatches
}

// haveYearsForDays reports whether the numbers in months such as Jan-12 are years. Days would begin at 1, or be scattered.
func (c calendar) haveYearsForDays() bool {
	const longestMonth, quarters = 31, 4
	numbers := c.values(func(day time.Time) int { return day.Year() % 100 })
	low, high := numbers[0], numbers[len(numbers)-1]
	if low == 0 || high > longestMonth {
		return true
	}

	months := len(c.values(monthOfYear))
	fillYears := 2*len(c) >= months*(high-low+1)
	return low > 1 && months >= quarters && fillYears
}
