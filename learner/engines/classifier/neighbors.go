package classifier

import (
	"bytes"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/supervised/instances"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// neighbors is the method of the k nearest neighbors with locally sensitive
// weights. It stores all vectors, and each neighbor votes with weight
// exp(-sensitivity × distance).
type neighbors struct {
	engine.Parts // the model: [vectors, counts], preceded by the unlearner if there is one
	vectors      *instances.Instances
	counts       *shared.Counts
	limit        int
	sensitivity  float64

	quality *quality // nil if evaluation is off
	budget  evaluation.Budget
}

func newNeighbors(vectors *instances.Instances, limit int32, sensitivity float32) neighbors {
	n := neighbors{vectors: vectors, counts: shared.NewCounts(), limit: int(limit), sensitivity: float64(sensitivity)}
	if limit < 0 {
		n.limit = instances.NoLimit
	}
	return n
}

// labelOf returns the label in an id that train has generated.
func labelOf(id []byte) []byte {
	if i := bytes.LastIndexByte(id, '_'); i >= 0 {
		return id[:i]
	}
	return id
}

func (n *neighbors) train(label []byte, d *datum.Datum, v *fv.Vector, s *scratch) error {
	if n.quality != nil && !s.evaluated {
		n.budget.Run(n.quality.now, func() { n.evaluate(label, d, v, s) })
	}
	s.prefix = append(append(s.prefix[:0], label...), '_')
	if _, err := n.vectors.Add(s.prefix, v, &s.search); err != nil {
		return err
	}
	n.counts.Add(label)
	return nil
}

func (n *neighbors) evaluate(label []byte, d *datum.Datum, v *fv.Vector, s *scratch) {
	labels := n.vote(v, s)
	right, known := slices.BinarySearchFunc(labels, label, compare)
	if !known {
		right = -1
	}
	best, loss := evaluation.Judge(s.sums, right)
	x := evaluation.Answer{None: best < 0, Right: best >= 0 && best == right, Loss: loss}
	if best >= 0 {
		x.Label = labels[best]
	}
	n.quality.record(label, x, d, v, s)
}

func (n *neighbors) evaluateWith(q *quality) {
	n.quality = q
	q.SetSlow()
}

func (n *neighbors) weight(m topk.Match) float64 { return math.Exp(-float64(n.sensitivity * m.Score)) }

func (n *neighbors) explain(v *fv.Vector, s *scratch) []explanation {
	labels := n.vote(v, s)
	list := make([]explanation, len(labels))
	for i, label := range labels {
		list[i] = explanation{label: label, score: s.sums[i]}
	}
	for _, m := range n.vectors.Nearest(v, n.limit, &s.search) {
		id := n.vectors.Rows.ID(m.Row)
		i, _ := slices.BinarySearchFunc(labels, labelOf(id), compare)
		if x := &list[i]; len(x.neighbors) < maxNeighbors {
			x.neighbors = append(x.neighbors, evaluation.Feature{Key: string(id), Value: n.weight(m)})
		}
	}
	return list
}

// blame returns the neighbors that voted for the answer or the label.
func (n *neighbors) blame(label, answer string, v *fv.Vector, s *scratch) (list []evaluation.Feature) {
	for _, m := range n.vectors.Nearest(v, n.limit, &s.search) {
		id := n.vectors.Rows.ID(m.Row)
		switch string(labelOf(id)) {
		case answer:
			list = append(list, evaluation.Feature{Key: string(id), Value: n.weight(m)})
		case label:
			list = append(list, evaluation.Feature{Key: string(id), Value: -n.weight(m)})
		}
		if len(list) == maxNeighbors {
			break
		}
	}
	return list
}

// classify scores the labels that have a count, and those of neighbors.
func (n *neighbors) classify(b []byte, v *fv.Vector, s *scratch) []byte {
	labels := n.vote(v, s)
	b = mpack.AppendArrayHeader(b, len(labels))
	for i, label := range labels {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, label)
		b = mpack.AppendFloat64(b, s.sums[i])
	}
	return b
}

