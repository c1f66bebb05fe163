package examples

import (
	"cmp"
	"fmt"
	"regexp"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// likeDate matches the beginning of a date, also of one that no notation covers.
var likeDate = regexp.MustCompile(`^(\d\d?[-./]\d\d?[-./]\d\d(\d\d)?|\d{4}[./]\d\d?[./]\d\d?|(\d\d?[-. ]+\pL{3,9}|\pL{3,9}\.? \d\d?)[-., ]+\d{4})($|[ ,T])|^\p{Han}*\d+年\d+月`)

// dateWarnings returns warnings about the dates that a model does not get as times, or not as its servers would read them.
func (s *schema) dateWarnings(k *Knowledge, want Choices) (all []string) {
	find := k.byKey()
	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i]
		known, _ := find(c.Name)

		var warning string
		switch {
		case i == s.Label || c.forced && !own.dates.chosen:
		case c.Use == AsTime:
			warning = doubtfulTimes(c, own, known)
		default:
			warning = unreadDates(c, own, want)
		}
		if warning != "" && len(all) < display.MaxWarnings {
			all = append(all, warning)
		}
	}
	return all
}

// doubtfulTimes returns a warning about a column that is read as times, or "".
func doubtfulTimes(c *Column, s *stats, known modelColumn) string {
	used, declared := c.spelling.Dates, known.declaration.Dates
	needsNotation := declared == cell.ISOOnly || s.dates.NeedsOrder() || s.numbers.n > 0
	if known.kind() == cell.Time && used != declared && needsNotation {
		return fmt.Sprintf("the column %.40q is read in the notation %s, which the model does not declare. Send its servers such times in ISO 8601", c.Name, used)
	}
	return ""
}

// unreadDates returns a warning if a column that is not read as times seems to contain dates, or "".
func unreadDates(c *Column, s *stats, want Choices) string {
	taken := func(advice string) string {
		return fmt.Sprintf("dates such as %q in the column %q are taken for texts. %s, or confirm it with --text",
			display.Cut(cmp.Or(s.dates.Example, s.example), 40), display.Cut(c.Name, 40), advice)
	}

	switch {
	case c.Why == alwaysTheSame:
	case s.dates.chosen || s.dates.stated:
		return fmt.Sprintf("--dates has no effect on the column %.40q, which the model does not declare as times", c.Name)
	case s.hasDates() && !want.Undeclared && want.Dates.None:
		return taken("State their order with --dates dmy, mdy or ymd")
	case s.dates.likeCodes && !want.Undeclared:
		return taken("They may be codes, such as versions. If they are dates, add --dates dmy, mdy or ymd")
	case s.hasDates() && !want.Undeclared && s.dates.notation == cell.ISOOnly:
		return taken("The file does not prove the order of day, month and year. State it with --dates dmy, mdy or ymd")
	case s.hasDates() && want.kinds:
		notation := cmp.Or(s.dates.notation, s.dates.Notation(), cell.DayFirst)
		return taken(fmt.Sprintf(`Declare their order in the configuration, as in {"kind": "time", "notation": %q}`, notation))
	case s.hasDates() || s.hasPeriods() || likeDate.MatchString(s.example):
		return taken("Write them as 2024-05-31 for the model to learn from their times")
	}
	return ""
}
