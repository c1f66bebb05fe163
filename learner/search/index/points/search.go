package points

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/preload"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/cells"
)

// Nearest returns up to limit rows nearest to a vector, the nearest first, in dst if it has enough
// capacity. The scores are distances or cosines. With cells, it can miss a few rows.
// A partial vector is compared only in its own columns.
func (c *Column) Nearest(v *fv.Vector, limit int, dst []topk.Match) []topk.Match {
	return c.nearest(v, v.Partial(), limit, dst)
}

func (c *Column) nearest(v *fv.Vector, partial bool, limit int, dst []topk.Match) []topk.Match {
	s := c.newSearch()
	defer c.searches.Put(s)
	if partial && v.Len() > 0 { // a vector of zeros has no features that would name its column
		s.projects = s.projection.set(&c.features, v) < c.features.values
	}
	rest2 := s.setQuery(v)
	return s.run(rest2, limit, dst)
}

// NearestTo is like Nearest for the vector of a row.
func (c *Column) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	s := c.newSearch()
	defer c.searches.Put(s)
	c.setPoint(&s.query, c.rows.at(row), s.scale, 0)
	c.setPoint(&s.rounded, c.rows.at(row), s.scale, 0)
	return s.run(0, limit, dst)
}

// Coordinates returns the coordinates in which a vector is compared with rows. Features that
// no row has keep their values.
func (c *Column) Coordinates(v *fv.Vector) *fv.Vector {
	s := c.newSearch()
	defer c.searches.Put(s)
	dst := &fv.Vector{}
	s.builder.reset()
	for i := range v.Len() {
		if f, ok := c.known(v.Key(i), 0); ok && c.features.list[f].kind != plain {
			s.builder.add(f, c.features.list[f].kind, v.Value(i))
		} else {
			dst.Append(v.Key(i), v.Value(i))
		}
	}
	s.vectors[0] = s.builder.vector()
	c.setPoint(&s.query, &s.vectors[0], s.scale, 0)
	for i, f := range s.query.scaled.features {
		name := c.features.names.Name(f)
		dst.AppendString(name, s.query.scaled.values[i])
		if presence := s.query.presence[i]; presence != 0 {
			dst.AppendString(name+"?", presence)
		}
	}
	return dst
}

// known returns the number of a query's feature, or false if there is none or it cannot be scaled,
// because no row has it.
func (c *Column) known(name []byte, probably uint32) (uint32, bool) {
	f, ok := c.features.find(name, probably)
	return f, ok && (c.features.list[f].rows > 0 || c.features.list[f].kind == plain)
}

// search is one search, with reusable memory. It implements cells.Selection.
type search struct {
	column *Column
	scale  *scale

	builder builder
	vectors [2]vector // the query's vector, and its rounded version
	query   point
	rounded point     // the query for rows with a block, so that it is rounded as they were
	dense   []int16   // the codes of its block by feature; zeros between searches
	values  []float64 // like dense, for the original values
	row     point

	// projects reports whether rows have columns that must not count. Only a vectorIndex can then be used.
	projects   bool
	projection projection
	isolator   isolator

	cells    cells.Search
	reach    float64 // converts distances between points to distances between sketches
	rounding float64 // the error of distances between sketches

	products products
	best     topk.Smallest[float64] // selects rows by estimated distances

	top topk.Smallest[float64] // selects rows by squared distances
}

func (c *Column) newSearch() *search {
	s, ok := c.searches.Get().(*search)
	if !ok {
		s = &search{column: c}
	}
	s.scale = c.scale()
	s.projects = false
	return s
}

// setQuery sets the query, and returns the squared length of its features that no row has.
func (s *search) setQuery(v *fv.Vector) float64 {
	c := s.column
	s.builder.reset()
	next, rest2 := uint32(0), 0.0
	for i := range v.Len() {
		if f, ok := c.known(v.Key(i), next); ok {
			s.builder.add(f, c.features.list[f].kind, v.Value(i))
			next = f + 1
		} else if k, _ := fv.KindOf(v.Key(i)); k == standard {
			rest2++ // the feature has no unit, so only its presence counts
		} else {
			rest2 += square(v.Value(i))
		}
	}
	s.vectors[0] = s.builder.vector()
	s.vectors[1], _ = s.builder.round(s.vectors[0])
	c.setPoint(&s.query, &s.vectors[0], s.scale, rest2)
	c.setPoint(&s.rounded, &s.vectors[1], s.scale, rest2)
	return rest2 * square(s.query.factor)
}