// vote returns the labels in order and sets s.sums to their scores.
func (n *neighbors) vote(v *fv.Vector, s *scratch) []string {
	labels := n.counts.IDs()
	s.sums = append(s.sums[:0], make([]float64, len(labels))...)
	for _, m := range n.vectors.Nearest(v, n.limit, &s.search) {
		label := labelOf(n.vectors.Rows.ID(m.Row))
		at, ok := slices.BinarySearchFunc(labels, label, compare)
		if !ok {
			labels = slices.Insert(slices.Clone(labels), at, string(label))
			s.sums = slices.Insert(s.sums, at, 0)
		}
		s.sums[at] += n.weight(m)
	}
	return labels
}

// compare compares by bytes. Conversions in comparisons do not allocate.
func compare(a string, b []byte) int {
	switch {
	case a < string(b):
		return -1
	case a > string(b):
		return 1
	}
	return 0
}

func (n *neighbors) labels(b []byte) []byte { return n.counts.AppendAll(b) }

func (n *neighbors) setLabel(label []byte) (bool, error) { return n.counts.Enter(label), nil }

// Clear implements vectors.Model.
func (n *neighbors) Clear() {
	n.vectors.Clear()
	n.counts.Clear()
}

// Status implements vectors.Model. There is nothing to report.
func (n *neighbors) Status(func(key, value string)) {}

// hashed searches by signatures. Its rows can be removed, so the counts are not
// mixed but recomputed from the rows.
type hashed struct{ neighbors }

func newHashed(vectors *instances.Instances, limit int32, sensitivity float32) *hashed {
	h := &hashed{newNeighbors(vectors, limit, sensitivity)}
	h.Parts = vectors.Model(recounted{h})
	vectors.OnEvict(func(id []byte) { h.counts.Drop(labelOf(id)) })
	vectors.OnMix(h.recount)
	return h
}

// recount counts the rows of every known label.
func (h *hashed) recount() {
	h.counts.Reset()
	for _, id := range h.vectors.Rows.All {
		h.counts.Add(labelOf(id))
	}
}

func (h *hashed) deleteLabel(label []byte) (bool, error) {
	if !h.counts.Delete(label) {
		return false, nil
	}
	var ids [][]byte
	for _, id := range h.vectors.Rows.All {
		if bytes.Equal(labelOf(id), label) {
			ids = append(ids, bytes.Clone(id))
		}
	}
	for _, id := range ids {
		h.vectors.Remove(id)
	}
	return true, nil
}

// recounted is the part of a model with the counts, after the vectors. Only the
// labels are read from it.
type recounted struct{ *hashed }

// State implements engine.Stateful instead of the method: models have all counts.
func (recounted) State(*engine.State) {}

// Pack implements engine.Part.
func (h recounted) Pack(b []byte) []byte { return h.counts.Pack(b) }

// Unpack implements engine.Part.
func (h recounted) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	counts, err := h.counts.Unpack(r, engine.FromFile)
	if err != nil {
		return nil, err
	}
	return func() {
		counts()
		h.recount()
	}, nil
}

// Mixables implements vectors.Model.
func (h *hashed) Mixables() []engine.Mixable { return []engine.Mixable{h.vectors.Rows} }

// exact searches by all features, in an inverted index. Its rows are never
// removed.
type exact struct{ neighbors }

func newExact(vectors *instances.Instances, limit int32, sensitivity float32) *exact {
	x := &exact{newNeighbors(vectors, limit, sensitivity)}
	x.Parts = vectors.Model(x.counts)
	return x
}

func (x *exact) deleteLabel([]byte) (bool, error) { return false, nil }

// Mixables implements vectors.Model.
func (x *exact) Mixables() []engine.Mixable {
	return []engine.Mixable{x.vectors.Rows, x.counts}
}

// State implements engine.Stateful.
func (n *neighbors) State(s *engine.State) {
	n.Parts.State(s)
	s.Of(n.vectors)
}
