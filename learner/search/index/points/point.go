package points

import (
	"math"
	"slices"
)

// point is a vector in the coordinates of a scale, with reusable memory.
type point struct {
	block    *block
	plain    list      // the plain features that are not in the block
	scaled   list      // words and standardized numbers
	presence []float64 // the second coordinate of each scaled feature; 0 for words

	// factor multiplies all coordinates. For cosines, it makes the length 1, or is 0 if there is
	// no direction.
	factor float64

	decoded list        // the decoded values of the block
	keys    []keyLength // by key of words; zeros between calls
}

// keyLength is the squared length of the words of a key, before and after weighting.
type keyLength struct{ before, after float64 }

// setPoint sets p to the coordinates of a vector. rest2 is the squared length of a query's features
// that no row has.
func (c *Column) setPoint(p *point, v *vector, s *scale, rest2 float64) {
	var original list
	p.block, p.factor = &v.block, 1
	p.plain, original = v.parts()
	p.scale(original, s, &c.features)
	if !c.cosine {
		return
	}
	p.factor = 0
	if length2 := p.length2() + rest2; length2 > 0 {
		p.factor = 1 / math.Sqrt(length2)
	}
}

// scale sets the scaled coordinates. The words of each key keep their length, so that weights
// only matter within a text.
func (p *point) scale(original list, s *scale, t *features) {
	n := len(original.features)
	values, presence := slices.Grow(p.scaled.values[:0], n)[:n], slices.Grow(p.presence[:0], n)[:n]
	p.scaled, p.presence = list{original.features, values}, presence
	if len(p.keys) < t.keys.Len() {
		p.keys = make([]keyLength, 2*t.keys.Len())
	}
	words := false
	for i, number := range original.features {
		f, x := &t.list[number], original.values[i]
		a := s.axis(number, f)
		values[i], presence[i] = (x-a.center)*a.weight, a.presence
		if f.kind == word {
			words = true
			p.keys[f.key].before += x * x
			p.keys[f.key].after += values[i] * values[i]
		}
	}
	if !words {
		return
	}
	for i, number := range original.features {
		if f := &t.list[number]; f.kind == word && p.keys[f.key].after > 0 {
			values[i] *= math.Sqrt(p.keys[f.key].before / p.keys[f.key].after)
		}
	}
	for _, number := range original.features {
		p.keys[t.list[number].key] = keyLength{}
	}
}

// length returns the length with the factor.
func (p *point) length() float64 {
	if p.factor == 0 {
		return 1
	}
	return math.Sqrt(p.length2()) * p.factor
}

// length2 returns the squared length without the factor.
func (p *point) length2() float64 {
	return p.block.length2() + sumOfSquares(p.plain.values) + sumOfSquares(p.scaled.values) + sumOfSquares(p.presence)
}

func sumOfSquares(values []float64) (sum float64) {
	for _, x := range values {
		sum += x * x
	}
	return sum
}

// plainList returns all plain features. Further features may be among them, with the value 0.
func (p *point) plainList() list {
	if p.block.n == 0 {
		return p.plain
	}
	b, n := p.block, 0
	features, values := slices.Grow(p.decoded.features[:0], b.n)[:b.n], slices.Grow(p.decoded.values[:0], b.n)[:b.n]
	for runs := b.runs; len(runs) > 0; {
		first, codes, rest := cutRun(runs)
		for i, code := range codes {
			features[n+i], values[n+i] = first+uint32(i), b.base+b.unit*float64(code)
		}
		runs, n = rest, n+len(codes)
	}
	p.decoded = list{features, values}
	return p.decoded
}

// The spaces of coordinates. In each, they are numbered by feature.
const (
	valueSpace = iota
	presenceSpace
	voidSpace // has a single coordinate, which only vectors without a direction have
	spaces
)

// coordinates are some coordinates of a point: the values of a list times a factor.
type coordinates struct {
	list
	space  int
	factor float64
}

var void = coordinates{list{[]uint32{0}, []float64{1}}, voidSpace, 1}

// coordinates returns all coordinates. Some may be 0.
func (p *point) coordinates() [3]coordinates {
	if p.factor == 0 {
		return [3]coordinates{void}
	}
	return [3]coordinates{
		{p.plainList(), valueSpace, p.factor},
		{p.scaled, valueSpace, p.factor},
		{list{p.scaled.features, p.presence}, presenceSpace, p.factor},
	}
}

// distance2 returns the squared distance from a query, whose block's codes are in dense. It is
// computed from differences, so large common values do not hide small ones.
func (p *point) distance2(q *point, dense []int16) float64 {
	d2 := 0.0
	if (p.factor == 0) != (q.factor == 0) {
		d2 = 1 // the coordinate of vectors without a direction
	}
	if len(p.plain.features)+len(q.plain.features) == 0 && p.block.aligned(q.block) {
		d2 += p.block.distance2(p.factor, q.block, q.factor, dense)
	} else {
		d2 += listDistance2(p.plainList(), p.factor, q.plainList(), q.factor)
	}
	if len(p.presence)+len(q.presence) == 0 {
		return d2
	}
	return d2 + listDistance2(p.scaled, p.factor, q.scaled, q.factor) +
		listDistance2(list{p.scaled.features, p.presence}, p.factor, list{q.scaled.features, q.presence}, q.factor)
}

// listDistance2 returns the squared distance between sorted lists times factors.
func listDistance2(a list, factorA float64, b list, factorB float64) (sum float64) {
	i, j := 0, 0
	for i < len(a.features) && j < len(b.features) {
		// The conversions prevent fused operations, so that equal lists have the distance 0.
		x, y := float64(a.values[i]*factorA), float64(b.values[j]*factorB)
		switch f, g := a.features[i], b.features[j]; {
		case f == g:
			sum += (x - y) * (x - y)
			i++
			j++
		case f < g:
			sum += x * x
			i++
		default:
			sum += y * y
			j++
		}
	}
	return sum + sumOfSquares(a.values[i:])*factorA*factorA + sumOfSquares(b.values[j:])*factorB*factorB
}
