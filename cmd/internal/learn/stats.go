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
	marks         int // values such as "unknown" among many different numbers
	times         int
	words         bool // whether texts can have several words
	seen          map[string]*tally
	example       string
	id            bool // whether its name says that its values are ids

	spelling  cell.Spelling
	decided   bool   // whether the file or the user says which decimal mark it has
	ambiguous string // a number whose value depends on a decimal mark that had to be guessed
	either    string // a number that is valid with either decimal mark
	numbers   span
	rare      bool // whether it is from a sparse format, and gets no zeros
	last      float64
	steps     int // how often a number is one more than that before
}

// tally is what is known about one of the different values of a column.
type tally struct {
	n                 int // how often it occurs
	time, placeholder bool
}

// gather returns the stats of a table's columns.
func gather(t *table, label int, want choices) []stats {
	all := make([]stats, len(t.Names()))
	for i, name := range t.Names() {
		// pandas and R leave the name of their index empty.
		all[i].id = isID(name) || i == 0 && t.Named() && name == "column1"
	}
	for _, row := range t.ahead.all {
		for i := range row.Values {
			v := &row.Values[i]
			all[v.Column].add(v, int(v.Column) == label)
		}
	}
	spell(all, t.Separator(), want.decimal)
	parsed := make([]bool, len(all))
	for i := range all {
		parsed[i] = all[i].mayHaveNumbers()
	}
	for _, row := range t.ahead.all {
		for i := range row.Values {
			if v := &row.Values[i]; parsed[v.Column] || v.Kind == dataset.Number {
				all[v.Column].addNumber(v)
			}
		}
	}
	for i := range all {
		if all[i].rows = len(t.ahead); i != label {
			all[i].countMarks()
		}
	}
	if t.Format().Sparse() {
		addZeros(all, want.undeclared && len(all) <= manyColumns)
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
	key := text(v)
	t := s.seen[key]
	if t == nil {
		first := s.examine(key, v.Text)
		t = &first
	}
	if t.n++; t.time {
		s.times++
	} else if t.placeholder {
		s.placeholders++
	}
}

// examine returns the tally of a value that has not been seen, and keeps it if there is room, already counted.
func (s *stats) examine(key, text string) tally {
	s.words = s.words || strings.ContainsFunc(text, separates)
	_, time := cell.ParseTime([]byte(text))
	placeholder := cell.Placeholder(text)
	if s.seen == nil {
		s.seen = make(map[string]*tally)
	}
	if len(s.seen) < maxSeen {
		// Copies are close together in memory, which makes lookups much faster.
		s.seen[strings.Clone(key)] = &tally{1, time, placeholder}
	}
	return tally{0, time, placeholder}
}

// mayHaveNumbers reports whether a value that the file does not declare as a number may be one.
func (s *stats) mayHaveNumbers() bool {
	for value := range s.seen {
		if _, ok := s.number(value); ok {
			return true
		}
	}
	return len(s.seen) == maxSeen
}

// number returns the number that a text is in the column's spelling. Codes and booleans are none.
func (s *stats) number(text string) (float64, bool) {
	if isCode(text) || !cell.HasDigit(text) {
		return 0, false
	}
	return s.spelling.Number([]byte(text))
}

// separates reports whether a text with a character can have several words: because
// it is a space, or of a script without spaces, such as Japanese.
func separates(r rune) bool { return r == ' ' || r >= 0x0e00 }

// addNumber counts a value if it is a number.
func (s *stats) addNumber(v *dataset.Value) {
	x, ok := v.Number, v.Kind == dataset.Number
	if v.Kind == dataset.Unknown {
		x, ok = s.number(v.Text)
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

func (s *stats) isNumber() bool { return s.mostly(s.numbers.n + s.marks) }

// maxMarks is how many different texts can be frequent in a column of numbers.
const maxMarks = 3

// countMarks counts the texts in a column that has mostly numbers, too many different ones for
// categories, and besides them only a few different texts.
func (s *stats) countMarks() {
	if s.isNumber() || 2*s.numbers.n <= s.present {
		return
	}
	texts, n, numbers := 0, 0, 0
	for value, t := range s.seen {
		if _, ok := s.number(value); ok {
			numbers++
		} else if !t.placeholder {
			texts, n = texts+1, n+t.n
		}
	}
	uncounted := numbers == 0 && s.numbers.fraction // the file declares them as numbers
	if texts <= maxMarks && (numbers > fewValues || uncounted) {
		s.marks = n
	}
}

func (s *stats) isTime() bool { return s.mostly(s.times) }

// others returns how many values are neither numbers nor placeholders.
func (s *stats) others() int { return s.present - s.placeholders - s.numbers.n }
