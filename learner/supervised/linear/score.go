package linear

import (
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// Scores holds the scores of one vector and the numbers of its features, which
// training needs again. The zero Scores is ready to use, and can be reused for
// other vectors.
type Scores struct {
	sums     []float64
	features []number
	prints   []keyindex.Print

	// keys are the keys of the scored vector, and epoch is the numbering that its feature numbers belong to.
	keys  fv.KeyList
	epoch *epoch

	lines prefetch.Lines
}

// Of returns a label's score, or 0 if the label has no weights for the vector's
// features.
func (s *Scores) Of(l Label) float64 { return s.sums[l] }

// All returns the scores of all labels, in no particular order. They are valid
// until the next call with the same memory.
func (t *Linear) All(s *Scores, memory *[]float64) []float64 {
	if len(t.labels.free) == 0 {
		return s.sums
	}
	*memory = (*memory)[:0]
	for _, l := range t.Listing() {
		*memory = append(*memory, s.Of(l))
	}
	return *memory
}

// Score computes the inner products of v with the weights of every label, each
// summed in the order of the vector's features.
func (t *Linear) Score(v *fv.Vector, s *Scores) {
	n := len(t.labels.slots)
	s.sums = slices.Grow(s.sums[:0], n)[:n]
	clear(s.sums)
	if s.epoch == t.features.epoch && s.keys.Equal(v) {
		for i, n := range s.features {
			if n == unknown { // the feature may have been added since the last vector
				s.features[i] = t.features.find(s.prints[i])
			}
		}
		t.score(v, s, 0, v.Len())
		return
	}
	s.features, s.prints = s.features[:0], s.prints[:0]
	for start := 0; start < v.Len(); start += batch {
		if v.Call.Steps(n/labelsPerStep) != nil {
			// The scores are not needed, but each feature must have a number.
			s.features = append(s.features, make([]number, v.Len()-start)...)
			s.epoch = nil
			return
		}
		end := min(start+batch, v.Len())
		t.locate(v, s, start, end)
		t.score(v, s, start, end)
	}
	s.keys.Set(v)
	s.epoch = t.features.epoch
}

// score adds the contributions of the features from start to end.
func (t *Linear) score(v *fv.Vector, s *Scores, start, end int) {
	sums := s.sums
	for i := start; i < end; i++ {
		f := t.features.at(s.features[i])
		n := len(f.labels)
		if n == 0 {
			continue
		}
		x := v.Value(i)
		values := f.values[:n]
		if int(f.labels[n-1]) == n-1 { // the feature has all of the first n labels
			addProducts(sums[:n], values, x)
			continue
		}
		for j, l := range f.labels {
			sums[l] += float64(values[j] * x)
		}
	}
}

// addProducts adds x times weights to sums, which must have the same length.
func addProducts(sums, weights []float64, x float64) {
	weights = weights[:len(sums)]
	for j := range sums {
		sums[j] += float64(weights[j] * x)
	}
}

const (
	// labelsPerStep is the number of labels for which a batch takes as long as a step of
	// engine.Call.
	labelsPerStep = 4
	// batch is how many features are looked up together, with up to four cache
	// lines each.
	batch = prefetch.Most / 4
	// smallTable is how many features fit into the cache anyway.
	smallTable = 2048
)

// locate appends the numbers of the features from start to end and loads their
// weights into the cache. In a large table each step of a lookup may have to wait
// for main memory. So it takes one step for all features, then the next, and the
// processor fetches for many features at once.
func (t *Linear) locate(v *fv.Vector, s *Scores, start, end int) {
	for i := start; i < end; i++ {
		s.prints = append(s.prints, t.features.index.Print(v.Key(i)))
	}
	prints := s.prints[start:end]
	if t.features.count < smallTable {
		for _, p := range prints {
			s.features = append(s.features, t.features.find(p))
		}
		return
	}
	t.features.index.Prefetch(&s.lines, prints)
	for _, p := range prints {
		n := t.features.find(p)
		s.features = append(s.features, n)
		s.lines.Add(unsafe.Pointer(t.features.at(n)))
	}
	s.lines.Load()
	const perLine = prefetch.LineBytes / 8
	for _, n := range s.features[start:end] {
		f := t.features.at(n)
		for k := 0; k < min(len(f.values), 3*perLine); k += perLine {
			s.lines.Add(unsafe.Pointer(&f.values[k]))
		}
		if len(f.labels) > 0 {
			s.lines.Add(unsafe.Pointer(&f.labels[0]))
		}
	}
	s.lines.Load()
}
