package examples

import (
	"cmp"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// stats are what the first rows of a table say about a column.
type stats struct {
	rows, present int
	placeholders  int // values such as "-", which are missing among numbers and times
	marks         int // values such as "unknown" among many different numbers
	times         int // times in ISO 8601
	otherDates    int
	clocks        int // times of day and durations
	periods       int // weeks, months and quarters
	dates         dateStats
	words         bool // whether texts can have several words
	seen          map[string]*tally
	example       string
	first         dataset.Value
	varies        bool // whether a value differs from the first
	repeats       int  // how many values were duplicates, counted until there are maxSeen different ones
	id            bool // whether its name says that its values are ids
	namedID       bool // whether its name says so clearly that this also holds if values repeat
	namedPeriod   bool // whether its name says that it counts periods
	predicts      bool // whether it is an input of a model that has a label and records its columns
	counted       bool // whether different values are counted even if the file declares them as numbers
	categorical   bool // whether the file declares the column as categorical
	guessing      bool // whether the model accepts guessed kinds and weights

	unclearClock string // a value such as 1:30, if the column does not show whether that begins with hours or minutes

	spelling  cell.Spelling
	wide      bool             // whether a value has full-width digits or signs
	narrows   bool             // whether full-width characters are read like their ASCII forms
	decided   bool             // whether the file or the user says which decimal mark it has
	ambiguous string           // a number whose value depends on a decimal mark that had to be guessed
	sizes     map[string]sizes // the magnitudes of the column's numbers, by unit
	either    string           // a number that is valid with either decimal mark
	numbers   span
	typed     bool // whether the file declares a value as a number
	strings   int  // how many numbers the file stores as strings
	rare      bool // whether it is from a sparse format, and gets no zeros
	zeros     bool // whether a number is 0
	last      float64
	steps     int // how often a number has grown by one for each row
}

// tally is what is known about one of the different values of a column.
type tally struct {
	n                                           int // how often it occurs
	time, otherDate, period, clock, placeholder bool
}

// Tables with more than sampleFrom rows are judged by sampleSize of them, if the model can correct a guess.
const sampleFrom, sampleSize = 50000, 5000

// examined returns the number of rows that decide the kinds of most columns. Rare features and the
// elements of arrays need all.
func examined(t *table.Table, want Choices) int {
	if !want.guessing || len(t.First) <= sampleFrom || t.Format().Sparse() ||
		slices.ContainsFunc(t.Names(), func(name string) bool { return cell.Base(name) < len(name) }) {
		return len(t.First)
	}
	return sampleSize
}

// needsAllRows reports whether a sample may mislead: if the column is rare or constant in it, or looks like ids.
// Ids may repeat in successive rows, of which the sample would have only one.
func (s *stats) needsAllRows() bool {
	x, number := cell.Point.Parse(s.example)
	ids := s.repeats == 0 && !s.words && s.times == 0 && (s.id || !number || math.Abs(x) >= cell.MaxExact)
	return !s.varies || 10*s.present < s.rows || ids
}

// gather returns the stats of a table's columns.
func gather(t *table.Table, label int, want Choices) []stats {
	all, rows := make([]stats, len(t.Names())), examined(t, want)
	reset := func(i, rows int) {
		name := t.Names()[i]
		s := stats{rows: rows, categorical: t.Categorical(i), guessing: want.guessing, predicts: want.kinds && label != noLabel}

		// A model of edition 1 does not record which columns it has left out, so the rule for their names must never change.
		s.namedID = want.kinds && namesID(name)
		s.namedPeriod = s.predicts && periodName.MatchString(name)
		isIndex := i == 0 && t.Named() && name == "column1" // pandas and R leave the name of their index empty
		s.id = isID(name) || s.namedID || isIndex
		s.counted = s.id || i == label || s.categorical
		all[i] = s
	}
	for i := range all {
		reset(i, rows)
	}
	every := func(int) bool { return true }
	add := func(v *dataset.Value, _ int) { all[v.Column].add(v) }
	visit(t, rows, every, add)
	if rows < len(t.First) {
		for i := range all {
			if i == label || all[i].needsAllRows() {
				reset(i, len(t.First))
			}
		}
		visit(t, len(t.First), func(i int) bool { return all[i].rows > rows }, add)
	}
	recordsKinds := want.guessing || want.declares()
	for i := range all {
		needsNumbers := i == label && cmp.Or(want.Type, want.Server) == "regression" || slices.Contains(want.Numbers, t.Names()[i])
		// Reading full-width digits as numbers is safe if the model records the column's kind, or if it must be a number.
		// Otherwise, a stored model may have learned the column as texts.
		isSafe := recordsKinds || needsNumbers
		all[i].narrows = all[i].wide && (isSafe || all[i].hasNarrowNumbers())
	}
	spell(all, t.Separator(), want.Decimal)
	if want.declares() && !t.Endless {
		spellForDeclarations(all, label, want.Type)
	}
	for _, n := range slices.Compact([]int{rows, len(t.First)}) {
		visit(t, n, func(i int) bool { return all[i].rows == n && all[i].mayHaveNumbers() }, func(v *dataset.Value, gap int) { all[v.Column].addNumber(v, gap) })
	}
	for i := range all {
		if i != label {
			all[i].countMarks()
		}
	}
	findNotations(all, t, want)
	if t.Format().Sparse() {
		addZeros(all, want.Undeclared && len(all) <= manyColumns)
	}
	return all
}

// visit calls f with the values of the wanted columns in n rows of a table, each with the distance of its row from
// the previous one. f is called concurrently for different columns.
func visit(t *table.Table, n int, wanted func(column int) bool, f func(v *dataset.Value, gap int)) {
	var chosen []int
	for i := range t.Names() {
		if wanted(i) {
			chosen = append(chosen, i)
		}
	}
	if len(chosen) == 1 && n == len(t.First) {
		for _, v := range t.First.Column(chosen[0]) {
			f(v, 1)
		}
		return
	}
	const mostWorkers, leastColumns = 4, 4 // more workers gain little, because each one splits all rows
	workers := min(runtime.GOMAXPROCS(0), mostWorkers)
	var visiting sync.WaitGroup
	for columns := range slices.Chunk(chosen, max((len(chosen)+workers-1)/workers, leastColumns)) {
		visiting.Go(func() { visitColumns(t, n, columns, f) })
	}
	visiting.Wait()
}

// visitColumns is visit in one goroutine.
func visitColumns(t *table.Table, n int, columns []int, f func(v *dataset.Value, gap int)) {
	own := make([]bool, len(t.Names()))
	for _, i := range columns {
		own[i] = true
	}
	last := 0
	for at, row := range t.First.Sample(n) {
		for i := range row.Values {
			if v := &row.Values[i]; own[v.Column] {
				f(v, at-last)
			}
		}
		last = at
	}
}

// span is the range of some numbers.
type span struct {
	n           int
	low, high   float64
	lows, highs int  // how often low and high occur
	fraction    bool // whether any number is not an integer
}

func (s *span) add(x float64) {
	s.n++
	if s.n == 1 || x < s.low {
		s.low, s.lows = x, 0
	}
	if s.n == 1 || x > s.high {
		s.high, s.highs = x, 0
	}

	if x == s.low {
		s.lows++
	}
	if x == s.high {
		s.highs++
	}
	s.fraction = s.fraction || x != math.Trunc(x)
}

func (s span) String() string {
	return display.Number(display.Round(s.low)) + " to " + display.Number(display.Round(s.high))
}

// maxSeen is how many different values of a column are counted.
const maxSeen = 10000

// add counts a value of a column. Different values are not counted if the file
// declares them as numbers, unless they are the label, ids or categories: there may be very many such
// columns.
func (s *stats) add(v *dataset.Value) {
	if s.present++; s.present == 1 {
		s.first, s.example, s.last = *v, Text(v), math.NaN()
	}
	s.varies = s.varies || v.Text != s.first.Text || v.Number != s.first.Number
	s.typed = s.typed || v.Kind == dataset.Number
	if v.Kind == dataset.Number && v.Text == "" && !s.counted {
		return
	}
	key := Text(v)
	t := s.seen[key]
	if t == nil {
		first := s.examine(key, v.Text)
		t = &first
	} else if len(s.seen) < maxSeen {
		s.repeats++
	}

	t.n++
	switch {
	case t.time:
		s.times++
	case t.otherDate:
		s.otherDates++
	case t.period:
		s.periods++
	case t.clock:
		s.clocks++
	case t.placeholder:
		s.placeholders++
	}
}

// examine returns the tally of a new value, with a count of 1, and keeps it if there is room.
func (s *stats) examine(key, text string) tally {
	s.words = s.words || strings.ContainsFunc(text, separates)
	s.wide = s.wide || cell.Narrow(text) != text
	_, time := cell.ParseTime([]byte(text))
	otherDate := !time && dates.Is(text)
	period := cell.IsPeriod(text)
	clock := cell.IsClock(text)
	placeholder := cell.Placeholder(text)
	if s.seen == nil {
		s.seen = make(map[string]*tally)
	}
	if len(s.seen) < maxSeen {
		// Copies are close together in memory, which makes lookups much faster.
		s.seen[strings.Clone(key)] = &tally{1, time, otherDate, period, clock, placeholder}
	}
	return tally{0, time, otherDate, period, clock, placeholder}
}

// mayHaveNumbers reports whether a value may be a number.
func (s *stats) mayHaveNumbers() bool {
	for value := range s.seen {
		if _, ok := s.number(value); ok {
			return true
		}
	}
	return s.typed || len(s.seen) == maxSeen
}

// hasNarrowNumbers reports whether enough values are numbers in the digits of ASCII to read the full-width ones, too. A
// stored model of edition 1 has learned other such columns as texts. It does not record that, so this rule must never change.
func (s *stats) hasNarrowNumbers() bool {
	narrow, all := 0, 0
	for value, t := range s.seen {
		_, plain := cell.Point.Parse(value)
		_, _, amount := cell.Amount(value)
		if plain || amount {
			narrow += t.n
		}
		if !t.placeholder {
			all += t.n
		}
	}
	return narrow > 0 && float64(narrow) >= usual*float64(all)
}

// number returns the number that a text is in the column's spelling. Codes and booleans are not numbers.
func (s *stats) number(text string) (float64, bool) {
	if s.narrows {
		text = cell.Narrow(text)
	}
	if isCode(text) && !s.spelling.Notation.HasColons() || !cell.HasDigit(text) {
		return 0, false
	}
	return s.spelling.Number([]byte(text))
}

// separates reports whether a character shows that a text can have several words: it is a space, or belongs to a
// script without spaces, such as Japanese.
func separates(r rune) bool { return r == ' ' || r >= 0x0e00 }

// addNumber counts a value if it is a number. gap is the distance of its row from the one before.
func (s *stats) addNumber(v *dataset.Value, gap int) {
	x, ok := v.Number, v.Kind == dataset.Number
	isClock := !ok && s.spelling.Notation.HasColons() // every format stores times of day as strings
	if v.Kind == dataset.Unknown || v.Kind == dataset.String || isClock {
		x, ok = s.number(v.Text)
	}
	if !ok {
		return
	}
	s.numbers.add(x)
	if v.Kind == dataset.String && !isClock {
		s.strings++
	}
	if x-s.last == float64(gap) { // subtracts, because adding the gap to a long id would be lost to rounding
		s.steps++
	}
	s.last, s.zeros = x, s.zeros || x == 0
}

// Text returns a value as a text.
func Text(v *dataset.Value) string {
	if v.Kind == dataset.Number && v.Text == "" {
		return display.Number(v.Number)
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

// isStrings reports whether the file stores most numbers of a column as strings.
func (s *stats) isStrings() bool { return 2*s.strings > s.numbers.n }

// isCodes reports whether a column of numbers is a category to a model that can learn it in both ways:
// if the file says so, or if plain numbers repeat and are stored as strings or are as long as ids.
func (s *stats) isCodes() bool {
	long := max(-s.numbers.low, s.numbers.high) >= cell.MaxExact && !s.numbers.fraction
	repeated := len(s.seen) > 0 && (s.repeats >= len(s.seen) || len(s.seen) == maxSeen && s.repeats > maxSeen/10)
	plain := s.spelling.Notation == cell.Point && s.spelling.Unit == ""
	return s.guessing && (s.categorical || plain && repeated && (s.isStrings() || long))
}

func (s *stats) isTime() bool { return s.mostly(s.times) }

// isUnixTime reports whether a column has different numbers, all of which may count the time since 1970 in one unit.
func (s *stats) isUnixTime() bool {
	low, high := s.numbers.low, s.numbers.high
	return s.isNumber() && low < high && high < 3*low && cell.LikeUnixTime(low) && cell.LikeUnixTime(high)
}

// others returns how many values are neither numbers nor placeholders.
func (s *stats) others() int { return s.present - s.placeholders - s.numbers.n }
