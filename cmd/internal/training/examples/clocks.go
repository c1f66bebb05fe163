package examples

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file decides how a column of times of day or durations is read. 3:09 has hours on a clock, and minutes on a player.

// clockForms describes the different values of a column that have two or three numbers between colons.
type clockForms struct {
	short, long []int   // the first numbers of the values such as 3:09, and of those such as 1:02:03, in ascending order
	example     string  // a short value
	halves      bool    // whether a value has AM or PM
	share       float64 // of these values among all
}

func clockFormsOf(seen map[string]*tally) (f clockForms) {
	clocks, all := 0, 0
	for value, t := range seen {
		if !t.placeholder {
			all += t.n
		}
		if _, isDuration := cell.Minutes.Parse(value); !isDuration && !t.clock {
			continue
		}
		clocks += t.n

		digits, rest, _ := strings.Cut(value, ":")
		first, _ := strconv.Atoi(digits)
		f.halves = f.halves || strings.ContainsAny(rest, "Mm")
		if strings.Contains(rest, ":") {
			f.long = append(f.long, first)
		} else {
			f.short = append(f.short, first)
			f.example = max(f.example, value)
		}
	}

	slices.Sort(f.short)
	slices.Sort(f.long)
	f.share = float64(clocks) / float64(max(all, 1))
	return f
}

// notation returns the notation that fits the values, and whether they rule out the other one.
func (f *clockForms) notation() (n cell.Notation, certain bool) {
	if len(f.short) == 0 || len(f.long) == 0 || f.halves {
		return cell.Clock, true
	}

	// The first numbers of the short values are minutes if they reach beyond the hours of the long ones. But few long values
	// do not show the range of the times of day, whose hours are seldom as low as those of durations.
	const fewHours, hoursOfDay = 3, 24
	highest := func(sorted []int) int { return sorted[len(sorted)*9/10] }
	likeDurations := f.long[len(f.long)/2] <= fewHours
	limit := highest(f.long) + 1
	if !likeDurations {
		limit = max(2*limit, hoursOfDay)
	}
	if highest(f.short) > limit {
		return cell.Minutes, true
	}

	// A value such as 0:45:10 shows that the column never omits the hours.
	return cell.Clock, !likeDurations || f.long[0] == 0
}

// spellClocks gives a column the notation of its times of day or durations, if it has too many different ones for categories.
func (s *stats) spellClocks() {
	varied := len(s.seen) > fewValues || len(s.seen) >= fewCodes && 2*len(s.seen) > s.present
	if !varied || s.clocks == 0 {
		return
	}

	forms := clockFormsOf(s.seen)
	notation, certain := forms.notation()
	if s.mostly(s.clocks) || notation == cell.Minutes && forms.share >= usual {
		s.spelling = cell.Spelling{Notation: notation}
		if !certain {
			s.unclearClock = forms.example
		}
	}
}

// checkClocks returns an error if a column does not show whether its short values begin with hours or minutes.
func (s *schema) checkClocks() error {
	for i := range s.stats {
		c, example := &s.Columns[i], s.stats[i].unclearClock
		if example != "" && c.Use == AsNumber && c.spelling.Notation.HasColons() {
			return fmt.Errorf("the column %.40q does not show whether %.40q begins with hours or minutes. "+
				"Write all its values as h:mm:ss, or add --text %s", c.Name, example, shell.Quote(c.Name))
		}
	}
	return nil
}
