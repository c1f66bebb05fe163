package stacked

import (
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/internal/layers"
	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/shape"
)

// example is a row while it is learned.
type example struct {
	*rows.Row
	weight    float64 // as a multiple of the usual one
	loss      float64 // of its answer, from 0 to 2
	surprise  float64 // the same for the slowest expert, which unlike the stack does not become cautious
	priority  float32 // of its numbers in samples
	sampled   bool    // whether its values count as frequent ones in crowded columns
	duplicate bool    // whether the experts have learned the same values before
	repeated  bool    // whether it belongs to a further pass over the same rows
}

// example counts a row, whose label or target has a hash.
func (m *Model) example(row *rows.Row, truth uint64) example {
	print := layers.Scramble(row.Print)
	x := example{Row: row, weight: 1}
	x.duplicate, x.repeated = m.repeats.add(print, layers.Scramble(truth))
	random := layers.Scramble(print + uint64(m.rows()))
	x.priority, x.sampled = shape.Priority(m.rows(), random), random%crowdedSample == 0
	// The usual weight is the geometric mean, which a few extreme ones hardly change.
	if sum := &m.totals.all[weightsAt]; row.Weight != 1 || *sum != 0 {
		*sum += math.Log(row.Weight)
		x.weight = min(row.Weight*math.Exp(-*sum/(m.rows()+1)), deep.MaxWeight)
	}
	return x
}

// LearnLabel learns the label of the row that Begin has answered last with the scratch.
func (m *Model) LearnLabel(row *rows.Row, s *Scratch, label []byte) {
	x, right := m.example(row, rows.Hash(0, label)), m.Find(label)
	current := right >= 0 && len(s.Scores) == m.Labels() // whether the answer has the model's labels
	if current && m.Labels() > 1 {
		s.p = append(s.p[:0], s.answers[s.slowest()]...)
		deep.Softmax(s.p)
		x.surprise = brier(s.p, right)
		p := s.Probabilities()
		x.loss = brier(p, right)
		if !x.duplicate {
			m.stack.learnLabel(&s.answers, p, right, x.weight, m.rows())
		}
	}
	if right < 0 {
		right = m.AddLabel(label)
	}
	if reshaped := m.observe(&x, s); reshaped || !current {
		s.features.set(m, row, true)
		m.scoreLinear(s)
	}
	labels := m.labels.order
	if s.p = append(s.p[:0], s.answers[0]...); len(labels) == 1 && len(m.labels.names) == 1 {
		s.p = append(s.p, -s.p[0]) // the label to come
	}
	deep.Softmax(s.p)
	m.linear.LearnLabel(&s.features.vectors[0], labels, s.p[:len(labels)], right, x.weight, m.clock())
	m.finish(&x, s, deep.Truth{Label: labels[right]})
}

// slowest returns the expert that shows a sudden change best: averaged weights, of the network if it has answered.
func (s *Scratch) slowest() int {
	if s.consulted {
		return networked + averaged
	}
	return averaged
}

// brier returns the squared error of some probabilities.
func brier(p []float64, right int) float64 {
	loss := 1 - 2*p[right]
	for _, x := range p {
		loss += x * x
	}
	return loss
}

// LearnValue is like LearnLabel for a regression.
func (m *Model) LearnValue(row *rows.Row, s *Scratch, y float64) {
	x, t := m.example(row, math.Float64bits(y)), &m.target
	bin := 0
	if t.Cuts() > 0 {
		z := t.Standardize(y)[0]
		off, missed := z-t.Raw.Score(s.Scores[0]), z-s.outputs[s.slowest()]
		x.surprise = min(missed*missed, 2)
		if x.loss = min(off*off, 2); !x.duplicate && t.Raw.Deviation > 0 {
			m.stack.learnValue(&s.answers, off, x.weight, max(m.rows(), 1))
		}
		_, bin = t.Place(y)
	}
	if t.Follow(y, x.priority, bin, x.loss) == shape.Restarted {
		m.forget()
	}
	if m.observe(&x, s) {
		s.features.set(m, row, true)
		m.scoreLinear(s)
	}
	for model, target := range t.Standardize(y) {
		m.linear.LearnValue(model, &s.features.vectors[model], clip(target-s.outputs[model*logarithm], shape.LargestError), x.weight, m.clock())
	}
	m.finish(&x, s, deep.Truth{Target: y})
}

