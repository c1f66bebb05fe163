package examples

import (
	"maps"
	"regexp"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// This file recognizes the times that look like numbers or codes, by their values and the names of their columns.

var (
	// dateName is stricter than cell.NamesTime, because durations are often as large as serial numbers.
	dateName  = regexp.MustCompile(`(?i)(^|[^a-z])(date|fecha)|(?-i:Date)|datum|日付|日時`)
	monthName = regexp.MustCompile(`(?i)month|period|yyyymm|^ym$|年月`)
	eventName = regexp.MustCompile(`(?i)(^|[^a-z])(start|begin|end|finish|since|until|expire|sent|received|posted|published|seen)(s|e?d)?$`)
	sumName   = regexp.MustCompile(`(?i)(^|[^a-z])to.?date|(?-i:ToDate)`) // as in "sales to date"
	// quantityName matches the names of amounts, which can be as large as times by chance.
	quantityName = regexp.MustCompile(`(?i)amount|balance|byte|cap\b|cost|count|gdp|income|mem|phone|pop|price|revenue|sales|size|total|value|volume`)
)

// notationWithoutOrder returns the notation of a column with periods, or with numbers that are dates. For other
// columns, it is cell.ISOOnly.
func (s *stats) notationWithoutOrder(t *table.Table, column int) cell.DateNotation {
	const firstMonth = 190001
	name := t.Names()[column]
	namedAsTimes := s.dates.chosen || cell.NamesTime(name) || dateName.MatchString(name)
	mayHaveTimes := namedAsTimes || !s.id && !dates.NamesCodes(name)

	switch {
	case s.hasPeriods() && mayHaveTimes && dates.ArePeriods(maps.Keys(s.seen)):
		return cell.Period
	case s.dates.compact && mayHaveTimes:
		return cell.YearFirst
	case s.numbers.low >= firstMonth && (namedAsTimes || monthName.MatchString(name)) && s.hasCompactDates(t, column, cell.Period):
		return cell.Period
	case s.likeSerials() && dateName.MatchString(name) && !sumName.MatchString(name):
		return cell.Excel
	}
	return cell.ISOOnly
}

// hasUnixTimes reports whether a column counts the time since 1970. Unless the name says so, this is only assumed
// for a model with a label: an anomaly detector would no longer check a quantity that it took for the time.
func (s *schema) hasUnixTimes(column int) bool {
	const widest = 1.25 // the ratio of the last time to the first, after about ten years
	c, own := &s.Columns[column], &s.stats[column]
	switch {
	case !own.isUnixTime():
		return false
	case cell.NamesTime(c.Name) || eventName.MatchString(c.Name):
		return true
	}

	namedOtherwise := own.id || dates.NamesCodes(c.Name) || quantityName.MatchString(c.Name)
	manyAndClose := own.present >= many && own.numbers.high < widest*own.numbers.low
	return s.Label != noLabel && c.Use == AsNumber && manyAndClose && !namedOtherwise
}
