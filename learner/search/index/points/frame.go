package points

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/search/index/cells"
)

// frame is the origin and the unit of sketches. Sketches have single precision, which is only
// enough for coordinates relative to typical rows.
type frame struct {
	origin folded
	unit   float64
}

// folded is a point whose coordinates have been added to a fixed number of sums, with random signs.
type folded [cells.Size]float64

func (f *folded) set(p *point) {
	*f = folded{}
	for _, c := range p.coordinates() {
		shift := uint32(c.space) * (1<<30 + cells.Size/spaces)
		for i, feature := range c.features {
			at := feature + shift
			f[at%cells.Size] += math.Float64frombits(math.Float64bits(c.values[i]*c.factor) ^ uint64(cells.Sign(at))<<32)
		}
	}
}

func (f *folded) distance(other *folded) float64 {
	sum := 0.0
	for i, x := range f {
		sum += square(x - other[i])
	}
	return math.Sqrt(sum)
}

// frameRows is the number of rows from which a frame is estimated.
const frameRows = 15

// measureFrame returns a frame for the points of the present rows.
func (c *Column) measureFrame(pointOf func(row uint32) *point) frame {
	points := make([]folded, 0, frameRows)
	for row := range sample(c.Len(), frameRows) {
		points = append(points, folded{})
		points[len(points)-1].set(pointOf(uint32(row)))
	}
	return newFrame(points)
}

// newFrame returns a frame with the median of points as its origin, and their median distance from
// it as its unit.
func newFrame(points []folded) (f frame) {
	values := make([]float64, len(points))
	for j := range f.origin {
		for i := range points {
			values[i] = points[i][j]
		}
		slices.Sort(values)
		f.origin[j] = values[len(values)/2]
	}
	values = values[:0]
	for i := range points {
		if d := points[i].distance(&f.origin); d > 0 {
			values = append(values, d)
		}
	}
	f.unit = 1
	slices.Sort(values)
	if len(values) > 0 {
		f.unit = values[len(values)/2]
	}
	return f
}

// suits reports whether the frame is still precise enough for rows whose best frame is other.
func (f *frame) suits(other *frame) bool {
	const far, extreme = 1e3, 1e6
	return f.origin.distance(&other.origin) < far*other.unit &&
		f.unit < extreme*other.unit && other.unit < extreme*f.unit
}

// sketch sets s to the sketch of a point.
func (f *frame) sketch(p *point, s *cells.Sketch) {
	var sums folded
	sums.set(p)
	perUnit := 1 / f.unit
	for i, x := range &sums {
		s[i] = float32(clamp((x-f.origin[i])*perUnit, cells.Longest/cells.Size))
	}
	s.Rotate(1)
}

// roundingError returns how far a sketch may be from its exact position.
func roundingError(s *cells.Sketch) float64 {
	sum := float32(0)
	for _, x := range s {
		sum += x * x
	}
	const relative, underflow = 1e-6, 1e-15
	return relative*math.Sqrt(float64(sum)) + underflow
}
