package gmm

import "github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"

// vector is a vector's values by dimension.
type vector []cell

type cell struct {
	dim   int32
	value float64
}

// space maps features to dimensions.
type space struct {
	dims  []uint32 // the feature of every dimension, in the order of appearance
	index []int32  // the dimension of every feature, -1 for none
	used  []int32  // the dimensions in which some vector has a value
}

// newSpace numbers the features of a sample in the order in which they appear.
//
// If original is set, a vector with a new feature loses its values before that
// feature, as in the original.
func newSpace(s *sparse.Sample, original bool) (p space, vectors []vector) {
	p.index, vectors = make([]int32, s.Keys().Len()), make([]vector, s.Len())
	for i := range p.index {
		p.index[i] = -1
	}
	total := 0
	for i := range s.Len() {
		total += len(s.Row(i).Values)
	}
	cells := make(vector, 0, total)
	for i := range s.Len() {
		v := s.Vector(s.Row(i))
		start := len(cells)
		for j, key := range v.Keys {
			if p.index[key] < 0 {
				p.index[key] = int32(len(p.dims))
				p.dims = append(p.dims, key)
				if original {
					cells = cells[:start]
				}
			}
			cells = append(cells, cell{p.index[key], v.Values[j]})
		}
		vectors[i] = cells[start:len(cells):len(cells)]
	}
	has := make([]bool, len(p.dims))
	for _, x := range cells {
		has[x.dim] = true
	}
	for dim, ok := range has {
		if ok {
			p.used = append(p.used, int32(dim))
		}
	}
	return p, vectors
}
