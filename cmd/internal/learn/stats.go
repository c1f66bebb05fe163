package learn

import (
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// stats are what the first rows of a table say about a column.
type stats struct {
	rows, present int
	placeholders  int // values such as "-", which are missing among numbers and times
	times         int
	words         bool // whether texts can have several words
	seen          map[string]int
	example       string
	id            bool // whether its name says that its values are ids

	spelling  cell.Spelling
	decided   bool   // whether the file or the user says which decimal mark it has
	ambiguous string // a number whose value depends on a decimal mark that had to be guessed
	numbers   span
	zeros     bool // whether the rows that omit it count as 0
	last      float64
	steps     int // how often a number is one more than that before
}

// dense is the share of the rows in a sparse format that must have a number for the others to get
// a 0. Without that, a model learns the absence as a feature of its own, which takes less time.
const dense = 0.25

// gather returns the stats of a table's columns. decimal is the decimal mark, or empty.
func gather(t *table, label int, decimal string) []stats {
	all := make([]stats, len(t.Names()))
	for i, name := range t.Names() {
		// pandas and R leave the name of their index empty.
		all[i].id = isID(name) || i == 0 && t.Named() && name == "column1"
	}
	for _, row := range t.ahead {
		for i := range row.Values {
			v := &row.Values[i]
			all[v.Column].add(v, int(v.Column) == label)
		}
	}
	spell(all, t.Separator(), decimal)
	for _, row := range t.ahead {
		for i := range row.Values {
			all[row.Values[i].Column].addNumber(&row.Values[i])
		}
	}
	for i := range all {
		s := &all[i]
		s.rows = len(t.ahead)
		s.zeros = t.Format().Sparse() && i > 0 && float64(s.numbers.n) >= dense*float64(s.rows)
		if s.zeros && s.present < s.rows {
			s.numbers.add(0)
			s.present++
		}
	}
	return all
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
// declares them as numbers, unless they are the label or ids: there may be very many such
// columns.
func (s *stats) add(v *dataset.Value, label bool) {
	if s.present++; s.present == 1 {
		s.example, s.last = text(v), math.NaN()
	}
	if v.Kind == dataset.Number && !label && !s.id {
		return
	}
	if _, ok := cell.ParseTime([]byte(v.Text)); ok {
		s.times++
	} else if cell.Placeholder(v.Text) {
		s.placeholders++
	}
	if s.seen == nil {
		s.seen = make(map[string]int)
	}
	s.words = s.words || strings.ContainsFunc(v.Text, separates)
	if key := text(v); len(s.seen) < maxSeen || s.seen[key] > 0 {
		s.seen[key]++
	}
}

// separates reports whether a text with a character can have several words: because
// it is a space, or of a script without spaces, such as Japanese.
func separates(r rune) bool { return r == ' ' || r >= 0x0e00 }

// addNumber counts a value if it is a number in the column's spelling. Codes and booleans are none.
func (s *stats) addNumber(v *dataset.Value) {
	x, ok := v.Number, v.Kind == dataset.Number
	if v.Kind == dataset.Unknown && !isCode(v.Text) && cell.HasDigit(v.Text) {
		x, ok = s.spelling.Number([]byte(v.Text))
	}
	if !ok {
		return
	}
	s.numbers.add(x)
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

// usual is the share of a column's values that must be numbers for the others to
// count as missing.
const usual = 0.95

// mostly reports whether n values are nearly all of the column, apart from placeholders.
func (s *stats) mostly(n int) bool {
	return n > 0 && float64(n) >= usual*float64(s.present-s.placeholders)
}

func (s *stats) isNumber() bool { return s.mostly(s.numbers.n) }

func (s *stats) isTime() bool { return s.mostly(s.times) }

// others returns how many values are neither numbers nor placeholders.
func (s *stats) others() int { return s.present - s.placeholders - s.numbers.n }
