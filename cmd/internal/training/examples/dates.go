package examples

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file decides the notations of columns of times. A converter sends their values in ISO 8601, and a new model
// declares the notations, so that its servers read the values of other clients alike.

// dateStats are what a table and the user say about the dates of a column that are not in ISO 8601.
type dateStats struct {
	dates.Evidence
	notation  cell.DateNotation // cell.ISOOnly if it is not known
	stated    bool              // whether the user has stated the notation
	chosen    bool              // whether the user has named the column as one of times
	compact   bool              // whether the dates are numbers such as 20240131
	likeCodes bool              // whether the values are more likely versions or other codes
	unproven  bool              // whether the values are dates, but the table does not show the order of day and month
	ifTimes   cell.DateNotation // the notation for a model that has learned the column as times, even if they are like codes
}

// hasDates reports whether a column has times, of which some need a notation.
func (s *stats) hasDates() bool { return s.otherDates > 0 && s.mostly(s.times+s.otherDates) }

// hasPeriods reports whether a column has weeks, months or quarters.
func (s *stats) hasPeriods() bool { return s.periods > 0 && s.mostly(s.times+s.periods) }

// likeYears reports whether a column's numbers are several years from 1900 to 2099.
func (s *stats) likeYears() bool {
	n := s.numbers
	return s.isNumber() && !n.fraction && 1900 <= n.low && n.low < n.high && n.high < 2100
}

// likeSerials reports whether a column's numbers are the days from 1950 to 2079 as Excel counts them.
func (s *stats) likeSerials() bool {
	return s.mostly(s.numbers.n+s.times) && s.numbers.low >= 18264 && s.numbers.high < 65746
}

// hasCompactDates reports whether a column's numbers are times from 1900 to 2099 in a notation, written without separators.
func (s *stats) hasCompactDates(t *table.Table, column int, notation cell.DateNotation) bool {
	// One end of the range may be a mark for unknown dates, such as 0 or 99999999.
	_, beginsWithDate := notation.NumberToISO(s.numbers.low)
	_, endsWithDate := notation.NumberToISO(s.numbers.high)
	if !beginsWithDate && !endsWithDate || t.Format().Sparse() {
		return false
	}

	all, fitting := 0, 0
	for _, v := range t.First.Column(column) {
		if cell.Placeholder(v.Text) {
			continue
		}

		all++
		if iso, ok := dates.ISO(v, notation); ok && "19" <= iso && iso < "21" {
			fitting++
		}
	}
	return float64(fitting) >= usual*float64(all)
}

// fewCodes is the number of different values below which values such as 1.14.10 may well be versions.
const fewCodes = 10

// findNotations sets the dateStats of a table's columns.
func findNotations(all []stats, t *table.Table, want Choices) {
	var inferred []*dateStats
	for i := range all {
		s, name := &all[i], t.Names()[i]
		s.dates.chosen = want.Dates.Named(name, i) != cell.ISOOnly || want.Time != "" && name == want.Time
		if s.hasDates() {
			s.dates.Evidence = dates.Examine(t, i)
		}

		s.dates.compact = s.hasCompactDates(t, i, cell.YearFirst)

		// Dates without separators look like numbers, so only the notation that begins with the year applies to them.
		coversDates := s.hasDates() && want.Dates.All != cell.ISOOnly
		coversCompact := s.dates.compact && want.Dates.All == cell.YearFirst
		covered := coversDates || coversCompact
		if want.Dates.All == cell.Excel {
			covered = s.likeSerials() && cell.NamesTime(name)
		}
		if covered || s.dates.chosen {
			s.dates.notation = want.Dates.For(name, i)
		}
		if want.Dates.Periods && s.hasPeriods() && want.Dates.Named(name, i) == cell.ISOOnly {
			s.dates.notation = cell.Period
		}
		s.dates.stated = s.dates.notation != cell.ISOOnly

		// The consumers of a topic have different first rows, but must read all rows alike.
		infers := !s.dates.stated && !want.Dates.None && !t.Endless
		tooFew := s.dates.ShortYears() && len(s.seen) < fewCodes && !s.dates.chosen
		switch {
		case infers && s.hasDates() && !tooFew:
			s.dates.likeCodes = !s.dates.chosen && s.dates.LikeCodes(name)
			inferred = append(inferred, &s.dates)
		case infers && want.declares():
			s.dates.notation = s.notationWithoutOrder(t, i)
		}
	}

	for i, notation := range notationsOf(inferred) {
		inferred[i].ifTimes = notation
	}

	// Columns that look like codes must not decide the order of day and month for other columns.
	inferred = slices.DeleteFunc(inferred, func(d *dateStats) bool { return d.likeCodes })
	for i, notation := range notationsOf(inferred) {
		inferred[i].notation = notation
		inferred[i].unproven = notation == cell.ISOOnly
	}
}

func notationsOf(columns []*dateStats) []cell.DateNotation {
	evidence := make([]*dates.Evidence, len(columns))
	for i, d := range columns {
		evidence[i] = &d.Evidence
	}
	return dates.Notations(evidence)
}

// reread returns how to read the dates if a model has learned the column with a notation. Another file may prove another order.
func (d *dateStats) reread(learned cell.DateNotation) cell.DateNotation {
	if !d.stated && d.NeedsOrder() && d.Allows(learned) {
		return learned
	}
	return cmp.Or(d.notation, d.ifTimes, learned)
}

