package neural

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// suits reports whether the network can add anything to a linear model of these inputs.
func suits(inputs []fv.Input) bool {
	return len(inputs) <= fv.MaxInputs && (len(inputs) > 1 || len(inputs) == 1 && inputs[0].IsNumber)
}

const (
	// A number activates the two nearest of the knots, so that the first layer learns any piecewise
	// linear function of it.
	knots     = 24
	knotValue = 0.8
	furthest  = 5 // the limit of a standardized number, in standard deviations
	// usualInputs is the number of inputs beyond which they are scaled down.
	usualInputs = 16
)

// signal is the value for a slot of the first layer.
type signal struct {
	slot uint32
	x    float32
}

// signals are the first layer's inputs for one datum.
type signals struct {
	list   []signal
	factor float64
}

// begin starts with the constant, for a datum with n inputs.
func (s *signals) begin(n int) {
	s.list, s.factor = append(s.list[:0], signal{0, 1}), min(1, math.Sqrt(usualInputs/float64(n)))
}

func (s *signals) addCategory(hash uint64) {
	s.list = append(s.list, signal{uint32(hash % valueSlots), float32(s.factor)})
}

func (s *signals) addNumber(hash uint64, z float64) {
	z = min(max(z, -furthest), furthest)
	position := (1 + z/math.Sqrt(1+float64(z*z))) * (knots / 2)
	knot := uint64(position)
	upper := position - float64(knot)
	slot := func(knot uint64) uint32 { return valueSlots + uint32((hash+knot*(hash>>32|1))%knotSlots) }
	s.list = append(s.list, signal{uint32(hash % valueSlots), float32(z * s.factor)},
		signal{slot(knot), float32((1 - upper) * knotValue * s.factor)}, signal{slot(knot + 1), float32(upper * knotValue * s.factor)})
}

// set sets the signals of a datum, without the inputs of the column whose key is without.
func (s *signals) set(inputs []fv.Input, without []byte) {
	s.begin(len(inputs))
	for i := range inputs {
		switch in := &inputs[i]; {
		case without != nil && string(in.Key) == string(without):
		case in.IsNumber:
			s.addNumber(in.Hash, in.Scale.Score(in.Number))
		default:
			s.addCategory(in.Hash)
		}
	}
}
