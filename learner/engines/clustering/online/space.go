package online

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
)

// space converts features to the coordinates in which points are compared. It is measured on a
// sample and never changes.
type space struct {
	names *numbering.Numbering
	axes  []axis // indexed by a feature's number in names
	keys  *numbering.Numbering
	words []float64 // by key: how many words a point with the key has on average
	rare  float64   // the weight of an unknown word

	blank  []float64 // the dense coordinates of a point without features
	sparse int       // the number of sparse coordinates
}

// axis describes a feature. Its coordinate is (value - origin) / unit.
type axis struct {
	origin, unit float64
	kind         kind
	key          uint32 // for a word: the number of its key
	rows         int    // how many points have the feature
	dense        bool   // whether most points have it
	at           int    // the index among the dense or the sparse coordinates, or none
}

type kind uint8

const (
	plain   kind = iota // not scaled
	word                // weighted by its inverse document frequency
	amount              // a number that is 0 if it is absent
	measure             // a number that is unknown if it is absent
)

// wordsLength is the length of the words of a key. It gives a category about the variance of a number
// that is spread evenly over its range.
const wordsLength = 0.35

// row is a point in the coordinates of a space.
type row struct {
	dense   []float64 // NaN if unknown
	holes   bool      // whether any dense coordinate may be unknown
	sparse  []coordinate
	length2 float64 // the squared length of the sparse coordinates
	rest2   float64 // the squared length of the words without a coordinate
	known   bool    // whether the space knows any of the point's keys
}

type coordinate struct {
	at    int
	value float64
}

// newSpace measures the features of points, and also returns their rows. At most limit features get
// coordinates, the most frequent ones.
func newSpace(entries []entry, limit int) (*space, []row) {
	n := float64(len(entries))
	s := &space{names: numbering.New(), keys: numbering.New(), rare: rarity(1, n)}
	axes, values := s.count(entries)
	order := make([]int, len(s.axes))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(s.axes[b].rows, s.axes[a].rows) })
	for _, i := range order[:min(len(order), limit)] {
		a := &s.axes[i]
		a.dense = 2*a.rows > len(entries)
		switch a.kind {
		case word:
			a.unit = 1 / rarity(a.rows, n)
		case amount:
			a.scale(values[i], float64(a.rows)/n)
		}
		if !a.dense {
			a.at, s.sparse = s.sparse, s.sparse+1
			continue
		}
		a.at, s.blank = len(s.blank), append(s.blank, 0)
		if a.kind == measure {
			s.blank[a.at] = math.NaN()
		}
	}
	s.shareUnit()
	return s, s.rows(entries, axes)
}

// rarity returns the inverse document frequency of a word that rows of n points have. It is
// limited, because very rare words would form small clusters of texts that quote each other.
func rarity(rows int, n float64) float64 { return min(math.Log((n+1)/(float64(rows)+0.5)), 3) }

// shareUnit gives one unit to many numbers with similar ranges. They are probably the elements of an
// embedding or an image, whose ranges show how much they matter.
func (s *space) shareUnit() {
	const many, similar = 32, 4
	var numbers []*axis
	for i := range s.axes {
		if s.axes[i].kind == measure {
			numbers = append(numbers, &s.axes[i])
		}
	}
	if len(numbers) < many {
		return
	}
	slices.SortFunc(numbers, func(a, b *axis) int { return cmp.Compare(a.unit, b.unit) })
	median := numbers[len(numbers)/2].unit
	numbers = slices.DeleteFunc(numbers, func(a *axis) bool { return a.unit < median/similar || a.unit > median*similar })
	if len(numbers) >= many {
		for _, a := range numbers {
			a.unit = numbers[len(numbers)-1].unit
		}
	}
}

// count creates an axis for each feature of the points. It returns the axes of all features in the order
// of the points, and the values of the amounts by axis.
func (s *space) count(entries []entry) (axes []uint32, values [][]float64) {
	var rows []float64 // by key: the number of points that have words of that key
	for _, e := range entries {
		number, key := uint32(numbering.None), uint32(numbering.None)
		for name, x := range e.Features.all {
			var ok bool
			if number, ok = s.find(name, number+1); !ok {
				number, values = s.names.Intern(name), append(values, nil)
				s.axes = append(s.axes, s.newAxis(name))
			}
			axes = append(axes, number)
			a := &s.axes[number]
			a.rows++
			switch a.kind {
			case amount:
				values[number] = append(values[number], x)
			case word:
				if int(a.key) == len(rows) {
					rows, s.words = append(rows, 0), append(s.words, 0)
				}
				s.words[a.key]++
				if a.key != key {
					key = a.key
					rows[key]++
				}
			}
		}
	}
	for key := range rows {
		s.words[key] /= rows[key]
	}
	return axes, values
}

func (s *space) newAxis(name []byte) axis {
	a := axis{unit: 1, at: none}
	switch kind, key := fv.KindOf(name); kind {
	case fv.Word:
		a.kind, a.key = word, s.keys.Intern(key)
	case fv.Standard:
		a.kind = amount
	case fv.Plain:
	}
	return a
}

