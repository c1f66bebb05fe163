package regression

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
	"github.com/jubatus/jubatus-go/learner/supervised/instances"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// neighbors is a method that stores all vectors and estimates the mean of the
// targets of the nearest ones, optionally weighted by the inverse of their
// distance.
type neighbors struct {
	engine.Parts // the model: [vectors, targets], preceded by the unlearner if there is one
	vectors      *instances.Instances
	targets      *rowtable.Table // the targets, under the same ids as the vectors
	limit        int
	byInverse    bool // weighted by the inverse of the distance

	quality *evaluation.Values // nil if evaluation is off
	now     func() time.Time
	budget  evaluation.Budget
}

func newNeighbors(vectors *instances.Instances, s vote, env engine.Env) *neighbors {
	n := &neighbors{
		vectors: vectors, targets: rowtable.New(instances.Owner(env), rowtable.Double()),
		limit: int(s.limit), byInverse: s.byInverse, now: env.Now,
	}
	n.Parts = vectors.Model(n.targets)
	vectors.OnEvict(func(id []byte) { n.targets.Remove(id) })
	if vectors.Limited() {
		// Other servers may send more targets than there is room for vectors.
		n.targets.Admit = vectors.Has
	}
	return n
}

func (n *neighbors) evaluateWith(q *evaluation.Values) {
	n.quality = q
	q.SetSlow()
}

func (n *neighbors) trained() bool { return n.targets.Len() > 0 }

func (n *neighbors) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error {
	if n.quality != nil && !s.evaluated {
		n.budget.Run(n.now, func() {
			estimate := n.estimate(v, s)
			if n.quality.Add(target, evaluation.Estimate{Value: estimate}) {
				_, neighbors := n.explain(v, s)
				n.quality.Explain(d, target, estimate, evaluation.AppendFeatures(nil, neighbors))
			}
		})
	}
	id, err := n.vectors.Add(nil, v, &s.search)
	if err != nil {
		return err
	}
	row, err := n.targets.Set(id)
	if err != nil {
		n.vectors.Remove(id)
		return err
	}
	n.targets.Doubles(0)[row] = target
	return nil
}

// near is a neighbor's target and distance.
type near struct {
	target, distance float64
	row              int // the row of the neighbor's vector
}

func (n *neighbors) estimate(v *fv.Vector, s *scratch) float64 {
	targets := n.targets.Doubles(0)
	s.near = s.near[:0]
	for _, m := range n.vectors.Nearest(v, n.limit, &s.search) {
		if row, ok := n.targets.Find(n.vectors.Rows.ID(m.Row)); ok {
			s.near = append(s.near, near{targets[row], m.Score, m.Row})
		}
	}
	switch {
	case len(s.near) == 0:
		return 0
	case !n.byInverse:
		return mean(s.near)
	}
	if same := equal(s.near); same > 0 {
		return mean(s.near[:same])
	}
	sum, weights := 0.0, 0.0
	for _, m := range s.near {
		weight := 1 / math.Abs(m.distance)
		sum += float64(weight * m.target)
		weights += weight
	}
	return sum / weights
}

// explain returns what each neighbor contributes to the estimate.
func (n *neighbors) explain(v *fv.Vector, s *scratch) (_, neighbors []evaluation.Feature) {
	n.estimate(v, s)
	list := s.near
	weight := func(near) float64 { return 1 }
	if n.byInverse {
		if same := equal(list); same > 0 {
			list = list[:same]
		} else {
			weight = func(m near) float64 { return 1 / math.Abs(m.distance) }
		}
	}
	sum := 0.0
	for _, m := range list {
		sum += weight(m)
	}
	for _, m := range list[:min(len(list), evaluation.MaxFeatures)] {
		neighbors = append(neighbors, evaluation.Feature{
			Key: string(n.vectors.Rows.ID(m.row)), Value: m.target * weight(m) / sum,
		})
	}
	return nil, neighbors
}

// equal returns the number of neighbors that are equal to the vector.
func equal(list []near) (n int) {
	const rounding = 0x1p-52 // the rounding error in the distance between equal vectors
	for n < len(list) && list[n].distance <= rounding {
		n++
	}
	return n
}

func mean(list []near) float64 {
	sum := 0.0
	for _, m := range list {
		sum += m.target
	}
	return sum / float64(len(list))
}

// Clear implements vectors.Model.
func (n *neighbors) Clear() {
	n.vectors.Clear()
	n.targets.Clear()
}

// Status implements vectors.Model. There is nothing to report.
func (n *neighbors) Status(func(key, value string)) {}

// Mixables implements vectors.Model.
func (n *neighbors) Mixables() []engine.Mixable {
	return []engine.Mixable{n.vectors.Rows, n.targets}
}

// State implements engine.Stateful.
func (n *neighbors) State(s *engine.State) {
	n.Parts.State(s)
	s.Of(n.vectors)
}
