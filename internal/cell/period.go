package cell

import (
	"fmt"
	"strings"
	"time"
)

// periodToISO returns the first day of a week, a month, a quarter or a year, such as "2020-01", "Q3 2019" or "2020".
func periodToISO(text string) (string, bool) {
	const longest = len("September, 2020")
	if len(text) > longest {
		return "", false
	}

	if day, ok := isoWeek(text); ok {
		return day.Format(time.DateOnly), true
	}

	s := dateScanner{text}
	year, month := s.period()
	valid := s.rest == "" && 1000 <= year && year < 3000 && 1 <= month && month <= 12
	if !valid {
		return "", false
	}
	return fmt.Sprintf("%d-%02d-01", year, month), true
}

// isoWeek returns the Monday of a week such as 2020-W05.
func isoWeek(text string) (time.Time, bool) {
	s := dateScanner{text}
	year := s.number()
	s.skip("- ")
	if year.Digits != len("2020") || s.take("W") == "" {
		return time.Time{}, false
	}
	week := s.number().Value

	// The first week is the one with January 4.
	fourth := time.Date(year.Value, time.January, 4, 0, 0, 0, 0, time.UTC)
	sinceMonday := (int(fourth.Weekday()) + 6) % 7
	day := fourth.AddDate(0, 0, 7*(week-1)-sinceMonday)
	gotYear, gotWeek := day.ISOWeek()
	return day, s.rest == "" && gotYear == year.Value && gotWeek == week
}

// IsPeriod reports whether a text is a week, a month or a quarter. Digits alone can be anything, so they do not count.
func IsPeriod(text string) bool {
	const shortest = len("2020-1")
	if len(text) < shortest || !HasDigit(text) || strings.Trim(text, "0123456789.") == "" {
		return false
	}
	_, ok := periodToISO(text)
	return ok
}

// period consumes a period, and returns its year and its first month. These are 0 if there is none.
func (s *dateScanner) period() (year, month int) {
	ahead := *s
	switch first := ahead.number(); first.Digits {
	case len("202001"):
		*s = ahead
		return first.Value / 100, first.Value % 100
	case len("2020"):
		*s = ahead
		s.take("年")
		if s.rest == "" {
			return first.Value, 1
		}
		s.skip("-/_ ")
		return first.Value, s.partOfYear()
	}

	named := ahead.rest == s.rest && ahead.name(monthNames) > 0
	month = s.partOfYear()
	s.skip("-/., '")
	last := s.number()
	if year, ok := last.asYear(); ok && (named || last.Digits == len("2020")) {
		return year, month
	}
	return 0, 0
}

// partOfYear consumes a month or a quarter, and returns its first month, or 0.
func (s *dateScanner) partOfYear() int {
	if month := s.name(monthNames); month > 0 {
		return month
	}
	if s.take("Q") != "" {
		return 3*s.number().Value - 2
	}

	s.take("M")
	month := s.number()
	s.take("月")
	if month.Digits > 2 {
		return 0
	}
	return month.Value
}
