package rows

import (
	"cmp"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/words"
)

// splitter adds the different words of a cell to a row, and counts them.
type splitter struct {
	words.Splitter
	call *engine.Call
	row  *Row

	seed   uint64 // the hash of the cell's key
	phrase uint64 // the hash of its words in their order
	first  int    // the index of the cell's first word in the row
	steps  int
	ended  error

	// slots is a hash table with the serial numbers of the cell's words, which begin at base+1. Smaller numbers are from
	// earlier cells and count as free slots, so the table never needs to be cleared.
	slots []uint64
	base  uint64

	passage passage
}

// maxWord is the number of a word's bytes that are kept for its name.
const maxWord = 64

func (s *splitter) begin(call *engine.Call, row *Row) { s.call, s.row, s.ended = call, row, nil }

// open adds a cell, which gets all words until close.
func (s *splitter) open(key *Key, kind cell.Kind) *Cell {
	s.start(key.Hash)
	return s.row.add(key, kind)
}

// start begins a list of different words, whose hashes depend on a seed.
func (s *splitter) start(seed uint64) {
	s.seed, s.phrase, s.first = seed, seed, len(s.row.Words)
	s.base += uint64(len(s.slots))
}

func (s *splitter) close(c *Cell) { c.From, c.To = s.first, len(s.row.Words) }

func (s *splitter) split(text []byte) error {
	s.Split(text, s)
	if len(s.row.Words) > maxSize {
		return cmp.Or(s.ended, errSize)
	}
	return s.ended
}

// Full implements words.Sink.
func (s *splitter) Full() bool { return s.ended != nil || len(s.row.Words) > maxSize }

// Word implements words.Sink.
func (s *splitter) Word(word []byte, inText bool) {
	if s.steps++; s.steps%4096 == 0 {
		s.ended = s.call.Check()
	}
	own := s.row.Words[s.first:]
	if 2*len(own) >= len(s.slots) {
		s.slots = make([]uint64, max(2*len(s.slots), 256))
		for i := range own {
			*s.find(own, own[i].Hash) = s.base + uint64(i) + 1
		}
	}
	hash := Hash(s.seed, word)
	s.phrase = Fold(s.phrase, hash)
	slot := s.find(own, hash)
	if *slot > s.base {
		own[*slot-s.base-1].Count++
		return
	}
	if len(s.row.Words) > maxSize {
		return
	}
	word = word[:min(len(word), maxWord)]
	if !inText {
		word = s.row.keep(word)
	}
	*slot = s.base + uint64(len(own)) + 1
	s.row.Words = append(s.row.Words, Word{Text: word, Hash: hash, Count: 1})
}

// find returns the slot of a hash, or the free one for it.
func (s *splitter) find(own []Word, hash uint64) *uint64 {
	for i, mask := hash*Spread>>32, uint64(len(s.slots)-1); ; i++ {
		if slot := &s.slots[i&mask]; *slot <= s.base || own[*slot-s.base-1].Hash == hash {
			return slot
		}
	}
}