// run returns the nearest rows. rest2 adds the same to all squared distances. It is added last,
// because it could hide their differences.
func (s *search) run(rest2 float64, limit int, dst []topk.Match) []topk.Match {
	c := s.column
	dst, limit = dst[:0], min(limit, c.Len())
	if limit <= 0 {
		return dst
	}
	if n := len(c.features.list); len(s.dense) < n {
		s.dense = make([]int16, n+n/8)
	}
	for f, code := range s.rounded.block.all {
		s.dense[f] = code
	}
	s.top.Reset(limit)
	switch x := c.index; {
	case x == nil || limit == c.Len():
		s.scan(0)
	case s.projects:
		s.searchByVector(limit)
	case x.inverted:
		x.postings.search(s, limit)
	default:
		x.frame.sketch(&s.query, &s.cells.Sketch)
		s.reach = reach(&s.query) / x.frame.unit
		s.rounding = 2*roundingError(&s.cells.Sketch) + s.rounded.block.roundingError()*s.rounded.factor/x.frame.unit
		x.cells.Visit(&s.cells, s)
	}
	for f := range s.rounded.block.all {
		s.dense[f] = 0
	}
	for _, item := range s.top.Sorted() {
		score := math.Sqrt(item.X + rest2)
		if c.cosine {
			score = max(1-round(item.X+rest2, distanceBits-2)/2, -1)
		}
		dst = append(dst, topk.Match{Row: int(item.Row), Score: score})
	}
	return dst
}

// scan considers the rows from first to the last.
func (s *search) scan(first int) {
	for row := first; row < s.column.Len(); row++ {
		s.Consider(uint32(row))
	}
}

// searchByVector selects the rows for a query that lacks some of their columns.
func (s *search) searchByVector(limit int) {
	if x := s.column.vectorIndexOf(s.projection.keys...); x != nil {
		x.search(s, limit)
	} else {
		s.scan(0)
	}
}

// reach returns the factor by which the radius of a search in cells is extended. With few
// dimensions, the codes hide more of the rows near its edge, and a wider search costs little.
func reach(q *point) float64 {
	const dimensions = 16
	if n := q.block.n + len(q.plain.features) + len(q.scaled.features); n <= dimensions {
		return 1 + 1/float64(max(n, 2))
	}
	return 1
}

// Consider implements cells.Selection.
func (s *search) Consider(row uint32) bool {
	v := s.column.rows.at(int(row))
	if s.projects {
		v = s.projection.of(v)
	}
	if v == nil {
		return false
	}

	s.column.setPoint(&s.row, v, s.scale, 0)
	q := &s.query
	if s.row.block.n > 0 {
		q = &s.rounded
	}
	return s.top.Add(round(s.row.distance2(q, s.dense), distanceBits), row)
}

// PreloadHeader implements cells.Preloader.
func (s *search) PreloadHeader(row uint32) {
	page := s.column.rows.pages[row/pageRows]
	preload.List(page[row%pageRows:][:1])
}

// PreloadValues implements cells.Preloader.
func (s *search) PreloadValues(row uint32) { preload.List(s.column.rows.at(int(row)).block.runs) }

// Bound implements cells.Selection.
func (s *search) Bound() float32 { return s.boundOf(math.Sqrt(lastOf(&s.top))) }

// boundOf returns the largest squared distance between the sketches of points at a distance.
func (s *search) boundOf(distance float64) float32 {
	bound := square(distance*s.reach + s.rounding)
	if bound > math.MaxFloat32 {
		return float32(math.Inf(1))
	}
	return float32(bound)
}

// lastOf returns the score of the last row of a full selection, or else infinity.
func lastOf(top *topk.Smallest[float64]) float64 {
	if last, full := top.Last(); full {
		return last.X
	}
	return math.Inf(1)
}

// distanceBits is the precision of squared distances. The further bits are noise, which would
// decide the order of rows at the same distance.
const distanceBits = 44

// round rounds a number that is not negative to a number of bits after the leading one.
func round(x float64, bits uint) float64 {
	dropped := 52 - bits
	return math.Float64frombits((math.Float64bits(x) + 1<<(dropped-1)) >> dropped << dropped)
}