// find returns the number of a feature. Points often have the same features, so it tries probably
// first.
func (s *space) find(name []byte, probably uint32) (uint32, bool) {
	if uint64(probably) < uint64(len(s.axes)) && s.names.Name(probably) == string(name) {
		return probably, true
	}
	if number, ok := s.names.Find(name); ok {
		return number, true
	}
	if unmarked, _, marked := fv.CutMark(name); marked { // points from before format 10 have the word without its mark
		return s.names.Find(unmarked)
	}
	return numbering.None, false
}

// scale makes the range of a number's values its unit. share is the fraction of the points that have the number.
func (a *axis) scale(values []float64, share float64) {
	slices.Sort(values)
	median := values[len(values)/2]
	values = slices.Compact(values)
	low, high := extent(values)
	// A number with one value says only whether it is present, unless nearly all points have it.
	if a.dense && (low < high || share > 0.8) {
		a.kind, a.origin = measure, median
	} else {
		low, high = min(low, 0), max(high, 0)
	}
	const rounding = 1e-14
	if a.unit = high - low; a.unit <= rounding*math.Abs(high) {
		a.unit = cmp.Or(math.Abs(high), 1)
	}
	if len(values) == 2 && a.kind == measure { // a flag counts like a category
		a.unit *= 2
	}
	a.unit = max(a.unit, 1/finite.Limit)
}

// extent returns the range of sorted, distinct values without outliers. Outliers are far outside of
// the middle 80 %, and have too few neighbors to be a small cluster. Counting repeated values would
// make outliers of all others in a column that is mostly 0.
func extent(v []float64) (low, high float64) {
	if len(v) < 5 {
		return v[0], v[len(v)-1]
	}
	tail, cluster := max(1, len(v)/10), max(8, len(v)/200)
	first, last := v[tail], v[len(v)-1-tail]
	width := last - first
	crowded := func(from int) bool {
		return from >= 0 && from+cluster <= len(v) && v[from+cluster-1]-v[from] <= width/3
	}
	from, to := 0, len(v)-1
	for v[from] < first-width && !crowded(from) {
		from++
	}
	for v[to] > last+width && !crowded(to+1-cluster) {
		to--
	}
	return v[from], v[to]
}

// placer converts features to rows, and reuses its memory.
type placer struct {
	row   row
	words []pendingWord // the words of the current key
	key   uint32        // the number of the current key
}

type pendingWord struct {
	axis  *axis // nil if the word has no coordinate
	value float64
}

// place returns the row of a point. It is valid until the next call.
func (p *placer) place(s *space, f Features) *row {
	p.begin(s)
	previous := uint32(numbering.None)
	for name, x := range f.all {
		if number, ok := s.find(name, previous+1); ok {
			previous = number
			p.add(s, &s.axes[number], x)
			continue
		}

		kind, text := fv.KindOf(name)
		if key, ok := s.keys.Find(text); kind == fv.Word && ok {
			p.addWord(key, pendingWord{nil, x * s.rare})
		}
	}
	return p.finish()
}

// begin starts a row without features.
func (p *placer) begin(s *space) {
	p.row = row{dense: append(p.row.dense[:0], s.blank...), sparse: p.row.sparse[:0]}
}

// add adds the value of a feature that the space knows.
func (p *placer) add(s *space, a *axis, x float64) {
	switch {
	case a.kind != word:
		p.row.known = true
		p.row.set(a, (x-a.origin)/a.unit)
	case a.at == none:
		p.addWord(a.key, pendingWord{nil, x * s.rare})
	default:
		p.addWord(a.key, pendingWord{a, x / a.unit})
	}
}

// addWord adds a word of a key that the space knows.
func (p *placer) addWord(key uint32, w pendingWord) {
	if key != p.key {
		p.flushWords()
		p.key = key
	}
	p.row.known = true
	p.words = append(p.words, w)
}

// finish returns the row.
func (p *placer) finish() *row {
	p.flushWords()
	p.row.holes = slices.ContainsFunc(p.row.dense, math.IsNaN)
	return &p.row
}

// flushWords adds the words of a key to the row, scaled to wordsLength.
func (p *placer) flushWords() {
	length2 := 0.0
	for _, w := range p.words {
		length2 += square(w.value)
	}
	for _, w := range p.words {
		switch x := w.value * wordsLength / math.Sqrt(length2); {
		case length2 == 0:
		case w.axis == nil:
			p.row.rest2 += square(x)
		default:
			p.row.set(w.axis, x)
		}
	}
	p.words = p.words[:0]
}

func (r *row) set(a *axis, x float64) {
	switch {
	case a.at == none:
	case a.dense:
		r.dense[a.at] = x
	default:
		r.sparse = append(r.sparse, coordinate{a.at, x})
		r.length2 += square(x)
	}
}

// rows returns the rows of the points for which count has found the axes, so that no name is looked up again.
func (s *space) rows(entries []entry, axes []uint32) []row {
	var p placer
	rows, width := make([]row, len(entries)), len(s.blank)
	dense := make([]float64, 0, len(entries)*width)
	for i, e := range entries {
		p.begin(s)
		for _, x := range e.Features.all {
			p.add(s, &s.axes[axes[0]], x)
			axes = axes[1:]
		}

		r := *p.finish()
		dense = append(dense, r.dense...)
		r.dense, r.sparse = dense[i*width:], append([]coordinate(nil), r.sparse...)
		rows[i] = r
	}
	return rows
}

// square rounds its result, so that it is not fused with an addition on some processors.
func square(x float64) float64 { return float64(x * x) }
