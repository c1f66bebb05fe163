package fv

import (
	"math"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/words"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
)

// addInputs sets the inputs of a network from the numbers, times and categories among the cells. The
// inputs of a column follow each other. Beyond neural.MaxInputs, some may be missing.
func (v *Vector) addInputs(cells []columns.Cell, s *scratch) {
	for i := 0; i < len(cells) && len(v.Inputs) <= neural.MaxInputs; i++ {
		x := &cells[i]
		if x.Kind != cell.Category && (x.Kind != cell.Number && x.Kind != cell.Time || !x.Recorded) {
			continue
		}
		start := len(v.inputKeys)
		v.inputKeys = append(v.inputKeys, x.Key...)
		key, hash := v.inputKeys[start:len(v.inputKeys):len(v.inputKeys)], neural.Hash(0, x.Key)
		category := func(hash uint64) { v.Inputs = append(v.Inputs, neural.Input{Key: key, Hash: hash}) }
		if x.Kind == cell.Category {
			category(s.hashWords(hash, x.Text))
			continue
		}
		sentinel := x.Kind == cell.Number && x.Place(x.Number) == columns.Sentinel
		if !sentinel {
			v.Inputs = append(v.Inputs, neural.Input{Key: key, Hash: hash, IsNumber: true, Number: x.Number,
				Scale: neural.Scale{Center: x.Center, Unit: x.Unit}})
		}
		switch {
		case x.Kind == cell.Time:
			t := x.Clock()
			category(neural.Hash(hash, []byte{'h', byte(t.Hour())}))
			category(neural.Hash(hash, []byte{'d', byte(t.Weekday())}))
		case sentinel || x.Coded && x.Number == math.Trunc(x.Number):
			var text [32]byte
			category(neural.Hash(hash, cell.AppendNumber(text[:0], x.Number)))
		}
	}
}

// hashWords continues a hash with the words of a category, so that all its spellings get the same.
func (s *scratch) hashWords(hash uint64, text []byte) (sum uint64) {
	if words.IsLower(text) {
		return neural.Hash(hash, text)
	}
	s.tokens.reset()
	s.words.Split(text, &s.tokens)
	for _, t := range s.tokens.tokens {
		sum += neural.Hash(hash, t.bytes)
	}
	return sum
}
