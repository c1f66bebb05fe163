package rows

import (
	"bytes"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/learner/features/words"
)

// This file finds the n-grams of a text. Stored models depend on every detail.

const (
	maxPassage = 1024 // bytes; the rest of a text has no n-grams, which bounds their cost
	shortText  = 200  // characters; the share of the n-grams falls in longer texts, which have enough words

	// passageStart stands before the first word of a text, so that this word also forms a pair.
	passageStart = "^ "
)

// These numbers give pairs and sequences other hashes than words with the same bytes.
const pairSeed, sequenceSeed = 1, 2

// NGrams are the pairs of neighboring words in a text, and the sequences of characters within its words. They are
// among the row's words, but belong to no cell.
type NGrams struct {
	Key              *Key
	Pairs, Sequences Span
	Share            float32 // 1 in a short text, and less in a longer one

	passage []byte // the normalized text that contains all these n-grams
}

// Span delimits some words of a row.
type Span struct{ From, To int }

// WordOf returns the first word that has one of the sequences. In a script without spaces, that is the sequence itself.
func (g *NGrams) WordOf(sequence []byte) []byte {
	letters := bytes.TrimSpace(sequence)
	if isUnspaced(letters) {
		return letters
	}

	at := bytes.Index(g.passage, sequence)
	start := bytes.LastIndexByte(g.passage[:at+1], ' ') + 1
	word, _, _ := bytes.Cut(g.passage[start:], []byte(" "))
	return word
}

// addNGrams adds a text's n-grams to the row.
func (s *splitter) addNGrams(key *Key, text []byte, share float32) error {
	s.passage = passage{text: append(s.passage.text[:0], passageStart...)}
	s.Split(text, &s.passage)
	g := NGrams{Key: key, Share: share, passage: s.row.keep(s.passage.text)}

	s.start(Fold(key.Hash, pairSeed))
	s.addPairs(g.passage)
	g.Pairs = Span{s.first, len(s.row.Words)}

	s.start(Fold(key.Hash, sequenceSeed))
	s.addSequences(g.passage)
	g.Sequences = Span{s.first, len(s.row.Words)}

	s.row.NGrams = append(s.row.NGrams, g)
	return s.ended
}

// ngramShare returns NGrams.Share for a text.
func ngramShare(text []byte) float32 {
	return shortText / float32(max(utf8.RuneCount(text), shortText))
}

// addPairs adds the neighboring words of a passage, unless they are too long for a name.
func (s *splitter) addPairs(passage []byte) {
	first, second := 0, len(passageStart) // where the two words start
	for end := second; end < len(passage); end++ {
		if passage[end] != ' ' {
			continue
		}
		if end-first <= maxWord {
			s.Word(passage[first:end], true)
		}
		first, second = second, end+1
	}
}

// addSequences adds the character sequences of each word in a passage. The spaces around a word count as characters, so that
// its beginning and its ending are known as such.
func (s *splitter) addSequences(passage []byte) {
	before := len(passageStart) - 1
	for after := before + 1; after < len(passage); after++ {
		if passage[after] != ' ' {
			continue
		}

		word := passage[before : after+1]
		if bytes.ContainsFunc(word, isHangul) { // each character is a syllable of two or three letters
			s.addWindows(word[1:len(word)-1], 1)
			s.addWindows(word, 2)
		} else {
			s.addWindows(word, 3)
		}
		before = after
	}
}

// addWindows adds each run of n characters in a text.
func (s *splitter) addWindows(text []byte, n int) {
	start, end := 0, 0
	for count := 1; end < len(text); count++ {
		_, size := utf8.DecodeRune(text[end:])
		end += size
		if count < n {
			continue
		}

		s.Word(text[start:end], true)
		_, size = utf8.DecodeRune(text[start:])
		start += size
	}
}

// isHangul reports whether a character in Unicode's form NFKC is a Korean syllable or letter.
func isHangul(r rune) bool {
	syllable := 0xac00 <= r && r <= 0xd7a3
	letter := 0x1100 <= r && r <= 0x11ff
	return syllable || letter
}

// isUnspaced reports whether a word begins in a script without spaces.
func isUnspaced(word []byte) bool {
	first, _ := utf8.DecodeRune(word)
	return words.ScriptOf(first) == words.WithoutSpaces
}

// passage collects the first words of a text in their normal form, each followed by a space. A run of characters in a script
// without spaces is one word here.
type passage struct {
	text     []byte
	unspaced bool // whether the last word is in a script without spaces
}

// Full implements words.Sink.
func (p *passage) Full() bool { return len(p.text) >= maxPassage }

// Word implements words.Sink.
func (p *passage) Word(word []byte, _ bool) {
	if p.Full() || len(word) > maxWord {
		return
	}

	// Compounds and pairs of characters repeat what has come before them.
	unspaced := isUnspaced(word)
	if words.IsCompound(word) || unspaced && utf8.RuneCount(word) > 1 {
		return
	}

	if unspaced && p.unspaced {
		p.text = p.text[:len(p.text)-1]
	}
	p.text = append(append(p.text, word...), ' ')
	p.unspaced = unspaced
}
