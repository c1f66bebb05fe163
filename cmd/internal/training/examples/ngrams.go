package examples

import (
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// shortText is the mean number of characters up to which n-grams are suggested for a column.
const shortText = 200

// CheckNGrams returns an error if a model cannot honor --ngrams. With fixed, it cannot get other declarations.
func (k *Knowledge) CheckNGrams(fixed bool) error {
	hasThem := slices.ContainsFunc(k.declared, func(d declared.Column) bool { return d.NGrams })
	switch {
	case !k.Guessing:
		return errors.New(`--ngrams needs a single classifier or regression with "edition": 3, the method "adaptive" and no converter of its own`)
	case fixed && !hasThem:
		return errors.New(`--ngrams: the model has its own configuration, in which no column has n-grams. ` +
			`Train a new model, or declare the column as {"kind": "text", "ngrams": true}`)
	}
	return nil
}

// chooseNGrams gives n-grams to the columns of free texts, and to those that the user has called texts. If there are
// none, the user must mean the other strings, such as names.
func (s *schema) chooseNGrams() error {
	var texts, others []int
	for i, c := range s.Columns {
		switch {
		case !s.canHaveNGrams(i):
		case c.forced || s.stats[i].isFreeText():
			texts = append(texts, i)
		default:
			others = append(others, i)
		}
	}
	if len(texts) == 0 {
		texts = others
	}
	if len(texts) == 0 {
		return errors.New("--ngrams needs a column of texts, and none is used as such. --text COLUMN names one")
	}

	for _, i := range texts {
		s.Columns[i].NGrams = true
	}
	return nil
}

// canHaveNGrams reports whether a column has single strings that are neither numbers nor dates, unless the user has called these texts.
func (s *schema) canHaveNGrams(i int) bool {
	c, stats := &s.Columns[i], &s.stats[i]
	_, hasElements := s.byName[c.Name+"[0]"]
	inArray := cell.Base(c.Name) < len(c.Name) || hasElements && !c.forced
	codes := stats.isNumber() || stats.mostly(stats.times+stats.otherDates)
	textInput := c.Use == asText && i != s.Label && !c.History
	meantAsWords := c.forced || !codes
	return textInput && meantAsWords && !inArray
}

// isFreeText reports whether a column has values of several words, which are too varied for categories.
func (s *stats) isFreeText() bool {
	return s.words && (len(s.seen) > fewValues || 2*len(s.seen) > s.present)
}

// hasShortTexts reports whether most of the different values have three words or more, and whether they are short on average.
func (s *stats) hasShortTexts() bool {
	const fewestSeparators = 2
	characters, phrases := 0, 0
	for value := range s.seen {
		characters += utf8.RuneCountInString(value)
		if countSeparators(value, fewestSeparators) == fewestSeparators {
			phrases++
		}
	}
	return 2*phrases > len(s.seen) && characters <= shortText*len(s.seen)
}

// countSeparators counts the characters that may separate the words of a text, up to a limit.
func countSeparators(text string, most int) (n int) {
	for _, r := range text {
		if separates(r) {
			n++
		}
		if n == most {
			break
		}
	}
	return n
}

// NGramsAdvice returns a sentence that suggests --ngrams if a column has short texts, and otherwise "".
func (s *schema) NGramsAdvice() string {
	for i, c := range s.Columns {
		isText := kindOf(&c, &s.stats[i]) == cell.Text
		if isText && s.canHaveNGrams(i) && s.stats[i].hasShortTexts() {
			return fmt.Sprintf("The column %q has short texts. Try --ngrams, which helps with typos and word order, but takes more time and space.",
				display.Cut(c.Name, 40))
		}
	}
	return ""
}
