// Package compact stores feature vectors in two bytes per number, with a
// relative error of 1/65,534 of their length, and computes distances from them.
package compact

import "math"

// Vector is a feature vector whose values are multiples of a unit. Features are
// identified by numbers.
type Vector struct {
	// Unit is the real value that a stored 1 stands for. It is 0 if all values are 0.
	Unit float64
	// Square is the sum of the squares of all values in units.
	Square float64

	// runs are runs of features with consecutive numbers. Each starts with a
	// header, the number of values in the lower runBits and the distance from the
	// end of the last run in the others, followed by the values in units.
	runs []int16
}

const (
	// Largest is the length of a vector in units, except for rounding.
	Largest = math.MaxInt16

	header  = 2 // the elements in the header of a run
	runBits = 10
	maxRun  = 1<<runBits - 1
	maxGap  = 1<<(32-runBits) - 1
)

// Length2 returns the squared length.
func (v *Vector) Length2() float64 { return v.Unit * v.Unit * v.Square }

// Clone returns a copy that uses no more memory than necessary.
func (v Vector) Clone() Vector {
	v.runs = append(make([]int16, 0, len(v.runs)), v.runs...)
	return v
}

// Normalize makes the length 1, unless it is 0. rest2 is the squared length of other features,
// which are not in the vector; Normalize returns its scaled value.
func (v *Vector) Normalize(rest2 float64) float64 {
	if v.Unit == 0 {
		return 0
	}
	rest := math.Sqrt(rest2) / v.Unit
	square := v.Square + rest*rest
	v.Unit = 1 / math.Sqrt(square)
	return rest * rest / square
}

// readHeader returns the number of values in the first run and the distance from the end of the
// previous run.
func readHeader(runs []int16) (values, gap int) {
	h := uint32(uint16(runs[0])) | uint32(uint16(runs[1]))<<16
	return int(h & maxRun), int(h >> runBits)
}

// All yields the features with their values in units. Some may be 0.
func (v *Vector) All(yield func(feature uint32, value int16) bool) {
	at := 0
	for runs := v.runs; len(runs) > 0; {
		n, gap := readHeader(runs)
		at += gap
		for _, x := range runs[header : header+n] {
			if !yield(uint32(at), x) {
				return
			}
			at++
		}
		runs = runs[header+n:]
	}
}

// Dense contains the values of a vector, in units, by feature. Further features
// are 0.
type Dense []int16

// Set adds the values of a vector to a Dense of zeros, which must be long enough
// for all vectors that it will be multiplied with.
func (d Dense) Set(v *Vector) {
	for f, x := range v.All {
		d[f] = x
	}
}

// Unset resets the values of a vector to 0.
func (d Dense) Unset(v *Vector) {
	for f := range v.All {
		d[f] = 0
	}
}

// Dot returns the dot product of the stored integers. Multiply it by the Unit of both vectors to get the real value.
func (d Dense) Dot(v *Vector) float64 {
	at, sum := 0, int32(0) // vectors are too short to overflow the sum
	for runs := v.runs; len(runs) > 0; {
		n, gap := readHeader(runs)
		at += gap
		sum += dot(runs[header:header+n], d[at:at+n])
		at += n
		runs = runs[header+n:]
	}
	return float64(sum)
}

// dot returns the dot product of slices of the same length.
func dot(a, b []int16) int32 {
	var s, t int32
	for len(a) >= 8 && len(b) >= 8 {
		x, y := (*[8]int16)(a), (*[8]int16)(b)
		s += int32(x[0])*int32(y[0]) + int32(x[1])*int32(y[1]) + int32(x[2])*int32(y[2]) + int32(x[3])*int32(y[3])
		t += int32(x[4])*int32(y[4]) + int32(x[5])*int32(y[5]) + int32(x[6])*int32(y[6]) + int32(x[7])*int32(y[7])
		a, b = a[8:], b[8:]
	}
	b = b[:len(a)]
	for i, x := range a {
		s += int32(x) * int32(b[i])
	}
	return s + t
}
