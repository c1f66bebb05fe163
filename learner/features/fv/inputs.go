package fv

import (
	"math"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/words"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// Input is the value of a column that is a number or a category, for a neural network.
type Input struct {
	Key  []byte // the column's key
	Hash uint64 // the hash of the key, and for a category also of its value

	IsNumber bool
	Number   float64
	Scale    Scale // the scale of the column's numbers
}

// Scale standardizes numbers.
type Scale struct{ Center, Unit float64 }

// Score returns a number in units from the center, or 0 if there is no unit yet.
func (s Scale) Score(x float64) float64 {
	if !(s.Unit > 0) {
		return 0
	}
	return (x - s.Center) / s.Unit
}

// InputHash continues a hash with b. It is part of the format of models.
func InputHash(h uint64, b []byte) uint64 {
	const prime = 1099511628211 // the FNV prime
	for _, c := range b {
		h = (h ^ uint64(c)) * prime
	}
	return layers.Scramble(h + uint64(len(b)))
}

// MaxInputs is the largest number of inputs of a datum that the network handles.
const MaxInputs = 512

// addInputs sets the inputs of a network from the numbers, times and categories among the cells. The
// inputs of a column follow each other. Beyond MaxInputs, some may be missing.
func (v *Vector) addInputs(cells []columns.Cell, s *scratch) {
	for i := 0; i < len(cells) && len(v.Inputs) <= MaxInputs; i++ {
		x := &cells[i]
		measured := (x.Kind == cell.Number || x.Kind == cell.Time) && x.Recorded
		if x.Kind != cell.Category && !measured {
			continue
		}
		start := len(v.inputKeys)
		v.inputKeys = append(v.inputKeys, x.Key...)
		key, hash := v.inputKeys[start:len(v.inputKeys):len(v.inputKeys)], InputHash(0, x.Key)
		category := func(hash uint64) { v.Inputs = append(v.Inputs, Input{Key: key, Hash: hash}) }
		if x.Kind == cell.Category {
			category(s.hashWords(hash, x.Text))
			continue
		}
		sentinel := x.Kind == cell.Number && x.Place(x.Number) == columns.Sentinel
		if !sentinel {
			v.Inputs = append(v.Inputs, Input{Key: key, Hash: hash, IsNumber: true, Number: x.Number,
				Scale: Scale{Center: x.Center, Unit: x.Unit}})
		}
		switch {
		case x.Kind == cell.Time:
			t := x.Clock()
			category(InputHash(hash, []byte{'h', byte(t.Hour())}))
			category(InputHash(hash, []byte{'d', byte(t.Weekday())}))
		case sentinel || x.Coded && x.Number == math.Trunc(x.Number):
			var text [32]byte
			category(InputHash(hash, cell.AppendNumber(text[:0], x.Number)))
		}
	}
}

// hashWords continues a hash with the words of a category, so that all its spellings get the same hash.
func (s *scratch) hashWords(hash uint64, text []byte) (sum uint64) {
	if words.IsLower(text) {
		return InputHash(hash, text)
	}
	s.tokens.reset()
	s.words.Split(text, &s.tokens)
	for _, t := range s.tokens.tokens {
		sum += InputHash(hash, t.bytes)
	}
	return sum
}
