package fv

import "slices"

// products adds the products of all pairs of a set of features, including the squares. Most rows of
// a table have the same factors, so it keeps the keys of their products. The zero value is ready to
// use.
type products struct {
	factors []byte // the keys of the last factors
	lengths []int  // the length of each key in factors
	keys    []byte // the keys of the factors' products
}

// keptProductKeys is the total length of the keys of products up to which they are kept.
const keptProductKeys = 1 << 16

// add adds the products of the features of v at the indexes in factors.
func (p *products) add(v *Vector, factors []int32) {
	count, start := len(factors)*(len(factors)+1)/2, len(v.keys)
	if !p.has(v, factors) || v.exceeds(len(p.keys)) || v.Len()+count+v.reserved > maxFeatures {
		for n, i := range factors {
			for _, j := range factors[:n+1] {
				v.addPair(product(v.Value(int(i)), v.Value(int(j)), i == j), int(j), int(i), "")
			}
		}
		p.keep(v, factors, v.keys[start:])
		return
	}
	v.keys = append(v.keys, p.keys...)
	all, end := slices.Grow(v.features, count), uint32(start)
	for n, i := range factors {
		x, length := all[i].value, p.lengths[n]+len("&")
		for m, j := range factors[:n+1] {
			key := span{end, end + uint32(p.lengths[m]+length)}
			all, end = append(all, feature{key, product(x, all[j].value, i == j)}), key.end
		}
	}
	v.features = all
}

// product returns the value of the product of two standardized numbers.
func product(x, y float64, square bool) float64 {
	x *= y
	if square {
		x-- // the mean of the squares is 1
	}
	return productWeight * clamp(x)
}

// clamp limits a standardized number. The builtins min and max take longer for floats.
func clamp(x float64) float64 {
	switch {
	case x > furthest:
		return furthest
	case x < -furthest:
		return -furthest
	}
	return x
}

// has reports whether the cached keys belong to the products of these factors.
func (p *products) has(v *Vector, factors []int32) bool {
	if len(factors) != len(p.lengths) {
		return false
	}
	rest := p.factors
	for n, i := range factors {
		if string(v.Key(int(i))) != string(rest[:p.lengths[n]]) {
			return false
		}
		rest = rest[p.lengths[n]:]
	}
	return true
}

// keep caches the keys of the factors and of their products, unless the keys are incomplete or too long.
func (p *products) keep(v *Vector, factors []int32, keys []byte) {
	p.factors, p.lengths, p.keys = p.factors[:0], p.lengths[:0], p.keys[:0]
	if v.full || len(keys) > keptProductKeys {
		return
	}
	for _, i := range factors {
		key := v.Key(int(i))
		p.factors, p.lengths = append(p.factors, key...), append(p.lengths, len(key))
	}
	p.keys = append(p.keys, keys...)
}
