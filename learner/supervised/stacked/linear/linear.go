// Package linear has the linear models of edition 3 of the method adaptive: AdaGrad with steps that
// never overshoot, and with the average of all past weights beside the current ones. All state is in
// flat arrays without pointers. Labels are numbers from 0, whose names the caller keeps.
package linear

import "slices"

// Models are linear models with the same features: one for a classifier, and two for a regression.
// Methods that change them need exclusive access; the others may be called concurrently.
type Models struct {
	weights
	labels  int       // the highest number that a label has had, plus 1
	changes *changes  // nil unless the models take part in MIX
	faded   []float32 // by feature, for the features at the last eviction: the part of the count that is too old to matter
}

// weights are tables with their index. They are models, or differences between models.
type weights struct {
	index  Index
	tables []table
}

func newWeights(tables int, wide bool) weights {
	w := weights{tables: make([]table, tables)}
	for i := range w.tables {
		w.tables[i].wide = wide
		w.tables[i].grow(1)
	}
	return w
}

func (w *weights) wide() bool { return w.tables[0].wide }

// reserve adds the rows for a feature, and returns it.
func (w *weights) reserve(id uint32) uint32 {
	for i := range w.tables {
		w.tables[i].grow(int(id) + 1)
	}
	return id
}

// New returns n empty models. Shared ones take part in MIX.
func New(n int, shared bool) *Models {
	m := &Models{weights: newWeights(n, false)}
	if shared {
		m.changes = newChanges(n, false)
	}
	return m
}

// Index returns the features. It must not be changed.
func (m *Models) Index() *Index { return &m.index }

// Add is like Index.Add.
func (m *Models) Add(hash uint64, key, infix string, value []byte) uint32 {
	return m.reserve(m.index.Add(hash, key, infix, value))
}

// PrefetchWeights starts to load the rows of the features in ids.
func (m *Models) PrefetchWeights(ids []uint32) {
	for i := range m.tables {
		prefetchRows(m.tables[i].rows, ids)
	}
}

// Count returns how many examples had a feature that is not permanent.
func (m *Models) Count(id uint32) float32 { return m.tables[0].rows[id][countAt] }

// Size returns about how many weights there are.
func (m *Models) Size() int {
	if t := &m.tables[0]; t.wide {
		return t.used / 2
	}
	return len(m.tables) * m.index.Len()
}

// all yields the tables of the models and of their changes.
func (m *Models) all(yield func(*table) bool) {
	lists := [][]table{m.tables}
	if m.changes != nil {
		lists = append(lists, m.changes.base, m.changes.sent)
	}
	for _, list := range lists {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}

// AddLabel makes room for a label.
func (m *Models) AddLabel(label int) {
	firstRival := label == 1 && m.labels == 1 && !m.wide()
	if firstRival && m.changes != nil {
		m.changes.markProvisional()
	}
	if label >= 2 {
		m.widen()
	}
	m.labels = max(m.labels, label+1)
}

func (m *Models) widen() {
	if !m.wide() {
		for t := range m.all {
			t.widen(m.labels)
		}
	}
}

// DeleteLabel removes the weights of a label.
func (m *Models) DeleteLabel(label int) {
	m.widen()
	for t := range m.all {
		t.erase(label)
	}
}

// Vector is the features of a row, with reusable memory. The zero value is empty.
type Vector struct {
	// IDs and Values have the features other than words first, and the words from the index Words
	// on. Both parts are padded. The features before Counted are permanent: they are never evicted.
	IDs            []uint32
	Values         []float32
	Counted, Words int
	Rehearsed      bool // whether the row was learned before, so that its features are not counted again

	// Damping is the share by which the features other than words learn more slowly.
	Damping float32
	// Backdated makes a classifier's step count as if it had preceded all others, so that the averaged weights get all of it.
	Backdated bool

	gains, rates, sums []float32
	runs               []run
	likely             []int
}

// Reset removes all features.
func (v *Vector) Reset() { v.IDs, v.Values, v.Words = v.IDs[:0], v.Values[:0], 0 }

// Append adds a feature, unless it is unknown.
func (v *Vector) Append(id uint32, x float32) {
	if id != 0 {
		v.IDs, v.Values = append(v.IDs, id), append(v.Values, x)
	}
}

// Extend adds n features, which the caller must set. They may be unknown unless the vector is learned.
func (v *Vector) Extend(n int) (ids []uint32, values []float32) {
	start := len(v.IDs)
	v.IDs, v.Values = slices.Grow(v.IDs, n)[:start+n], slices.Grow(v.Values, n+len(Factors{}))[:start+n]
	return v.IDs[start:], v.Values[start:]
}

// MaxFactors is the number of values that can have products.
const MaxFactors = 20

// Factors are the values that have products, with padding.
type Factors [3 * lanes]float32

// AppendProducts adds the products of each of n factors with those before it, times a scale.
func (v *Vector) AppendProducts(ids []uint32, factors *Factors, n int, scale float32) {
	to, values := v.Extend(n * (n - 1) / 2)
	copy(to, ids)
	fastest.products(values[:len(values)+len(factors)], factors, n, scale)
}

// Pad ends a part of the vector, and returns its length.
func (v *Vector) Pad() int {
	for len(v.IDs)%lanes != 0 {
		v.IDs, v.Values = append(v.IDs, 0), append(v.Values, 0)
	}
	return len(v.IDs)
}

// zeros returns a weight and a lag for each label.
func (v *Vector) zeros(labels int) []float32 {
	v.sums = append(v.sums[:0], make([]float32, 2*(labels+denseStep))...)
	return v.sums
}

// Value returns the score of a vector by the current and the averaged weights of a narrow model. clock
// is 1 more than the number of examples so far.
func (m *Models) Value(model int, v *Vector, clock float64) (current, averaged float64) {
	sum := fastest.sum(m.tables[model].rows, v.IDs, v.Values)
	return float64(sum[weightAt]), float64(sum[weightAt]) - float64(sum[lagAt])/clock
}

// Scores is like Value for the given labels of a classifier.
func (m *Models) Scores(v *Vector, clock float64, labels []int, current, averaged []float64) {
	t := &m.tables[0]
	if !t.wide {
		now, mean := m.Value(0, v, clock)
		for i, label := range labels {
			half := float64(label) - 0.5
			current[i], averaged[i] = half*now, half*mean
		}
		return
	}
	sums := v.zeros(m.labels)
	v.runs = v.runs[:0]
	for i, id := range v.IDs {
		s, x := &t.spans[id], v.Values[i]
		if s.dense && s.n > 0 {
			v.runs = append(v.runs, run{s.at, s.n, x})
		}
	}
	fastest.gather(sums, t.cells, v.runs)
	for i, id := range v.IDs {
		if x := v.Values[i]; !t.spans[id].dense {
			for cells := t.of(id); len(cells) >= 3; cells = cells[3:] {
				sum := sums[2*int(cells[0]):][:2]
				sum[0], sum[1] = sum[0]+float32(cells[1]*x), sum[1]+float32(cells[2]*x)
			}
		}
	}
	for i, label := range labels {
		current[i] = float64(sums[2*label])
		averaged[i] = current[i] - float64(sums[2*label+1])/clock
	}
}

// Weights yields the current and the averaged weight of a feature for each label that has one. A
// regression's weight is twice the weight yielded for label 1.
func (m *Models) Weights(model int, id uint32, clock float64, yield func(label int, current, averaged float64)) {
	m.tables[model].each(id, func(label int, weight, lag float32) {
		if weight != 0 || lag != 0 {
			yield(label, float64(weight), float64(weight)-float64(lag)/clock)
		}
	})
}
