package points

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/search/index/cells"
)

// vectorIndex proposes candidates by one vector of the rows. It serves the queries that lack some of the
// rows' columns, for which the main index is of no use: the main index groups rows by all columns, and a date
// can outweigh an embedding. A vectorIndex follows from the rows, and is not stored.
type vectorIndex struct {
	column *Column
	key    uint32
	frame  frame
	codes  cells.List // the codes of the rows that have been indexed so far
	due    int        // the rows to add before a drift may replace the index; this bounds the cost per change

	isolator isolator // reusable buffer for updates
	sketch   cells.Sketch
}

const (
	// maxVectorIndexes limits the number of a column's indexed vectors.
	maxVectorIndexes = 8
	// leastElements is how many elements of a vector the average row must have. With fewer, the codes would take more
	// memory than the vector.
	leastElements = 4
	// codingPace is the number of rows that one change adds to a new vectorIndex, which takes less than a second.
	codingPace = 1 << 17
)

// reviewVectorIndexes gives an index to each frequent vector beside which rows have other values. It keeps an index after
// these values have gone, because they may come and go with a single row.
func (c *Column) reviewVectorIndexes() {
	c.vectorIndexes = slices.DeleteFunc(c.vectorIndexes, func(x *vectorIndex) bool {
		isRare := 2*c.features.byKey[x.key].plain < leastElements*c.Len()
		return isRare || x.due <= 0 && x.hasDrifted()
	})

	c.soleVector = nil
	for key, count := range c.features.byKey {
		switch {
		case count.plain < leastElements*c.Len() || c.vectorIndexOf(uint32(key)) != nil:
		case count.all == c.features.values:
			c.soleVector = new(key)
		case len(c.vectorIndexes) < maxVectorIndexes:
			x := &vectorIndex{column: c, key: uint32(key), due: c.Len() * 3 / 2}
			x.frame = x.measureFrame()
			c.vectorIndexes = append(c.vectorIndexes, x)
		}
	}
}

// extendVectorIndexes adds up to the given number of rows to each vector index. The first value
// beside a vector starts its index at once, because the next review may never come.
func (c *Column) extendVectorIndexes(rows int) {
	if c.soleVector != nil && c.features.byKey[*c.soleVector].all < c.features.values {
		c.reviewVectorIndexes()
	}

	for _, x := range c.vectorIndexes {
		end := min(x.codes.Len()+rows, c.Len())
		for row := x.codes.Len(); row < end; row++ {
			x.enter(row)
		}
	}
}

// vectorIndexOf returns the index of a vector that has one of the keys, or nil.
func (c *Column) vectorIndexOf(keys ...uint32) *vectorIndex {
	for _, x := range c.vectorIndexes {
		if slices.Contains(keys, x.key) {
			return x
		}
	}
	return nil
}

func (x *vectorIndex) enter(row int) {
	x.frame.sketch(x.isolator.pointOf(x, x.column.rows.at(row)), &x.sketch)
	x.codes.Set(row, &x.sketch)
	x.due--
}

// measureFrame returns a frame for the present rows.
func (x *vectorIndex) measureFrame() frame {
	return x.column.measureFrame(func(row uint32) *point { return x.isolator.pointOf(x, x.column.rows.at(int(row))) })
}

// hasDrifted reports whether the rows have moved away from the origin. Codes describe directions
// from the origin, so the codes of such rows would all be alike.
func (x *vectorIndex) hasDrifted() bool {
	const far = 3
	now := x.measureFrame()
	return !x.frame.suits(&now) || x.frame.origin.distance(&now.origin) > far*now.unit
}

// isolator reduces rows and queries to one vector, with reusable memory.
type isolator struct {
	projection projection
	point      point
	empty      vector
}

// pointOf returns the point that has only the vector of an index. It is valid until the next call.
func (i *isolator) pointOf(x *vectorIndex, v *vector) *point {
	i.projection.setKey(&x.column.features, x.key)
	isolated := cmp.Or(i.projection.of(v), &i.empty)
	x.column.setPoint(&i.point, isolated, nil, 0) // the elements of vectors need no scale
	return &i.point
}

// search passes the candidates for a query to s.
func (x *vectorIndex) search(s *search, limit int) {
	own := s.isolator.pointOf(x, &s.vectors[0])
	x.frame.sketch(own, &s.cells.Sketch)
	s.reach = reach(own) / x.frame.unit
	s.rounding = 2*roundingError(&s.cells.Sketch) + s.rounded.block.roundingError()*own.factor/x.frame.unit

	var selection cells.Selection = s
	if x.column.cosine && !s.projection.isOneColumn() {
		selection = angular{s, math.Sqrt(own.length2()) * s.query.factor}
	}
	x.codes.Visit(&s.cells, limit, selection)
	s.scan(x.codes.Len())
}

// angular is a search by the cosine whose query has more than the indexed vector. The distance between the directions
// of the vectors alone is then not a lower bound on the whole distance, unlike with Euclidean distances.
type angular struct {
	*search
	share float64 // the length of the vector in the normalized query
}

// Bound implements cells.Selection. A row whose vector is at an acute angle has a distance of at least share·sin(angle).
func (a angular) Bound() float32 {
	sine := math.Sqrt(lastOf(&a.top)) / a.share
	if !(sine < 1) {
		return float32(math.Inf(1))
	}
	return a.boundOf(2 * math.Sin(math.Asin(sine)/2))
}
