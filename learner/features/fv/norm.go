package fv

import "math"

// Norm returns the Euclidean norm of a vector. Features with the same key are
// not summed first.
func (v *Vector) Norm() float64 { return math.Sqrt(v.Square()) }

// Square returns the squared Euclidean norm of a vector. Features with the same
// key are not summed first. Squares are added in the order of the features.
func (v *Vector) Square() float64 { return square(v.features) }

func square(features []feature) float64 {
	sum := 0.0
	for i := range features {
		x := features[i].value
		sum += float64(x * x)
	}
	return sum
}

// normalize scales features so that their Euclidean norm is length.
func normalize(features []feature, length float64) {
	norm := math.Sqrt(square(features)) / length
	if norm == 0 {
		return
	}
	for i := range features {
		features[i].value /= norm
	}
}
