package fv

import (
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/learner/features/words"
)

// addWords counts the words of a text. In scripts that put no spaces between
// words, such as Japanese, these are the characters and all pairs of neighbors.
func (t *tokenCounter) addWords(text []byte) {
	for word, rest := nextWord(text); len(word) > 0 && !t.full; word, rest = nextWord(rest) {
		if isASCII(word) {
			t.add(word)
		} else {
			t.addParts(word)
		}
	}
}

func isASCII(b []byte) bool {
	var all byte
	for _, c := range b {
		all |= c
	}
	return all < utf8.RuneSelf
}

// addParts counts the parts of a word that may be written in several scripts.
func (t *tokenCounter) addParts(word []byte) {
	spaced := 0    // where the current part of a script with spaces starts
	previous := -1 // where the previous character starts if it is of another script
	for i := 0; i < len(word); {
		r, size := utf8.DecodeRune(word[i:])
		end := i + size
		switch words.ScriptOf(r) {
		case words.WithSpaces:
			previous = -1
		case words.WithoutSpaces:
			if spaced < i {
				t.add(word[spaced:i])
			}
			t.add(word[i:end])
			if previous >= 0 {
				t.add(word[previous:end])
			}
			spaced, previous = end, i
		case words.Punctuation:
			if spaced < i {
				t.add(word[spaced:i])
			}
			spaced, previous = end, -1
		}
		i = end
	}
	if spaced < len(word) {
		t.add(word[spaced:])
	}
}

// Word implements words.Sink.
func (t *tokenCounter) Word(word []byte, inText bool) {
	if inText {
		t.add(word)
	} else {
		t.Add(word, 1)
	}
}

// Full implements words.Sink.
func (t *tokenCounter) Full() bool { return t.full }
