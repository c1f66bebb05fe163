// Package words finds the words of a text from edition 2 on, regardless of case, punctuation and
// Unicode forms. Words that are joined by symbols, as in "A+", "10.0.0.1" or "<=50K", also count
// together as a compound. Stored models depend on every detail.
package words

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Sink receives words.
type Sink interface {
	// Word receives the next word. If it is not part of the text, it is only valid during the call.
	Word(word []byte, inText bool)
	// Full reports whether the rest of the text can be left out.
	Full() bool
}

// Splitter finds words. It is reused from text to text, and its zero value is ready to use.
type Splitter struct {
	folder           *cases.Caser
	composed, folded []byte
	sink             Sink
	found            bool // whether the text had a word so far
}

// Size returns the bytes of memory that the splitter keeps.
func (w *Splitter) Size() int { return cap(w.folded) }

func (w *Splitter) emit(word []byte, inText bool) {
	w.found = true
	w.sink.Word(word, inText)
}

const (
	maxCompound = 64   // bytes
	maxPiece    = 4096 // bytes that are normalized at once, which can make them 11 times as many
)

// Split passes the words of a text to a sink. A text without words, such as "?!", is a word itself.
func (w *Splitter) Split(text []byte, to Sink) {
	w.sink, w.found = to, false
	for rest := text; len(rest) > 0 && !to.Full(); {
		var chunk []byte
		var has byteKinds
		switch chunk, has, rest = nextChunk(rest); {
		case len(chunk) == 0:
			continue
		case has == 0:
			w.emit(chunk, true)
			continue
		case has == symbol:
			w.addChunk(chunk)
			continue
		case has&nonASCII == 0:
			w.folded = append(w.folded[:0], chunk...)
			for i, c := range w.folded {
				w.folded[i] = c | byte(kindsOfBytes[c]&upper)
			}
			if has == upper {
				w.emit(w.folded, false)
			} else {
				w.addChunk(w.folded)
			}
			continue
		}
		for len(chunk) > 0 && !to.Full() {
			n := min(len(chunk), maxPiece)
			for n < len(chunk) && n > maxPiece-utf8.UTFMax && !utf8.RuneStart(chunk[n]) {
				n--
			}
			for part := range bytes.FieldsSeq(w.fold(chunk[:n])) {
				w.addChunk(part)
			}
			chunk = chunk[n:]
		}
	}
	if !w.found && len(text) > 0 && len(text) <= maxCompound {
		w.emit(text, true)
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
		case c == ' ' || '\t' <= c && c <= '\r':
			kinds[c] = blank
		case unicode.IsUpper(r):
			kinds[c] = upper
		case asciiClasses[c] != letter:
			kinds[c] = symbol
		}
	}
	return kinds
}()

// nextChunk returns the first run of bytes without blanks, their kinds, and the text after it.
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

// IsLower reports whether a text is one word of digits and lower-case ASCII letters.
func IsLower(text []byte) bool {
	word, has, _ := nextChunk(text)
	return has == 0 && len(word) == len(text) && len(text) > 0
}

// fold returns a text in Unicode's form NFKC, without case and invisible characters.
func (w *Splitter) fold(text []byte) []byte {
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
	letter    class = iota // a letter or a digit: part of a word
	ideograph              // in a script without spaces: a word by itself, and paired with its neighbor
	emoji                  // always a word by itself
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
	case ScriptOf(r) == WithoutSpaces:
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

// addChunk emits the words of a folded text without blanks, and their compound.
func (w *Splitter) addChunk(chunk []byte) {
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
			last = end
			if first < 0 {
				first = i
			}
		}
		if class == letter {
			letters += size
			previous, i = -1, end
			continue
		}
		if word < i {
			w.emit(chunk[word:i], false)
		}
		if class == ideograph || class == emoji {
			w.emit(chunk[i:end], false)
			alone = true
		}
		if class == ideograph && previous >= 0 {
			w.emit(chunk[previous:end], false)
		}
		previous = -1
		if class == ideograph {
			previous = i
		}
		word, i = end, end
	}
	if word < len(chunk) {
		w.emit(chunk[word:], false)
	}
	if size := last - first; letters > 0 && letters < size && size <= maxCompound && !alone {
		w.emit(chunk[first:last], false)
	}
}

// IsCompound reports whether a token is not a single word.
func IsCompound(token []byte) bool {
	for len(token) > 0 {
		class, size := classOf(token)
		if class >= joiner {
			return true
		}
		token = token[size:]
	}
	return false
}
