package examples

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// isWithheld reports whether a column's use keeps its values out of the data.
func (c *Column) isWithheld() bool { return c.Use == leftOut || c.Use == asID }

// used reports whether there is a column besides the label that is not left out.
func (s *schema) used() bool {
	for i, c := range s.Columns {
		if !c.isWithheld() && i != s.Label && i != s.weight {
			return true
		}
	}
	return false
}

// isCounter reports whether a column is left out only because it grows by one in each row, as years
// and days also do. Its name does not say that it is an id.
func (s *schema) isCounter(i int) bool {
	return i != s.Label && s.Columns[i].Why == rowNumber && !s.stats[i].id
}

// keepSome uses counters and all-different texts as inputs if there is no other column. Counters need a model that
// records the kinds of columns, because predict would otherwise leave them out again.
func (s *schema) keepSome(kinds bool) {
	if s.used() {
		return
	}
	for i := range s.Columns {
		switch c := &s.Columns[i]; {
		case kinds && s.isCounter(i):
			c.Use, c.Why = AsNumber, ""
		case c.Why == allDifferent && i != s.Label:
			c.Use, c.Why = asText, ""
		}
	}
}

// noInput returns the error for a table without a usable column. It says why each is left out.
func (s *schema) noInput() error {
	const most = 10 // the most reasons that are listed
	text := "there is no column to learn from"
	if s.Label != noLabel {
		text = fmt.Sprintf("there is no column to predict %q from", s.Columns[s.Label].Name)
	}
	var reasons []string
	for i := range s.Columns {
		if i != s.Label {
			reasons = append(reasons, s.Columns[i].whyUnused())
		}
	}
	if len(reasons) == 0 {
		return errors.New(text + ": the table has no other column")
	}
	if more := len(reasons) - most; more > 0 {
		reasons = append(reasons[:most], fmt.Sprintf("and %d more", more))
	}
	return errors.New(text + ": " + strings.Join(reasons, ", "))
}

// whyUnused says why a column is not an input, and which option makes it one.
func (c *Column) whyUnused() string {
	name := display.Cut(c.Name, 40)
	switch {
	case c.Use == asWeight:
		return fmt.Sprintf("%q is the weight", name)
	case c.Use == asID:
		return fmt.Sprintf("%q is the id", name)
	case c.forced:
		return fmt.Sprintf("%q is ignored", name)
	case c.Why == rowNumber || c.Why == identifier:
		return fmt.Sprintf("%q looks like %ss (--number %s uses it)", name, c.Why, shell.Quote(display.Cut(c.Name, longestName)))
	default:
		return fmt.Sprintf("%q is %s", name, c.Why)
	}
}

// missedCounters returns warnings about the counters that are left out, if the label depends on them.
// Only the user knows whether they are inputs, or the table was sorted by its label and then numbered.
func (c *Converter) missedCounters() (all []string) {
	if c.Label == noLabel {
		return nil
	}
	for i := range c.stats {
		if name := c.Columns[i].Name; c.isCounter(i) && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the column %q is left out as a row number, but %s depends on it. If it is an input, such as a day or a year, add --number %s",
				display.Cut(name, 40), display.Cut(c.Columns[c.Label].Name, 40), shell.Quote(display.Cut(name, longestName))))
		}
	}
	if len(all) == 0 || !c.labelFollowsOrder() {
		return nil
	}
	return all
}

// labelFollowsOrder reports whether the labels of nearby rows differ much less than those of random ones.
func (c *Converter) labelFollowsOrder() bool {
	const most = 500 // the most rows that are examined
	var truths []Truth
	for _, row := range c.First.Sample(min(most, len(c.First))) {
		for i := range row.Values {
			if int(row.Values[i].Column) != c.Label {
				continue
			}
			if label, value, ok := c.answer(&row.Values[i]); ok {
				truths = append(truths, Truth{Label: label, Value: value})
			}
		}
	}
	var rows []sighting
	for _, rank := range ranks(truths) {
		rows = append(rows, sighting{label: rank})
	}
	classes := c.Type == "classifier"
	inOrder := unevenness(rows, classes)
	rand.New(rand.NewPCG(5, 6)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	chance := unevenness(rows, classes)
	return chance >= many && inOrder < chance/2
}
