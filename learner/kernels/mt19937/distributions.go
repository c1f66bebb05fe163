package mt19937

import "math"

// IntRange returns a number in [low, high), or low if the range is empty. In
// either case it consumes two outputs.
func (s *Source) IntRange(low, high int) int { return low + s.Intn(high-low) }

// Gauss returns a normally distributed number with mean 0 and standard
// deviation 1, by the method of Box and Muller (Annals of Mathematical
// Statistics 29(2), 1958). Every other call consumes four outputs and computes
// two numbers; the next call returns the second.
func (s *Source) Gauss() float64 {
	if s.hasSpare {
		s.hasSpare = false
		return s.spare
	}
	u, v := 1-s.Float64(), 1-s.Float64()
	m := math.Sqrt(-2 * math.Log(u))
	sin, cos := math.Sincos(2 * math.Pi * v)
	s.spare, s.hasSpare = m*cos, true
	return m * sin
}

// Gamma returns a gamma-distributed number with the given shape and scale 1. It
// uses the method of Ahrens and Dieter (Computing 12, 1974) for shapes up to 1,
// and that of Marsaglia and Tsang (ACM TOMS 26(3), 2000) above. The result is
// undefined, and may be NaN, unless the shape is positive.
func (s *Source) Gamma(shape float64) float64 {
	if shape <= 1 {
		return s.gammaSmall(shape)
	}
	return s.gammaLarge(shape)
}

// maxTries is the number of rejected samples after which Gamma gives up. For
// valid shapes, fewer than half of the samples are rejected; for others, all
// may be.
const maxTries = 1 << 14

func (s *Source) gammaSmall(shape float64) float64 {
	const e = 2.718281828 // truncated as in the original, for the same results
	c := e / (shape + e)
	for range maxTries {
		u, v := s.Float64(), s.Float64()
		if u < c {
			if x := math.Pow(u/c, 1/shape); math.Log(v) <= -x {
				return x
			}
			continue
		}
		if x := -math.Log((1 - u) / float64(c*shape)); math.Log(v) <= float64((shape-1)*math.Log(x)) {
			return x
		}
	}
	return math.NaN()
}

func (s *Source) gammaLarge(shape float64) float64 {
	c1 := shape - 1.0/3
	c2 := 1 / math.Sqrt(float64(9*c1))
	for range maxTries {
		z := s.Gauss()
		if float64(c2*z) <= -1 {
			continue
		}
		t := 1 + float64(c2*z)
		v := t * t * t
		u := s.Float64()
		z2 := float64(z * z)
		if u < 1-float64(0.0331*z2*z2) ||
			math.Log(u) < float64(0.5*z2)+float64(c1*(1-v+math.Log(v))) {
			return c1 * v
		}
	}
	return math.NaN()
}

// Beta returns a beta-distributed number: x/(x+y), where x and y are the
// results of Gamma(a) and Gamma(b).
func (s *Source) Beta(a, b float64) float64 {
	x := s.Gamma(a)
	y := s.Gamma(b)
	return x / (x + y)
}
