package learn

import (
	"fmt"
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// What a column is used as.
const (
	asLabel  = "label"
	asNumber = "number"
	asText   = "text"
	asTime   = "time"
	leftOut  = "left out"
)

// Why a column can be left out.
const (
	allDifferent  = "all different" // texts of one word
	alwaysTheSame = "always the same"
)

// column is a column and how its values are read.
type column struct {
	Name    string `json:"name"`
	Use     string `json:"use"`
	Why     string `json:"why,omitempty"` // it is left out
	Values  string `json:"values"`        // their range or number
	Example string `json:"example"`
	Other   int    `json:"not_numbers,omitempty"` // values in a column of numbers that are none

	notation cell.Notation
	forced   bool // whether the user has chosen the use
}

// stats are what the rows say about a column.
type stats struct {
	present int
	spans   [3]span // of the numbers, by notation; those without a comma count only there
	times   int
	last    float64
	steps   int  // how often a number is one more than that before
	words   bool // whether texts can have several words
	seen    map[string]int
	example string
}

// span is the range of some numbers.
type span struct {
	n         int
	low, high float64
	fraction  bool // whether one is not an integer
}

func (s *span) add(x float64) {
	if s.n++; s.n == 1 {
		s.low, s.high = x, x
	}
	s.low, s.high = min(s.low, x), max(s.high, x)
	s.fraction = s.fraction || x != math.Trunc(x)
}

func (s span) String() string { return format(round(s.low)) + " to " + format(round(s.high)) }

// maxSeen is how many different values of a column are counted.
const maxSeen = 10000

// add counts a value of a column. Different values are not counted if the file
// declares them as numbers, unless they are the label: there may be very many such
// columns.
func (s *stats) add(v *dataset.Value, label bool) {
	if s.present++; s.present == 1 {
		s.example, s.last = text(v), math.NaN()
	}
	switch v.Kind {
	case dataset.Number:
		s.number(v.Number)
	case dataset.Unknown:
		if x, ok := parse(cell.Point, v.Text); ok {
			s.number(x)
			break
		}
		for _, n := range []cell.Notation{cell.Comma, cell.Grouped} {
			if x, ok := parse(n, v.Text); ok {
				s.spans[n].add(x)
			}
		}
	}
	if _, ok := cell.ParseTime([]byte(v.Text)); ok {
		s.times++
	}
	if v.Kind != dataset.Number || label {
		if s.seen == nil {
			s.seen = make(map[string]int)
		}
		s.words = s.words || strings.ContainsFunc(v.Text, separates)
		key := text(v)
		if n := s.seen[key]; n > 0 || len(s.seen) < maxSeen {
			s.seen[key] = n + 1
		}
	}
}

// separates reports whether a text with a character can have several words: because
// it is a space, or of a script without spaces, such as Japanese.
func separates(r rune) bool { return r == ' ' || r >= 0x0e00 }

// number counts a number that is written with a point or without.
func (s *stats) number(x float64) {
	s.spans[cell.Point].add(x)
	if x == s.last+1 {
		s.steps++
	}
	s.last = x
}

// text returns a value as a text.
func text(v *dataset.Value) string {
	if v.Kind == dataset.Number {
		return format(v.Number)
	}
	return v.Text
}

// numbers returns how the numbers are written, and their range. If a comma can be
// both, separated says that it is not a decimal comma, because it separates columns.
func (s *stats) numbers(separated bool) (cell.Notation, span) {
	n := cell.Comma
	if commas, groups := s.spans[cell.Comma].n, s.spans[cell.Grouped].n; commas == 0 && groups == 0 {
		return cell.Point, s.spans[cell.Point]
	} else if groups > commas || groups == commas && separated {
		n = cell.Grouped
	}
	all, plain := s.spans[n], s.spans[cell.Point]
	if plain.n > 0 {
		all.low, all.high, all.fraction = min(all.low, plain.low), max(all.high, plain.high), all.fraction || plain.fraction
		all.n += plain.n
	}
	return n, all
}

// usual is the share of a column's values that must be numbers for the others to
// count as missing.
const usual = 0.95

// isNumber reports whether a column has numbers.
func (s *stats) isNumber(separated bool) bool {
	_, all := s.numbers(separated)
	return all.n > 0 && float64(all.n) >= usual*float64(s.present)
}

// isTime reports whether a column has times.
func (s *stats) isTime() bool { return s.times > 0 && float64(s.times) >= usual*float64(s.present) }

// many is the number of values from which on it is no chance that all are different.
const many = 20

// newColumn decides how to use a column, of which rows may have a value. The use is
// empty unless the user has chosen it.
func newColumn(name, use string, s *stats, rows int, separated bool) column {
	c := column{Name: name, Use: use, Example: s.example, forced: use != ""}
	var numbers span
	c.notation, numbers = s.numbers(separated)
	if c.Use == "" {
		if c.Use = asText; s.isNumber(separated) {
			c.Use = asNumber
		}
		if c.Why = s.useless(name, c.Use, numbers, rows); c.Why != "" {
			c.Use = leftOut
		}
	}
	switch {
	case s.present == 0:
	case c.Use == asNumber || c.Use == leftOut && s.isNumber(separated):
		c.Values = numbers.String()
		c.Other = s.present - numbers.n
	default:
		c.Values = s.different()
	}
	return c
}

// different says how many different values there are.
func (s *stats) different() string {
	if len(s.seen) == maxSeen {
		return "at least " + count(maxSeen) + " different"
	}
	return count(len(s.seen)) + " different"
}

// useless returns why a column cannot help to predict anything, or "".
func (s *stats) useless(name, use string, numbers span, rows int) string {
	number := use == asNumber
	unique := s.present >= many && len(s.seen) == min(s.present, maxSeen)
	switch {
	case s.present == 0:
		return "empty"
	case s.present == rows && rows > 1 && (number && numbers.low == numbers.high || !number && len(s.seen) == 1):
		return alwaysTheSame
	case number && !numbers.fraction && s.present >= many && s.steps == s.present-1:
		return "row number"
	case number && !numbers.fraction && unique && isID(name):
		return "id"
	case !number && unique && !s.words:
		return allDifferent
	default:
		return ""
	}
}

// isID reports whether a column's name says that its values are ids.
func isID(name string) bool {
	name = strings.ToLower(name)
	return name == "id" || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, " id") || name == "uuid"
}

