package points

const (
	// few is the number of rows up to which a column needs no index. An existing index is kept down
	// to half as many.
	few = 256
	// atOnce is the number of rows up to which an index is built in one step.
	atOnce = 1024
	// pace is the number of rows that each change adds to a larger index that is being built.
	pace = 16
)

// schedule contains the counters that decide about maintenance. They count changes, not time, so
// replaying the changes gives the same index.
type schedule struct {
	age  int // changes since the index was planned
	due  int // changes until the next review
	full int // the number of rows at which the review is due early
	turn int // the row that was last offered a nearer cell
}

// maintain is called after each change.
func (c *Column) maintain() {
	c.fresh.Store(nil)
	c.age++
	c.due--
	switch n := c.Len(); {
	case n < few/2 || n <= few && c.index == nil:
		c.dropIndexes()
	case c.next != nil:
		c.build()
	case c.index == nil || c.due <= 0 || n >= c.full:
		c.review()
		c.reviewVectorIndexes()
	case !c.index.inverted:
		// Another cell may now be nearer to an old row. The rows take turns in descending order,
		// because new ones are added at the end.
		if c.turn--; c.turn < 0 || c.turn >= n {
			c.turn = n - 1
		}
		c.index.cells.Move(c.index, uint32(c.turn))
	}
	c.extendVectorIndexes(codingPace)
}

func (c *Column) dropIndexes() {
	c.index, c.next = nil, nil
	c.schedule = schedule{}
	c.vectorIndexes, c.soleVector = nil, nil
}

// review starts a new index if the present one does not suit the rows any more. Reviews are rare
// enough for their cost per change to be bounded.
func (c *Column) review() {
	n, old := c.Len(), c.index
	c.due = min(n/2, sampleRows/2+n/16) + min(len(c.features.list)/64, n)
	c.full = n + n/8
	x := &index{column: c, scale: c.measure()}
	x.inverted = wantsInverted(c.features.overlap(n), old != nil && old.inverted)
	if old != nil && old.inverted == x.inverted {
		all, common := old.scale.drift(x.scale, c.features.list, n)
		if !outdated(all, common, c.age, n) && (old.inverted || old.hasGoodFrame()) {
			return
		}
	}
	if !x.inverted {
		x.frame = c.measureFrame(x.pointOf)
	}
	c.next, c.age = x, 0
	c.build()
}

func (x *index) hasGoodFrame() bool {
	now := x.column.measureFrame(x.pointOf)
	return x.frame.suits(&now)
}

// wantsInverted reports whether an inverted index is better than cells for rows with an overlap.
// Near the limit, it prefers the present kind, which prevents frequent changes.
func wantsInverted(overlap float64, isInverted bool) bool {
	return overlap < 0.25 || isInverted && overlap <= 0.35
}

// outdated reports whether a scale should be replaced, given its drift, its age and the number of
// rows. The more rows there are to index again, the more drift is tolerated, but only until they have
// doubled or half of them have changed.
func outdated(all, common float64, age, n int) bool {
	const small, large, manyRows = 0.04, 0.3, 10000
	tolerated := small + (large-small)*square(min(float64(n)/manyRows, 1))
	return common > tolerated || all > small && 2*age >= n
}

// build adds rows to the next index, which replaces the present one once it has all rows.
func (c *Column) build() {
	x, n := c.next, c.Len()
	end := n
	if n > atOnce && c.index != nil {
		end = min(len(x.places)+pace, n)
	}
	for row := len(x.places); row < end; row++ {
		x.grow()
		x.enter(uint32(row))
	}
	if end == n {
		c.index, c.next = x, nil
	}
}
