package examples

import (
	"fmt"
	"regexp"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// The uses of a column.
const (
	asLabel  = "label"
	AsNumber = "number"
	asText   = "text"
	AsTime   = "time"
	asWeight = "weight"
	asID     = "id"
	leftOut  = "left out"
	// asItComes is the use of a column whose type the first rows do not show. Each value is sent with the type that it has.
	asItComes = "as it comes"
)

// Why a column can be left out.
const (
	allDifferent  = "all different" // single words that never repeat, such as ids
	alwaysTheSame = "always the same"
	empty         = "empty"
	identifier    = "id"
	rowNumber     = "row number"
)

// Column is a column and how its values are read.
type Column struct {
	Name    string  `json:"name"`
	Use     string  `json:"use"`
	Why     string  `json:"why,omitempty"` // the reason why the column is left out
	Values  string  `json:"values"`        // the range of the values, or how many different ones there are
	Example string  `json:"example"`
	Other   int     `json:"not_numbers,omitempty"` // how many values of a numeric column are not numbers
	Missing float64 `json:"missing"`               // the share of the rows without a value
	NGrams  bool    `json:"ngrams,omitempty"`      // whether this run declares n-grams for the column
	History bool    `json:"history,omitempty"`     // whether the model keeps a history of the column's ids

	spelling cell.Spelling
	forced   bool // whether the user or a model has chosen the use
	guessed  bool // whether the use is a guess, so that the model also learns values that do not fit it

	zone      *time.Location // the time zone that a new model declares; may be nil
	otherZone *time.Location // a zone that fits the times as well; may be nil

	keepsZeros bool // whether a 0 that is written in a sparse format is sent
	sparse     bool // whether the model is to assume 0 if a datum lacks the column
	rare       bool // whether the model learns the column from a sparse format without zeros, so that no zero is sent in any format
}

// many is the number of values from which it is no coincidence if all of them are different.
const many = 20

// newColumn decides how to use a column. The use is empty unless the user has chosen it. With keep,
// it is not left out for being empty or constant.
func newColumn(name, use string, s *stats, keep bool) Column {
	c := Column{Name: name, Use: use, Example: s.example, spelling: s.spelling, forced: use != "", guessed: use == ""}
	if c.Use == "" {
		c.Use = asText
		if s.isNumber() {
			c.Use = AsNumber
		}
		switch why := s.useless(c.Use); {
		case keep && why == empty:
			c.Use = asItComes
		case why != "" && !(keep && why == alwaysTheSame):
			c.Use, c.Why = leftOut, why
		case c.Use == AsNumber && s.isCodes():
			c.Use = asText
		}
	}
	switch {
	case s.present == 0:
	case c.Use == AsNumber || c.Use == asWeight || c.Use == leftOut && s.isNumber():
		c.Values, c.Other = s.numbers.String(), s.others()
	default:
		c.Values = different(len(s.seen))
	}
	return c
}

// different describes a number of different values.
func different(n int) string {
	if n == maxSeen {
		return "at least " + display.Count(maxSeen) + " different"
	}
	return display.Count(n) + " different"
}

// useless returns why a column cannot help to predict anything, or "".
func (s *stats) useless(use string) string {
	number, numbers, rows := use == AsNumber, s.numbers, s.rows
	unique := s.present >= many && len(s.seen) == min(s.present, maxSeen) && !(s.guessing && s.repeats > maxSeen/100)
	nearlyUnique := len(s.seen) >= many && float64(len(s.seen)) >= usual*float64(len(s.seen)+s.repeats)
	integers := number && !numbers.fraction
	switch {
	case s.present == 0:
		return empty
	case s.present == rows && rows > 1 && (number && numbers.low == numbers.high || numbers.n == 0 && len(s.seen) == 1):
		return alwaysTheSame
	case integers && s.present >= many && s.steps == s.present-1 && !s.countsTime():
		return rowNumber
	case integers && (unique && s.id || nearlyUnique && s.namedID):
		return identifier
	case !number && unique && !s.words:
		return allDifferent
	default:
		return ""
	}
}

// periodName matches the names of inputs that can grow by one in each row.
var periodName = regexp.MustCompile(`(?i)year|month|quarter|week|day|hour|minute|period|time|^(t|yr|age)$|jahr|[年月週日]`)

// countsTime reports whether a column that grows by one in each row counts years or other periods, and so can help
// to predict a label.
func (s *stats) countsTime() bool {
	if s.spelling.Notation.HasColons() { // row numbers are never written like times of day
		return true
	}
	looksLikePeriods := s.namedPeriod || s.likeYears()
	return s.predicts && !s.id && looksLikePeriods
}

// maxLabels is how many different integers are labels rather than numbers.
const maxLabels = 10

// chooseType chooses the type of model for a label. It also returns the reason, and what to do if the choice is wrong.
// fromTexts is whether no input is a number, and forClassifier whether the rows are for an existing classifier.
func chooseType(s *stats, fromTexts, forClassifier bool) (typ, why, other string) {
	fewIntegers := !s.numbers.fraction && s.others() == 0 && len(s.seen) <= maxLabels
	switch {
	case !s.isNumber():
		return "classifier", "is text", ""
	case fewIntegers && (forClassifier || s.repeatsLikeClasses()):
		if len(s.seen) > 2 {
			other = " To estimate the number instead, add --type regression."
		}
		return "classifier", fmt.Sprintf("has only %d different numbers", len(s.seen)), other
	case s.isCodes() && (s.categorical || !s.numbers.fraction):
		return "classifier", "has numbers that are stored like names", " To estimate the number instead, add --type regression."
	case s.likeClasses(fromTexts):
		return "regression", "is a number", " If the numbers stand for classes, add --type classifier."
	default:
		return "regression", "is a number", ""
	}
}

// repeatsLikeClasses reports whether a label's integers repeat often enough to be classes, rather than being few only
// because the table is small. Two prices can be equal by chance, so integers that are far apart must repeat more often.
func (s *stats) repeatsLikeClasses() bool {
	adjacent := s.numbers.high-s.numbers.low < maxLabels
	return len(s.seen) <= 2 || 2*len(s.seen) <= s.present || adjacent && s.repeats > 0
}

// likeClasses reports whether a label's numbers may stand for classes: integers that repeat, and that leave few
// gaps or are predicted from texts.
func (s *stats) likeClasses(fromTexts bool) bool {
	repeat := !s.numbers.fraction && len(s.seen) < maxSeen && 2*len(s.seen) <= s.present
	consecutive := float64(len(s.seen)) >= 0.9*(s.numbers.high-s.numbers.low+1)
	return repeat && (consecutive || fromTexts)
}
