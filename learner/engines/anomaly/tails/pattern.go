package tails

import (
	"bytes"
	"unicode"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/columns"
)

// The pattern of a text is its words without the variable ones. A word is variable if it looks so,
// or if many different words have followed the same prefix, as in Drain (He, Zhu, Zheng, Lyu 2017).

const (
	// branches is how many different words make a position variable.
	branches = 12
	// maxWildcards limits the variable positions in a pattern, so that a busy log does not end up with a single pattern.
	maxWildcards = 3
	// maxWords is how many words of a text count.
	maxWords = 64
	// usualPrefixes is the usual number of pattern prefixes that a detector remembers.
	usualPrefixes = 20_000
)

// branch is a new word after a known pattern prefix. It holds the prefix without and with the word.
type branch struct{ parent, child id }

// hasPattern reports whether a string may be a line of a log. Short lines look like categories.
func hasPattern(c *columns.Cell) bool {
	if c.Kind != cell.Category {
		return c.Kind == cell.Text
	}
	return c.Mostly == cell.Text || bytes.IndexByte(c.Text, ' ') >= 0
}

// patternOf returns the id of a text's pattern. It adds the first new word to the branches of the scratch's observation.
func (m *Detector) patternOf(key id, text []byte, s *Scratch) id {
	const variable id = 0

	s.words = s.words[:0]
	for word := range bytes.FieldsFuncSeq(text, separatesWords) {
		next := variable
		if !looksVariable(word) {
			next = hash(stringValue, word, nil)
		}
		// A list of numbers has the same pattern whatever its length.
		if n := len(s.words); next != variable || n == 0 || s.words[n-1] != variable {
			s.words = append(s.words, next)
		}
		if len(s.words) == maxWords {
			break
		}
	}

	o, prefix := &s.observation, key.and(id(len(s.words)))
	known, afterWildcard := true, false
	wildcards := 0
	for _, word := range s.words {
		afterWildcard = m.wordsAfter(prefix, s) >= branches && !afterWildcard && wildcards < maxWildcards
		if afterWildcard {
			word = variable
			wildcards++
			o.wildcards = append(o.wildcards, prefix)
		}

		next := prefix.and(word)
		if known && m.prefixes.Find(s.id(next)) < 0 {
			o.branches = append(o.branches, branch{prefix, next})
			known = false
		}
		prefix = next
	}
	return prefix&^(kinds-1) | stringValue
}

// looksVariable reports whether a word has a digit, a slash or an at sign, or is the weekday or month of a timestamp.
func looksVariable(word []byte) bool {
	switch string(bytes.TrimLeft(word, "[(")) {
	case "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun",
		"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec":
		return true
	}
	return bytes.ContainsAny(word, `0123456789/\@`)
}

// wordsAfter returns a lower bound on the number of different words that have followed a pattern prefix.
// Servers mostly find the same words, so the highest of their counts is used instead of the sum.
func (m *Detector) wordsAfter(prefix id, s *Scratch) float64 {
	p := m.prefixes.parts(s.id(prefix))
	return max(p[0], p[1], p[2])
}

// separatesWords reports whether r separates words. JSON and lists of assignments need no blanks.
func separatesWords(r rune) bool { return unicode.IsSpace(r) || r == '=' || r == ',' || r == '"' }

// observePattern adds the pattern of a text to the scratch's observation, whose last string is that text.
func (m *Detector) observePattern(key, text []byte, s *Scratch) {
	o := &s.observation
	c := category{key: hash(stringKey, key, []byte("pattern")), column: key, text: text, pattern: true}
	c.value = m.patternOf(c.key, text, s)
	p := m.keys.parts(s.id(c.key))
	c.count, c.of = m.count(c.value, s), occurrences(p)

	// Texts that are hardly ever new are categories, in which digits matter. Of a text and its pattern, only one is compared.
	const hardlyEver = 0.05
	whole := &o.strings[len(o.strings)-1]
	varies := novelties(m.keys.parts(s.id(whole.key))) > max(hardlyEver*whole.of, novelties(p))
	isProse := !c.names() && novelties(p) > c.of/2
	c.identifier = c.of < few/2 || isProse || !varies
	if !c.identifier {
		if whole.identifier {
			o.categories++
		}
		whole.identifier = true
	}
	o.strings = append(o.strings, c)
}

// learnBranches counts the new words of a datum's texts, and keeps their variable positions from being forgotten.
func (m *Detector) learnBranches(o *observation, s *Scratch) {
	for _, prefix := range o.wildcards {
		m.prefixes.index.Touch(s.id(prefix))
	}
	for _, b := range o.branches {
		words := addCounts(m.wordsAfter(b.parent, s), 1)
		*m.prefixes.own(s.id(b.parent)) = words
		m.prefixes.own(s.id(b.child))
	}
}
