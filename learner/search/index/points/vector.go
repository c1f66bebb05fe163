package points

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// vector contains the original values of a row or a query. Either all of its plain features are
// in the block, or none.
type vector struct {
	block block
	exact *exact // nil if it would be empty
}

// exact contains values in full precision: first the plain features, then the others, each in
// ascending order.
type exact struct {
	list
	plain int // how many of the features are plain
}

// list contains features with their values.
type list struct {
	features []uint32
	values   []float64
}

func (l *list) reset() { l.features, l.values = l.features[:0], l.values[:0] }

func (l *list) add(feature uint32, x float64) {
	l.features, l.values = append(l.features, feature), append(l.values, x)
}

// parts returns the plain features that are not in the block, and those that are scaled.
func (v *vector) parts() (plain, scaled list) {
	e := v.exact
	if e == nil {
		return list{}, list{}
	}
	return list{e.features[:e.plain], e.values[:e.plain]}, list{e.features[e.plain:], e.values[e.plain:]}
}

// clone returns a copy that uses no more memory than necessary. It shares the list of features with
// another stored vector if it has the same features, as the rows of a table do.
func (v vector) clone(other *vector) vector {
	v.block.runs = clip(v.block.runs)
	if v.exact == nil {
		return v
	}
	e := &exact{list{values: clip(v.exact.values)}, v.exact.plain}
	if other.exact != nil && slices.Equal(other.exact.features, v.exact.features) {
		e.features = other.exact.features
	} else {
		e.features = clip(v.exact.features)
	}
	v.exact = e
	return v
}

func clip[T any](s []T) []T { return append(make([]T, 0, len(s)), s...) }

// builder makes vectors of features in any order. They are valid until the next reset.
type builder struct {
	plain, scaled []entry
	codes         []entry // the values of the block, in its units
	runs          []int16
	exact         exact
	scaledOnly    exact // the scaled values of a rounded vector
}

type entry struct {
	feature uint32
	value   float64
}

// keep is the maximum number of features for which reusable memory is kept.
const keep = 1 << 16

func (b *builder) reset() {
	if cap(b.plain)+cap(b.scaled)+cap(b.codes) > keep {
		*b = builder{}
	}
	b.plain, b.scaled, b.codes = b.plain[:0], b.scaled[:0], b.codes[:0]
}

func (b *builder) add(feature uint32, k kind, x float64) {
	switch {
	case x == 0 && k != standard:
	case k == plain:
		b.plain = append(b.plain, entry{feature, x})
	default:
		b.scaled = append(b.scaled, entry{feature, x})
	}
}

// vector returns the sum of what was added, in full precision.
func (b *builder) vector() vector {
	b.plain = merge(b.plain)
	return b.build(grid{})
}

// round returns a vector with a block in place of the plain features, if they fit on a grid. It
// reports whether that can have changed values. The given vector stays valid.
func (b *builder) round(v vector) (rounded vector, lossy bool) {
	plain, scaled := v.parts()
	g, lossy, ok := chooseGrid(plain.values)
	if !ok {
		return v, false
	}
	b.codes = b.codes[:0]
	for i, f := range plain.features {
		b.codes = append(b.codes, entry{f, g.code(plain.values[i])})
	}
	rounded.block = newBlock(g, b.codes, b.runs[:0])
	b.runs = rounded.block.runs
	if len(scaled.features) > 0 {
		b.scaledOnly = exact{list: scaled}
		rounded.exact = &b.scaledOnly
	}
	return rounded, lossy
}

// renumber returns a vector whose features have their numbers in t. It does not round values again.
func (b *builder) renumber(v *vector, t *features, number func(feature uint32) uint32) vector {
	b.reset()
	for f, code := range v.block.all {
		b.codes = append(b.codes, entry{number(f), float64(code)})
	}
	b.codes = merge(b.codes)
	if v.exact != nil {
		for i, f := range v.exact.features {
			f = number(f)
			b.add(f, t.list[f].kind, v.exact.values[i])
		}
	}

	// Features can have other kinds in t, and a block must have exactly the plain ones.
	if len(b.plain) > 0 || slices.ContainsFunc(b.codes, func(e entry) bool { return t.list[e.feature].kind != plain }) {
		for _, e := range b.codes {
			b.add(e.feature, t.list[e.feature].kind, v.block.base+v.block.unit*e.value)
		}
		b.codes = b.codes[:0]
	}
	b.plain = merge(b.plain)
	return b.build(v.block.grid)
}

// build makes a vector of the codes, the plain features, which are both sorted, and the others.
func (b *builder) build(g grid) (v vector) {
	if len(b.codes) > 0 {
		v.block = newBlock(g, b.codes, b.runs[:0])
		b.runs = v.block.runs
	}
	b.scaled = merge(b.scaled)
	if len(b.plain)+len(b.scaled) == 0 {
		return v
	}
	b.exact.reset()
	for _, part := range [][]entry{b.plain, b.scaled} {
		for _, e := range part {
			b.exact.add(e.feature, e.value)
		}
	}
	b.exact.plain = len(b.plain)
	v.exact = &b.exact
	return v
}

// merge sorts entries by feature and adds the values of those that repeat.
func merge(entries []entry) []entry {
	ascending := true
	for i := 1; i < len(entries) && ascending; i++ {
		ascending = entries[i-1].feature < entries[i].feature
	}
	if ascending {
		return entries
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if a.feature != b.feature {
			return cmp.Compare(a.feature, b.feature)
		}
		return cmp.Compare(a.value, b.value)
	})
	n := 0
	for _, e := range entries {
		if n > 0 && entries[n-1].feature == e.feature {
			entries[n-1].value = clamp(entries[n-1].value+e.value, finite.Limit)
			continue
		}
		entries[n] = e
		n++
	}
	return entries[:n]
}

// clamp limits the magnitude of x.
func clamp(x, limit float64) float64 {
	switch {
	case x > limit:
		return limit
	case x < -limit:
		return -limit
	}
	return x
}
