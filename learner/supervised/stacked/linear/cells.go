package linear

import "math"

// With many labels, two servers often see one word with different labels. They then change different cells, and an average
// would halve what each has learned. So the sum of a cell's steps is divided only by about the number of servers that have
// changed it noticeably, which is (Σ|step|)² / Σstep².

// furthestMean limits the result for a cell, as a multiple of the mean of the servers that have
// changed it. From 2 on, frequent features would diverge.
const furthestMean = 1.7

// cellFactor returns the factor for the sum of a cell's steps, from the sums of their absolute values and of their squares.
func cellFactor(size, squares float32) float32 {
	const tiny = 1e-30
	share := min((float64(squares)+tiny)/(float64(size)*float64(size)+tiny), 1) // 1 / the number of servers
	root := math.Sqrt(share)
	return float32(min(root*math.Sqrt(root), furthestMean*share)) // share to the power of 3/4, within the limit
}

// stepSizes has the sums for cellFactor. Most features are in a single diff, and need none.
type stepSizes struct {
	// sums is a table whose weights hold the sums of absolute steps, and whose lags hold the sums of their squares.
	sums table
	// places has the row in sums for each feature of the fold, or 0.
	places []uint32

	// The remaining fields are reusable memory.
	earlier change
	factors []float32
}

func newStepSizes() *stepSizes { return &stepSizes{sums: newWeights(1, true).tables[0]} }

// addByCell adds the change of a server to a wide sum, and overwrites x. Only its squares are
// weighted by the server's share. numbers is as for Fold.Add.
func (f *Fold) addByCell(id uint32, x *change, share float32, numbers []int) {
	s, r := f.sizes, &x.rows[0]
	if weight, lag := r[weightAt], r[lagAt]; weight != 0 || lag != 0 { // only a narrow diff has weights in its rows
		x.cells = append(x.cells, labeled{0, -weight / 2, -lag / 2}, labeled{1, weight / 2, lag / 2})
	}

	isFirst := int(id) > len(s.places)
	if isFirst {
		s.places = append(spacious(s.places, 1, cap(f.sum.index.hashes)-int(id)), 0)
	} else if s.places[id-1] == 0 { // the sum still is the step of the first server
		s.places[id-1] = uint32(len(s.sums.rows))
		s.sums.grow(len(s.sums.rows) + 1)
		s.earlier.set(f.sum.tables, id, whole)
		s.add(id, s.earlier.cells, nil, f.labels)
	}

	weighted := row{squaresAt: share * r[squaresAt], countAt: r[countAt]}
	f.sum.tables[0].merge(id, &weighted, x.cells, 1, numbers, f.labels)
	if !isFirst {
		s.add(id, x.cells, numbers, f.labels)
	}
}

// add adds the sizes of the steps in cells, which it overwrites. numbers and labels are as for table.merge.
func (s *stepSizes) add(id uint32, cells []labeled, numbers []int, labels int) {
	for i, c := range cells {
		cells[i].weight, cells[i].lag = abs(c.weight), c.weight*c.weight
	}
	s.sums.merge(s.places[id-1], &row{}, cells, 1, numbers, labels)
}

// resultByCell sets a change to the result for a feature.
func (f *Fold) resultByCell(id uint32, x *change) {
	s := f.sizes
	x.set(f.sum.tables, id, whole)
	x.rows[0][squaresAt] /= f.features[id-1].shares[0]
	if s.places[id-1] == 0 {
		return
	}

	if s.factors == nil {
		s.factors = make([]float32, f.labels+denseStep) // dense cells are padded
	}
	for _, c := range x.cells {
		s.factors[c.label] = 1
	}
	s.sums.each(s.places[id-1], func(label int, size, squares float32) { s.factors[label] = cellFactor(size, squares) })
	for i, c := range x.cells {
		x.cells[i].weight, x.cells[i].lag = c.weight*s.factors[c.label], c.lag*s.factors[c.label]
	}
}
