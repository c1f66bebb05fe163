package timeline

import "math/big"

// squares is the sum of a user's squared ratings. A loaded model must have the same sum, so rounding must not depend on the
// changes that led to it. A short history is summed in its order, and a long one without any rounding.
type squares struct {
	sum   float64
	exact *big.Float // nil for a short history
}

const (
	shortHistory = 512
	exactBits    = 320 // enough for the squares of ratings from 1/maxRating to maxRating
)

func square(rating float32) float64 { return float64(rating) * float64(rating) }

func squaresOf(entries []entry) (s squares) {
	if len(entries) > shortHistory {
		s.exact = new(big.Float).SetPrec(exactBits)
	}

	// Stars and counts add up without rounding anyway, which is much faster.
	const small = 1 << 20
	integers := 0.0
	for i := range entries {
		x := square(entries[i].rating)
		if s.exact != nil && x < small && x == float64(int32(x)) {
			integers += x
		} else {
			s.add(x)
		}
	}
	s.add(integers)
	return s
}

func (s *squares) add(x float64) {
	if s.exact == nil {
		s.sum += x
	} else {
		s.exact.Add(s.exact, big.NewFloat(x))
	}
}

// repair must be called after entries have changed. appended is whether all earlier entries have stayed in place.
func (s *squares) repair(entries []entry, appended bool) {
	long, wasLong := len(entries) > shortHistory, s.exact != nil
	if long != wasLong || !long && !appended {
		*s = squaresOf(entries)
	}
}

func (s *squares) value() float64 {
	if s.exact == nil {
		return s.sum
	}
	sum, _ := s.exact.Float64()
	return sum
}
