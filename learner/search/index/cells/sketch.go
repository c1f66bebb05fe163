package cells

import (
	"math"
	"math/bits"
)

// Sketch is a random projection of a vector. Distances between sketches approximate those between
// the vectors. So do distances between corresponding parts of sketches, times the square root of
// the number of parts.
type Sketch [Size]float32

const (
	// Size is how many numbers a sketch has.
	Size = 512

	words = Size / 64 // the 64-bit words in a code

	// Longest is the largest length of a vector in a sketch, so that squares of
	// distances are finite.
	Longest = 1e15
)

// signs are two lists of random signs.
var signs = func() (signs [2][Size]float32) {
	h := uint32(1)
	for i := range signs {
		for j := range signs[i] {
			h = mix(h + uint32(j))
			signs[i][j] = 1 - 2*float32(h>>31)
		}
	}
	return signs
}()

// mix returns a hash.
func mix(x uint32) uint32 {
	x *= 0x9e3779b1
	return (x ^ x>>15) * 0x85ebca6b
}

// Sign returns a random sign for a feature, in the upper bit.
func Sign(feature uint32) uint32 { return mix(feature) & (1 << 31) }

// Rotate completes a sketch and multiplies it by a factor. The caller has folded a vector into
// it: each value, with the feature's Sign, was added to the number feature mod Size. Random
// rotations distribute each of them over all numbers.
func (s *Sketch) Rotate(factor float32) {
	var other Sketch
	transform(&other, s, &signs[0])
	transform(s, &other, &signs[1])

	unit := factor / Size
	for j := range s {
		s[j] *= unit
	}
}

// transform sets dst to the Hadamard transform of src times signs, and overwrites src. That
// multiplies lengths by the root of Size.
func transform(dst, src *Sketch, signs *[Size]float32) {
	for j, sign := range signs {
		src[j] *= sign
	}
	transform8(dst, src)
	transform8(src, dst)
	transform8(dst, src)
}

// transform8 transforms each group of eight numbers. It also rotates the three octal digits of their indexes, so three
// calls transform along each digit and restore the order.
func transform8(dst, src *Sketch) {
	const groups = Size / 8
	for i := range groups {
		s := (*[8]float32)(src[8*i:])
		a0, a1, a2, a3 := s[0]+s[4], s[1]+s[5], s[2]+s[6], s[3]+s[7]
		a4, a5, a6, a7 := s[0]-s[4], s[1]-s[5], s[2]-s[6], s[3]-s[7]
		b0, b1, b2, b3 := a0+a2, a1+a3, a0-a2, a1-a3
		b4, b5, b6, b7 := a4+a6, a5+a7, a4-a6, a5-a7
		dst[i], dst[i+groups] = b0+b1, b0-b1
		dst[i+2*groups], dst[i+3*groups] = b2+b3, b2-b3
		dst[i+4*groups], dst[i+5*groups] = b4+b5, b4-b5
		dst[i+6*groups], dst[i+7*groups] = b6+b7, b6-b7
	}
}

// code contains a bit for each number of a sketch: whether it is less than the corresponding number
// of its cell's center.
type code [words]uint64

// compare returns the code of a sketch and its distance from the center.
func (s *Sketch) compare(center *Sketch) (c code, distance float32) {
	var sum float32
	for w := range c {
		a, b := (*[64]float32)(s[64*w:]), (*[64]float32)(center[64*w:])
		var word uint64
		for i := range a {
			d := a[i] - b[i]
			sum += d * d
			word = word>>1 | uint64(math.Float32bits(d)>>31)<<63
		}
		c[w] = word
	}
	return c, float32(math.Sqrt(float64(sum)))
}

// distance2 returns the squared distance between two parts of sketches.
func distance2(a, b *[part]float32) float32 { return sum2(a[:], b[:]) }

// quarter2 returns the squared distance between the first quarters of two parts.
func quarter2(a, b *[part]float32) float32 { return sum2(a[:part/4], b[:part/4]) }

// sum2 returns the sum of the squared differences.
func sum2(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for len(a) >= 8 && len(b) >= 8 {
		x, y := (*[8]float32)(a), (*[8]float32)(b)
		d0, d1, d2, d3 := x[0]-y[0], x[1]-y[1], x[2]-y[2], x[3]-y[3]
		d4, d5, d6, d7 := x[4]-y[4], x[5]-y[5], x[6]-y[6], x[7]-y[7]
		s0 += d0*d0 + d4*d4
		s1 += d1*d1 + d5*d5
		s2 += d2*d2 + d6*d6
		s3 += d3*d3 + d7*d7
		a, b = a[8:], b[8:]
	}
	return s0 + s1 + (s2 + s3)
}

// part is how many numbers of sketches are compared to find the nearest cells.
const part = 128

// cosines contains an upper bound on the cosine of the angle between two vectors
// by the number of bits in which their codes differ. The share of bits that
// differ is about the angle in units of π. It may be too high by z standard deviations.
func cosines(bits int, z float64) []float32 {
	list, n := make([]float32, bits+1), float64(bits)
	for h := range list {
		x := float64(h) / n
		share := (x + z*z/(2*n) - z*math.Sqrt(x*(1-x)/n+z*z/(4*n*n))) / (1 + z*z/n)
		list[h] = float32(math.Cos(math.Pi * max(share, 0)))
	}
	return list
}

// cosines256 and cosines512 are for the first half of a code and all of it.
var cosines256, cosines512 = cosines(Size/2, 2), cosines(Size, 2)

// differ returns the number of bits in which halves of codes differ.
func differ(a, b *[words / 2]uint64) int {
	return bits.OnesCount64(a[0]^b[0]) + bits.OnesCount64(a[1]^b[1]) + bits.OnesCount64(a[2]^b[2]) + bits.OnesCount64(a[3]^b[3])
}