// findTime returns the name of the column of --time, or "".
func (s *schema) findTime(t *table.Table, want Choices) (string, error) {
	if want.Time == "" || t.Endless { // the first rows of a topic may lack any column
		return want.Time, nil
	}

	i, err := s.find(t, want.Time)
	if err != nil {
		return "", fmt.Errorf("--time: %w", err)
	}
	s.time = i
	return t.Names()[i], nil
}

// useDates marks as times the columns that have a notation or that the user has chosen, if the model gets declarations.
func (s *schema) useDates() {
	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i]
		inArray := cell.Base(c.Name) < len(c.Name)
		if i == s.Label || c.forced || inArray || c.Why == alwaysTheSame {
			continue
		}

		if own.dates.notation != cell.ISOOnly || own.dates.chosen {
			c.Use, c.Why = AsTime, ""
			c.spelling.Dates = own.dates.notation
		}
	}
}

// adoptDates reads the columns for which a configuration declares a notation as times, whatever the model has learned.
func (k *Knowledge) adoptDates(s *schema, separator byte) {
	find := k.byKey()
	for i := range s.Columns {
		c := &s.Columns[i]
		own, _ := find(c.Name)
		noted := own.declaration.Dates != cell.ISOOnly || own.kind() == cell.Time && s.stats[i].dates.stated
		if noted && i != s.Label && !c.forced {
			c.adopt(own, &s.stats[i], separator)
			c.Why = ""
		}
	}
}

var errNoSerials = errors.New("--dates excel has found no column with serial numbers and a name like date or time. Name it, as in --dates shipped=excel")

var errNoPeriods = errors.New("--dates period has found no column with months or quarters. Name one with years or numbers, as in --dates year=period")

// checkDates returns an error if what the user has stated does not fit most values of a column, or fits no column, or if
// dates are ambiguous.
func (s *schema) checkDates(t *table.Table, want Choices) error {
	if t.Endless {
		return nil
	}
	if err := want.Dates.Check(t.Names()); err != nil {
		return err
	}
	if want.Dates.All == cell.Excel && !slices.ContainsFunc(s.stats, func(own stats) bool { return own.dates.notation == cell.Excel }) {
		return errNoSerials
	}
	if want.Dates.Periods && !slices.ContainsFunc(s.stats, func(own stats) bool { return own.dates.notation == cell.Period }) {
		return errNoPeriods
	}

	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i].dates
		if i == s.time && c.Use != AsTime && c.Why != alwaysTheSame {
			return fmt.Errorf("--time cannot apply to the column %.40q, which the model does not read as times. Remove it, or train a new model", c.Name)
		}
		if c.Use != AsTime || !own.stated && !own.chosen {
			continue
		}

		misfit, frequent := c.misfitTime(t, i)
		switch {
		case frequent && own.stated:
			return fmt.Errorf("--dates: %.40q in the column %.40q is no time in the notation %s", misfit, c.Name, own.notation)
		case frequent && dates.Is(misfit):
			return fmt.Errorf("--time: the column %.40q does not show what %.40q means. %s", c.Name, misfit, dates.Advice)
		case frequent:
			return fmt.Errorf("--time: %.40q in the column %.40q is no time. For serial numbers, add --dates excel; for years, --dates period", misfit, c.Name)
		}
	}
	return s.checkOrders(want.declares())
}

// checkOrders returns an error if the order of day and month is unknown or inconsistent, or the zone is unknown,
// in a column that is read as times. If declares is set, it also checks the columns that could be.
func (s *schema) checkOrders(declares bool) error {
	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i].dates
		if i == s.Label || c.forced || c.Why == alwaysTheSame || cell.Base(c.Name) < len(c.Name) {
			continue
		}

		isTime := c.Use == AsTime
		lacksOrder := own.NeedsOrder() && cmp.Or(own.notation, own.ifTimes) == cell.ISOOnly
		switch {
		case isTime && own.Swapped():
			return fmt.Errorf("the column %.40q has texts such as %.40q, and other dates only up to the 12th of a month, "+
				"so a spreadsheet has swapped their day and month. Import the dates again in their own order, or add --ignore %s",
				c.Name, own.Example, shell.Quote(c.Name))
		case declares && !isTime && cell.HasUnknownZone(s.stats[i].example):
			return fmt.Errorf("the zone of %.40q in the column %.40q is unknown or has several meanings. "+
				"Write offsets such as -06:00, or add --text %s", s.stats[i].example, c.Name, shell.Quote(c.Name))
		case isTime && lacksOrder && !own.Allows(c.spelling.Dates), !isTime && own.unproven && declares:
			return fmt.Errorf("the column %.40q does not show what %.40q means. %s. If these are no dates, add --text %s",
				c.Name, own.Example, dates.Advice, shell.Quote(c.Name))
		}
	}
	return nil
}

// misfitTime returns the first value of a column that is not a time, and whether there are too many such values for typos.
func (c *Column) misfitTime(t *table.Table, column int) (first string, frequent bool) {
	const firstUnixTime = 1e8 // in 1973; smaller numbers count something else
	all, fitting := 0.0, 0.0
	for _, v := range t.First.Column(column) {
		_, isTime := dates.ISO(v, c.spelling.Dates)
		x, _ := cell.Point.Parse(Text(v))

		all++
		if isTime || x >= firstUnixTime || cell.Placeholder(v.Text) {
			fitting++
		} else {
			first = cmp.Or(first, Text(v))
		}
	}
	return first, fitting < usual*all
}
