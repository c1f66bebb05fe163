package fv

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// wordSplitter finds the words of a text in edition 2, regardless of case, punctuation and
// Unicode forms. Words that are joined by symbols, as in "A+", "10.0.0.1" or "<=50K", also count
// together as a compound. It is reused from text to text.
type wordSplitter struct {
	folder           *cases.Caser
	composed, folded []byte
}

const (
	maxCompound = 64   // bytes
	maxPiece    = 4096 // bytes that are normalized at once, which can make them 11 times as many
)

// add counts the words of a text. One without words, such as "?!", is a word itself.
func (w *wordSplitter) add(text []byte, t *tokenCounter) {
	steps := t.steps
	for rest := text; len(rest) > 0 && !t.full; {
		var chunk []byte
		var has byteKinds
		switch chunk, has, rest = nextChunk(rest); {
		case len(chunk) == 0:
			continue
		case has == 0:
			t.add(chunk)
			continue
		case has == symbol:
			addChunk(chunk, t)
			continue
		case has&nonASCII == 0:
			w.folded = append(w.folded[:0], chunk...)
			for i, c := range w.folded {
				w.folded[i] = c | byte(kindsOfBytes[c]&upper)
			}
			if has == upper {
				t.Add(w.folded, 1)
			} else {
				addChunk(w.folded, t)
			}
			continue
		}
		for len(chunk) > 0 && !t.full {
			n := min(len(chunk), maxPiece)
			for n < len(chunk) && n > maxPiece-utf8.UTFMax && !utf8.RuneStart(chunk[n]) {
				n--
			}
			for part := range bytes.FieldsSeq(w.fold(chunk[:n])) {
				addChunk(part, t)
			}
			chunk = chunk[n:]
		}
	}
	if t.steps == steps && len(text) > 0 && len(text) <= maxCompound {
		t.add(text)
	}
}

// byteKinds is a set of the kinds of bytes other than digits and lower-case ASCII letters.
type byteKinds uint8

const (
	blank byteKinds = 1 << iota
	symbol
	nonASCII
	upper byteKinds = 'a' - 'A'
)

var kindsOfBytes = func() (kinds [256]byteKinds) {
	for c := range kinds {
		switch r := rune(c); {
		case r >= utf8.RuneSelf:
			kinds[c] = nonASCII
		case isBlank(byte(c)):
			kinds[c] = blank
		case unicode.IsUpper(r):
			kinds[c] = upper
		case asciiClasses[c] != letter:
			kinds[c] = symbol
		}
	}
	return kinds
}()

// nextChunk is like nextWord, and also returns the kinds of the word's bytes.
func nextChunk(text []byte) (chunk []byte, has byteKinds, rest []byte) {
	for len(text) > 0 && kindsOfBytes[text[0]] == blank {
		text = text[1:]
	}
	for i, c := range text {
		if kindsOfBytes[c] == blank {
			return text[:i], has, text[i+1:]
		}
		has |= kindsOfBytes[c]
	}
	return text, has, nil
}

// isLowerWord reports whether a text is one word of digits and lower-case ASCII letters.
func isLowerWord(text []byte) bool {
	word, has, _ := nextChunk(text)
	return has == 0 && len(word) == len(text) && len(text) > 0
}

// fold returns a text in Unicode's form NFKC, without case and invisible characters.
func (w *wordSplitter) fold(text []byte) []byte {
	if w.folder == nil {
		folder := cases.Fold()
		w.folder = &folder
	}
	w.composed = norm.NFKC.Append(w.composed[:0], text...)
	w.folded = norm.NFKC.Append(w.folded[:0], w.folder.Bytes(w.composed)...)
	kept := w.folded[:0]
	for rest := w.folded; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		switch {
		case r < utf8.RuneSelf || r >= 0x3040 && r < 0xa000:
			kept = append(kept, rest[:size]...)
		case r == '\u200b': // a space without width
			kept = append(kept, ' ')
		case r == '\u2019':
			kept = append(kept, '\'')
		case r == '\u2212' || unicode.Is(unicode.Pd, r):
			kept = append(kept, '-')
		case !unicode.In(r, unicode.Cf, unicode.Variation_Selector):
			kept = append(kept, rest[:size]...)
		}
		rest = rest[size:]
	}
	return kept
}

// class is the role of a character in a text.
type class uint8

const (
	letter    class = iota // or digit: part of a word
	ideograph              // of a script without spaces: a word alone, and with its neighbor
	emoji                  // a word alone
	joiner                 // separates words, and is part of a compound
	stop                   // like joiner, but not at the ends of a compound
)

var asciiClasses = func() (classes [utf8.RuneSelf]class) {
	for c := range classes {
		switch r := rune(c); {
		case unicode.IsLetter(r) || unicode.IsDigit(r):
		case bytes.ContainsRune([]byte(`#$%&+-/<=>@\^|~`), r):
			classes[c] = joiner
		default:
			classes[c] = stop
		}
	}
	return classes
}()

// classOf returns the class of the first character of a text, and its size. Bytes that are not
// valid UTF-8 are letters.
func classOf(text []byte) (class, int) {
	if text[0] < utf8.RuneSelf {
		return asciiClasses[text[0]], 1
	}
	switch r, size := utf8.DecodeRune(text); {
	case scriptOf(r) == withoutSpaces:
		return ideograph, size
	case size == 1 || unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.IsMark(r):
		return letter, size
	case unicode.Is(unicode.So, r):
		return emoji, size
	case unicode.IsSymbol(r):
		return joiner, size
	default:
		return stop, size
	}
}

// addChunk counts the words of a folded text without blanks, and their compound.
func addChunk(chunk []byte, t *tokenCounter) {
	word := 0            // where the current word starts
	previous := -1       // where the previous character starts if it is an ideograph
	first, last := -1, 0 // the chunk without the stops at its ends
	letters, alone := 0, false
	for i := 0; i < len(chunk); {
		class, size := letter, 0
		for i+size < len(chunk) && kindsOfBytes[chunk[i+size]] == 0 {
			size++
		}
		if size == 0 {
			class, size = classOf(chunk[i:])
		}
		end := i + size
		if class != stop {
			if last = end; first < 0 {
				first = i
			}
		}
		if class == letter {
			letters += size
			previous, i = -1, end
			continue
		}
		if word < i {
			t.Add(chunk[word:i], 1)
		}
		if class == ideograph || class == emoji {
			t.Add(chunk[i:end], 1)
			alone = true
		}
		if class == ideograph && previous >= 0 {
			t.Add(chunk[previous:end], 1)
		}
		if previous = -1; class == ideograph {
			previous = i
		}
		word, i = end, end
	}
	if word < len(chunk) {
		t.Add(chunk[word:], 1)
	}
	if size := last - first; letters > 0 && letters < size && size <= maxCompound && !alone {
		t.Add(chunk[first:last], 1)
	}
}

// isCompound reports whether a token is not a single word.
func isCompound(token []byte) bool {
	for len(token) > 0 {
		class, size := classOf(token)
		if class >= joiner {
			return true
		}
		token = token[size:]
	}
	return false
}
