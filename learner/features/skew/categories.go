package skew

import (
	"slices"
	"strings"
	"unicode"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// unseen finds categories that no example had. Ids are always new, so in a column of many different values, an
// unseen one counts only if it also has another form than the learned ones.
func unseen(c *column, _ *queries) *Finding {
	const fewestForms = 4 // learned values that it takes to know what the other values look like
	e := c.examples
	few := coverage(e) >= 0.9
	if c.stepwise || !few && len(e.Frequent) < fewestForms {
		return nil
	}

	var texts []string
	for _, x := range c.categories {
		if !knows(e, x) && (few || !resembles(e, x.text)) {
			texts = append(texts, x.text)
		}
	}

	least := grossShare + min(1-coverage(e), 0.5)
	if len(texts) < fewestQueries || share(len(texts), c.present) < least {
		return nil
	}

	var learned []string
	for _, v := range e.Frequent {
		learned = append(learned, v.Text)
	}
	return differs(Unseen, "unseen values such as "+some(texts), some(learned))
}

// knows reports whether an example may have had a category.
func knows(e *engine.ColumnSummary, x category) bool {
	if e.Known != nil {
		return e.Known[x.hash]
	}
	listed := slices.ContainsFunc(e.Frequent, func(v engine.Frequency) bool { return strings.EqualFold(v.Text, x.text) })
	return listed || coverage(e) < 1
}

// resembles reports whether a frequent value has the same classes of characters as a text, and about its length.
func resembles(e *engine.ColumnSummary, text string) bool {
	return slices.ContainsFunc(e.Frequent, func(v engine.Frequency) bool {
		sameLetters := strings.ContainsFunc(text, unicode.IsLetter) == strings.ContainsFunc(v.Text, unicode.IsLetter)
		sameDigits := strings.ContainsFunc(text, unicode.IsDigit) == strings.ContainsFunc(v.Text, unicode.IsDigit)
		return sameLetters && sameDigits && len(text) < 2*len(v.Text) && len(v.Text) < 2*len(text)
	})
}
