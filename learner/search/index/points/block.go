package points

import "math"

// block contains many plain features, such as those of an embedding, in two bytes each.
type block struct {
	grid
	n           int     // how many codes there are
	sum, square float64 // the sum of the codes, and of their squares

	// runs are runs of features with consecutive numbers, in ascending order. Each has a header,
	// the number of its codes and the lower and upper half of its first feature, and then the
	// codes. If the base is 0, so is the code of an absent feature.
	runs []int16
}

// grid defines the values of codes: base + unit × code.
type grid struct{ base, unit float64 }

func (g grid) code(x float64) float64 { return math.RoundToEven((x - g.base) / g.unit) }

const (
	header   = 3
	maxRun   = math.MaxInt16
	maxCode  = math.MaxInt16
	maxZeros = 8 // the most zeros in a gap that does not end a run

	// many is the number of plain features from which a vector may be rounded.
	many = 32
)

// chooseGrid returns a grid for the values of plain features, or false if they need their full
// precision. Integers always keep it. Other numbers are only rounded if there are many, and if that
// keeps them apart.
func chooseGrid(values []float64) (g grid, lossy, ok bool) {
	if len(values) < many {
		return grid{}, false, false
	}
	lo, hi, fractions := values[0], values[0], 0
	for _, x := range values {
		if x < lo {
			lo = x
		}
		if x > hi {
			hi = x
		}
		if x != math.Trunc(x) {
			fractions++
		}
	}
	g = grid{unit: unitFor(max(-lo, hi))}
	if width := hi - lo; width > 0 && (lo > width || hi < -width) { // the values share a large offset
		g.unit = unitFor(width / 2)
		g.base = g.unit * math.Round((lo+hi)/2/g.unit)
	}
	const smallest = 1e-100 // smaller units could underflow
	if g.unit > 1 || g.unit < smallest {
		return grid{}, false, false
	}
	return g, fractions > 0, fractions == 0 || fractions >= many && !g.crowded(values)
}

// unitFor returns the smallest power of two in which a magnitude is a valid code, even if the base
// is rounded. Such a unit keeps integers exact.
func unitFor(magnitude float64) float64 {
	_, exponent := math.Frexp(max(magnitude/(maxCode-1), math.SmallestNonzeroFloat64))
	return math.Ldexp(1, exponent)
}

// crowded reports whether many values have nearly the same code, as small numbers next to a large
// one do.
func (g grid) crowded(values []float64) bool {
	const width = 64 // codes in a bin of the histogram
	var bins [2*(maxCode+1)/width + 1]int32
	most, perUnit := int32(max(4, len(values)/4)), 1/g.unit
	for _, x := range values {
		bin := &bins[(int((x-g.base)*perUnit)+maxCode+1+width/2)/width]
		if *bin++; *bin > most {
			return true
		}
	}
	return false
}

// blurs reports whether rounding a block's values has a noticeable effect on its squared distance
// from another vector.
func (b *block) blurs(distance2 float64) bool {
	const units = 16 // the smallest typical difference of a feature that can be rounded
	return distance2 > 0 && distance2 < float64(b.n)*square(units*b.unit)
}

// newBlock returns a block of codes in ascending order of features. It appends the runs to memory.
func newBlock(g grid, codes []entry, memory []int16) block {
	b := block{grid: g, runs: memory}
	run, next := -1, uint32(0) // the start of the last run, and the feature after it
	for _, e := range codes {
		code := int16(e.value)
		if code == 0 && g.base == 0 {
			continue
		}
		gap := int(e.feature - next)
		if run < 0 || gap > maxZeros || gap > 0 && g.base != 0 || int(b.runs[run])+gap >= maxRun {
			run, gap = len(b.runs), 0
			b.runs = append(b.runs, 0, int16(e.feature), int16(e.feature>>16))
		}
		for range gap {
			b.runs = append(b.runs, 0)
		}
		b.runs = append(b.runs, code)
		b.runs[run] += int16(gap + 1)
		b.n += gap + 1
		b.sum += float64(code)
		b.square += float64(code) * float64(code)
		next = e.feature + 1
	}
	return b
}

// cutRun returns the first feature and the codes of the first run, and the other runs.
func cutRun(runs []int16) (first uint32, codes, rest []int16) {
	end := header + int(runs[0])
	return uint32(uint16(runs[1])) | uint32(uint16(runs[2]))<<16, runs[header:end], runs[end:]
}

// all yields the features with their codes.
func (b *block) all(yield func(feature uint32, code int16) bool) {
	for runs := b.runs; len(runs) > 0; {
		first, codes, rest := cutRun(runs)
		for i, code := range codes {
			if (code != 0 || b.base != 0) && !yield(first+uint32(i), code) {
				return
			}
		}
		runs = rest
	}
}

// length2 returns the squared length.
func (b *block) length2() float64 {
	return b.base*(b.base*float64(b.n)+2*b.unit*b.sum) + b.unit*b.unit*b.square
}

// roundingError returns the typical distance from the values before rounding.
func (b *block) roundingError() float64 { return b.unit * math.Sqrt(float64(b.n)/12) }

// aligned reports whether distance2 can compare two blocks.
func (b *block) aligned(other *block) bool {
	if b.base == 0 && other.base == 0 {
		return true
	}
	if len(b.runs) != len(other.runs) {
		return false
	}
	for i := 0; i < len(b.runs); i += header + int(b.runs[i]) {
		if [header]int16(b.runs[i:]) != [header]int16(other.runs[i:]) {
			return false
		}
	}
	return true
}

// distance2 returns the squared distance between aligned blocks times factors. dense contains the
// codes of a by feature.
func (b *block) distance2(factor float64, a *block, factorA float64, dense []int16) float64 {
	product := int64(0)
	for runs := b.runs; len(runs) > 0; {
		first, codes, rest := cutRun(runs)
		product += dot(codes, dense[first:])
		runs = rest
	}
	// The conversions prevent fused operations, so that equal blocks have the distance 0.
	u, w := float64(a.unit*factorA), float64(b.unit*factor)
	offset := float64(a.base*factorA) - float64(b.base*factor)
	d2 := float64(u*u*a.square) + float64(w*w*b.square) - 2*float64(u*w*float64(product))
	return max(d2+offset*(offset*float64(b.n)+2*(u*a.sum-w*b.sum)), 0)
}

// dotGo returns the dot product of a and the start of b.
func dotGo(a, b []int16) int64 {
	var s, t int64
	for len(a) >= 8 && len(b) >= 8 {
		x, y := (*[8]int16)(a), (*[8]int16)(b)
		s += int64(x[0])*int64(y[0]) + int64(x[1])*int64(y[1]) + int64(x[2])*int64(y[2]) + int64(x[3])*int64(y[3])
		t += int64(x[4])*int64(y[4]) + int64(x[5])*int64(y[5]) + int64(x[6])*int64(y[6]) + int64(x[7])*int64(y[7])
		a, b = a[8:], b[8:]
	}
	b = b[:len(a)]
	for i, x := range a {
		s += int64(x) * int64(b[i])
	}
	return s + t
}