// maxLabels is how many different integers are labels rather than numbers.
const maxLabels = 10

// chooseType decides what to train for a label, and says why, and what to do if that
// is wrong.
func chooseType(s *stats, separated bool) (typ, why, other string) {
	_, numbers := s.numbers(separated)
	switch {
	case !s.isNumber(separated):
		return "classifier", "is text", ""
	case !numbers.fraction && numbers.n == s.present && len(s.seen) <= maxLabels:
		if len(s.seen) > 2 {
			other = " To estimate the number instead, add --type regression."
		}
		return "classifier", fmt.Sprintf("has only %d different numbers", len(s.seen)), other
	default:
		return "regression", "is a number", ""
	}
}

// sorted reports whether the labels of successive rows are so rarely different that
// the rows must be sorted by them: in less than a tenth of the cases that there
// would be in random order.
func sorted(labels []string) bool {
	counts, changes := make(map[string]float64), 0.0
	for i, label := range labels {
		counts[label]++
		if i > 0 && label != labels[i-1] {
			changes++
		}
	}
	n, same := float64(len(labels)), 0.0
	for _, count := range counts {
		same += (count / n) * (count / n)
	}
	return len(labels) >= many && len(counts) > 1 && changes < 0.1*(n-1)*(1-same)
}

// ordered reports whether nearly all numbers are in rising order, or in falling
// order.
func ordered(values []float64) bool {
	rising, falling := 0, 0
	for i := 1; i < len(values); i++ {
		if values[i] > values[i-1] {
			rising++
		} else if values[i] < values[i-1] {
			falling++
		}
	}
	return len(values) >= many && max(rising, falling) > 0 && min(rising, falling) <= (rising+falling)/100
}