// observe adds a row to the totals and the columns, and reports whether its features have changed.
func (m *Model) observe(x *example, s *Scratch) (reshaped bool) {
	t, all := &m.catalog, &m.totals.all
	all[rowsAt]++
	all[clockAt]++
	t.counted, t.limit, t.strays = t.counted+1, x.Limit, 0
	before, change := len(t.columns), shape.Unchanged
	t.countCategories(x.Categories, x.sampled)
	placed := s.features.numbers
	for i := range x.Numbers {
		n, kind := &x.Numbers[i], cell.Number
		if n.Time {
			kind = cell.Time
		}
		c := t.count(n.Key, kind)
		if c == nil {
			continue
		}
		all[numbersAt]++
		if c.addNumber(n); n.Coded {
			t.addFrequent(c, n.Key, x.Digits(n), x.sampled)
		}
		tracker, bin := t.shape(c, n.Key.Name), -1
		if len(placed) > 0 && placed[0].Number == n {
			bin, placed = placed[0].bin, placed[1:]
		}
		if bin >= 0 && !n.Time {
			change = max(change, tracker.Follow(n.X, x.priority, bin, x.loss))
		} else {
			change = max(change, tracker.Add(n.X, x.priority))
		}
	}
	for i := range x.Cells {
		change = max(change, m.observeCell(&x.Cells[i], x))
	}
	all[strayAt] += float64(t.strays)
	if m.skip(s.features.skipped); change == shape.Restarted {
		m.forget()
	}
	return change != shape.Unchanged || len(t.columns) > before
}

func (m *Model) observeCell(v *rows.Cell, x *example) shape.Change {
	t := &m.catalog
	if v.Kind == cell.Unknown || v.Kind == cell.Category { // a reading that was not taken, or words that have been counted
		return shape.Unchanged
	}
	switch c := t.count(v.Key, v.Kind); {
	case c == nil:
	case v.Kind == cell.Set:
		for _, member := range v.Members {
			t.addFrequent(c, v.Key, member, x.sampled)
		}
	case v.Kind == cell.Ignored:
		m.report(c, v.Key)
	case v.Kind == cell.Vector:
		c.shortest, c.longest = min(c.shortest, float64(v.To-v.From)), max(c.longest, float64(v.To-v.From))
		tracker := t.shape(c, v.Key.Name)
		_, bin := tracker.Place(v.Length)
		return tracker.Follow(v.Length, x.priority, min(bin, tracker.Cuts()), x.loss)
	}
	return shape.Unchanged
}

// report logs, once for each column, that its declaration drops values.
func (m *Model) report(c *column, key *rows.Key) {
	if !c.reported && m.options.Log != nil {
		m.options.Log.Warn(fmt.Sprintf("values of the column %.100q are not learned, because it is declared as another kind or as ignored; "+
			"get_columns counts them", key.Name))
	}
	c.reported = true
}

// forget drops the rows that the network replays, and most of what the stack has seen, because the data
// have suddenly changed.
func (m *Model) forget() {
	if m.stack.fade(0.05); m.network != nil {
		m.network.Forget()
	}
}

// finish gives a row to the network, and makes room for further ones.
func (m *Model) finish(x *example, s *Scratch, truth deep.Truth) {
	if !x.repeated {
		if m.surprise.add(x.surprise) {
			m.forget()
		}
		if s.context, truth.Weight = m.context(), x.weight; m.handles(s) {
			m.network.Learn(&s.pass, &s.context, &s.features.inputs, truth)
		}
	}
	if !m.options.Shared {
		m.evict(m.cutoff(x.Limit))
	}
	m.settled = uint32(m.linear.Index().Len())
}
