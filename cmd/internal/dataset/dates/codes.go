package dates

import (
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Versions, part numbers and scores can consist of three numbers that are also a date. This file distinguishes them from dates.

// maxKept limits the different values that are kept of a column. A century has fewer days.
const maxKept = 40000

// codeEvidence is what the values of a column show about whether they are dates at all.
type codeEvidence struct {
	explicit bool // whether a date has more than three numbers, such as a time of day or the name of a month
	slashes  bool
	unpadded bool // whether a field has one digit
	zeros    bool // whether a field has a leading zero

	triples map[[3]cell.DateField]bool // the different dates that are not in ISO 8601
	isoDays map[time.Time]bool
}

// addDate examines a date that is not in ISO 8601.
func (c *codeEvidence) addDate(text string, date *cell.WrittenDate) {
	c.explicit = c.explicit || strings.Trim(text, "0123456789./-") != ""
	if c.explicit || len(c.triples) == maxKept || c.triples[date.Fields] {
		return
	}

	if c.triples == nil {
		c.triples = map[[3]cell.DateField]bool{}
	}
	c.triples[date.Fields] = true

	c.slashes = c.slashes || strings.Contains(text, "/")
	for _, field := range date.Fields {
		c.unpadded = c.unpadded || field.Digits == 1
		c.zeros = c.zeros || field.Digits == 2 && field.Value < 10
	}
}

// addISO examines a time in ISO 8601. Such a value does not prove a date: among codes like 2024-1-4, some look
// like ISO dates, such as 2024-10-14.
func (c *codeEvidence) addISO(t time.Time) {
	if c.explicit || len(c.isoDays) == maxKept {
		return
	}
	if c.isoDays == nil {
		c.isoDays = map[time.Time]bool{}
	}
	c.isoDays[time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)] = true
}

var (
	wordStart = regexp.MustCompile(`([a-z])([A-Z])`)
	dateName  = regexp.MustCompile(`(^|[^a-z])(dates?|day|dt|fecha|week|month|time|datetime|timestamp|born|dob)($|[^a-z])|(^|[^a-z])(at|on)$|datum|birth|[日날]`)
	codeName  = regexp.MustCompile(`version|(^|[^a-z])(ver|release|revision|rev|build|kernel|firmware|fw|part|lot|batch|sku|serial|account|code|id|no|number|ip|score)s?($|[^a-z])`)
)

// wordsOf returns the last part of a column's name in lower case, with camel case divided into words.
func wordsOf(name string) string {
	return strings.ToLower(wordStart.ReplaceAllString(name[strings.LastIndexByte(name, '/')+1:], "$1 $2"))
}

// NamesCodes reports whether a column's name is that of codes, such as versions, and not of dates.
func NamesCodes(name string) bool {
	words := wordsOf(name)
	return codeName.MatchString(words) && !dateName.MatchString(words)
}

// LikeCodes reports whether the values of the named column are more likely codes than dates, in every order that they allow.
func (e *Evidence) LikeCodes(name string) bool {
	words := wordsOf(name)
	if e.codes.explicit || e.Count == 0 || dateName.MatchString(words) {
		return false
	}

	possible := e.possible()
	if e.numeric == 0 {
		possible = []cell.DateNotation{e.shown}
	}
	return !slices.ContainsFunc(possible, func(order cell.DateNotation) bool {
		return !e.likeCodesIn(order, codeName.MatchString(words))
	})
}

// likeCodesIn is LikeCodes for one order. Codes need two of three signs: an unusual notation, values that count, and their name.
func (e *Evidence) likeCodesIn(order cell.DateNotation, namedAsCodes bool) bool {
	days := e.codes.days(order)
	if !days.haveUsualYears() {
		return true
	}

	padded := e.codes.zeros && !e.codes.unpadded
	longYears := !e.ShortYears()
	paddedInFull := longYears && padded // as in 2024.01.04, whereas versions have no leading zeros
	usualNotation := e.codes.slashes || e.longYears || paddedInFull
	counting := days.countUp(longYears, e.codes.unpadded && !e.codes.zeros)
	suspectName := namedAsCodes && (counting || !days.followCalendar())

	if usualNotation {
		return counting && suspectName
	}
	return counting || suspectName
}

// days returns the column's values as dates, read in the given order of day, month and year.
func (c *codeEvidence) days(order cell.DateNotation) calendar {
	all := map[time.Time]bool{}
	maps.Copy(all, c.isoDays)
	for fields := range c.triples {
		date := cell.WrittenDate{Fields: fields}
		if fields[0].Digits == 4 {
			date.Order = cell.YearFirst
		}
		if day, ok := date.Day(order); ok {
			all[day] = true
		}
	}
	return slices.SortedFunc(maps.Keys(all), time.Time.Compare)
}

var fullYear = regexp.MustCompile(`\d{4}`)

// ArePeriods reports whether the different values of a column are weeks, months or quarters beyond doubt. The number 1234-5
// has no usual year, and Jan-12 can be a day.
func ArePeriods(values iter.Seq[string]) bool {
	var all, short calendar
	for value := range values {
		iso, _ := cell.Period.ToISO(value)
		day, ok := cell.ParseTime([]byte(iso))
		if !ok {
			continue
		}
		all = append(all, day)
		if !fullYear.MatchString(value) {
			short = append(short, day)
		}
	}

	years := all.values(time.Time.Year)
	usualYears := len(years) > 0 && years[0] >= 1700 && years[len(years)-1] <= 2100
	return usualYears && (len(short) == 0 || short.haveYearsForDays())
}
