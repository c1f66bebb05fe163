package delimited

import "strings"

// Escape is how a table writes a quotation mark within a value in quotes.
type Escape uint8

// The escapes. With the zero value, the escape is guessed from the text.
const (
	Undecided Escape = iota
	Doubled          // a quotation mark is written as "", as in RFC 4180
	Backslash        // \", and \\ for a backslash, as Spark writes
)

var backslashes = strings.NewReplacer(`\\`, `\`, `\"`, `"`)

// remove returns the value that a text between quotes stands for.
func (e Escape) remove(text string) string {
	if e == Backslash {
		return backslashes.Replace(text)
	}
	return strings.ReplaceAll(text, `""`, `"`)
}

// closer returns the position of the first unescaped quotation mark after the one that begins a text, or -1.
func (e Escape) closer(text string) int {
	for at := 1; ; at++ {
		i := strings.IndexByte(text[at:], '"')
		if i < 0 {
			return -1
		}
		at += i

		switch {
		case e == Backslash:
			if before := at - len(strings.TrimRight(text[:at], `\`)); before%2 == 0 {
				return at
			}
		case strings.HasPrefix(text[at+1:], `"`):
			at++
		default:
			return at
		}
	}
}

// quoting is how well a text follows the rules for quotes, from worst to best.
type quoting int

const (
	strayQuote quoting = iota // a quotation mark is in the middle of a field
	openQuote                 // the text ends within a value, which may continue
	wellQuoted
)

// check rates how well a text follows the rules for quotes with the escape e. The text begins with a record.
func (e Escape) check(text string, separator byte) quoting {
	isBoundary := func(i int) bool {
		return i < 0 || i == len(text) || text[i] == separator || text[i] == '\n' || text[i] == '\r'
	}
	for at := 0; ; {
		i := strings.IndexByte(text[at:], '"')
		if i < 0 {
			return wellQuoted
		}
		at += i
		if !isBoundary(at - 1) {
			return strayQuote
		}

		end := e.closer(text[at:])
		if end < 0 {
			return openQuote
		}
		at += end + 1
		if !isBoundary(at) {
			return strayQuote
		}
	}
}

// guessEscape returns the escape with which a text is better formed. A backslash before a quotation mark
// is no proof by itself, because a value such as "C:\" ends with one.
func guessEscape(text string, separator byte) Escape {
	if !strings.Contains(text, `\"`) {
		return Undecided
	}
	switch doubled, backslash := Doubled.check(text, separator), Backslash.check(text, separator); {
	case backslash > doubled && backslashesEndValues(text, separator):
		return Undecided // a later quotation mark, as for inches, only seems to close such a value
	case backslash > doubled && (backslash == wellQuoted || closesEscapedValue(text)):
		return Backslash
	case doubled > backslash && backslash == strayQuote:
		return Doubled
	}
	return Undecided
}

// needsDoubled reports whether a line is a complete record in RFC 4180, but not with backslash escapes.
func needsDoubled(line string, separator byte) bool {
	return Backslash.check(line, separator) != wellQuoted && Doubled.check(line, separator) == wellQuoted
}

// backslashesEndValues reports whether needsDoubled holds for each line with \" in a text.
func backslashesEndValues(text string, separator byte) bool {
	for line := range strings.Lines(text) {
		if strings.Contains(line, `\"`) && !needsDoubled(line, separator) {
			return false
		}
	}
	return true
}

// closesEscapedValue reports whether a text has a complete value with \" in it.
func closesEscapedValue(text string) bool {
	return Backslash.closer(text[strings.Index(text, `\"`)+1:]) >= 0
}

// decideEscape guesses the escape from the first line of a record and the upcoming lines. It does nothing if the line has
// been examined, or if it agrees with an escape that is known.
func (r *records) decideEscape(line string) {
	if r.lines.Number() <= r.examined || r.escape != Undecided && !r.contradictsGuess(line) {
		return
	}
	ahead := r.lines.Upcoming()
	r.escape = guessEscape(line+"\n"+ahead, r.separator)
	r.examined = r.lines.Number() + strings.Count(ahead, string(r.lines.End()))/2 // the last records may be incomplete
}

// contradictsGuess reports whether backslash escapes were guessed, but a line is a whole row only without them.
func (r *records) contradictsGuess(line string) bool {
	guessed := r.escape == Backslash && r.examined > 0
	if !guessed || !needsDoubled(line, r.separator) {
		return false
	}
	standard := records{separator: r.separator, escape: Doubled}
	fields, _ := standard.split(line, closesAtOnce)
	return len(fields) == r.width
}
