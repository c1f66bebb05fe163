package stacked

import (
	"bytes"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/rows"
)

// A model forgets earlier rows only if new ones contradict them. A sudden rise of the loss does not prove that,
// because a new group of rows causes one, too. It begins a probation, in which the experts learn new and earlier rows
// together. The rows contradict each other if the loss stays high, and both have the same kinds of inputs,
// possibly in other units.

// watchLoss forgets the earlier rows if a row ends a probation that shows a contradiction.
func (m *Model) watchLoss(x *example) {
	if m.surprise.add(x.truth.Label, x.surprise, m.regression) && m.contradicted() {
		m.forget()
	}

	if m.surprise.probation > 0 {
		m.probed.offer(x.kept, x.truth, x.random)
	} else {
		m.probed = reservoir{}
	}
}

// contradicted reports whether the rows of a probation, whose loss has stayed high, are like the earlier ones but for
// their labels, targets or units.
func (m *Model) contradicted() bool {
	probed := m.summarize(m.probed.rows, nil)
	earlier := m.summarize(m.beforeProbation(), nil)
	if min(probed.loss.count, earlier.loss.count) < probationRows/4 { // too few rows prove nothing
		return false
	}

	// If the inputs cannot distinguish the two, no model can fit both.
	if !m.separable(probed, earlier) {
		return true
	}

	// Otherwise, they are a new group, unless the earlier units make them look and behave like the earlier rows.
	converted := m.summarize(m.probed.rows, func(n *rows.Number) {
		if from, to := probed.numbers[n.Key.Hash], earlier.numbers[n.Key.Hash]; from.variance() > 0 && from.differs(to) {
			n.X = to.mean + (n.X-from.mean)/math.Sqrt(from.variance())*math.Sqrt(to.variance())
		}
	})
	return converted.loss.mean < probed.loss.mean/2 && !m.separable(converted, earlier)
}

// beforeProbation returns a sample of the reservoir without the rows of the probation.
func (m *Model) beforeProbation() []keptRow {
	return slices.DeleteFunc(slices.Collect(m.reservoir.sample(4*probationRows, 0)), func(x keptRow) bool {
		return slices.ContainsFunc(m.probed.rows, func(y keptRow) bool { return x.Truth == y.Truth && bytes.Equal(x.datum, y.datum) })
	})
}

// summary describes some rows.
type summary struct {
	// loss is that of the averaged weights, which a probation hardly changes. Its count is the number of rows.
	loss moments
	// numbers describes each column of numbers except times, by the hash of its key.
	numbers map[uint64]moments
	// features describes the values of each feature, in the rows that have it.
	features map[uint32]moments
	// familiarity is the mean logarithm of how many rows had each of a row's categories and words. It distinguishes
	// many new groups, of which none is frequent.
	familiarity moments
}

// summarize describes some rows. convert may change their numbers, or is nil.
func (m *Model) summarize(list []keptRow, convert func(*rows.Number)) *summary {
	all := &summary{numbers: map[uint64]moments{}, features: map[uint32]moments{}}
	numbers := map[uint64][]float64{}
	for truth, s := range m.recall(slices.Values(list), convert) {
		m.consult(s, true)
		all.loss = all.loss.with(m.lossOf(s.ablest()+averaged, s, truth))
		for _, n := range s.features.numbers {
			if !n.Time {
				numbers[n.Key.Hash] = append(numbers[n.Key.Hash], n.X)
			}
		}

		v := &s.features.vectors[0]
		var counts moments
		for i, id := range v.IDs {
			all.features[id] = all.features[id].with(float64(v.Values[i]))
			if count := m.linear.Count(id); count > 0 && !m.ofTime(id) {
				counts = counts.with(logOf(count))
			}
		}
		all.familiarity = all.familiarity.with(counts.mean)
	}

	for key, values := range numbers {
		all.numbers[key] = trimmed(values)
	}
	delete(all.features, 0) // padding
	return all
}

// separable reports whether the inputs distinguish the rows of a probation from earlier ones. Times always do, so they do not count.
func (m *Model) separable(probed, earlier *summary) bool {
	// Their categories and words can be rarer.
	if probed.familiarity.mean < earlier.familiarity.mean && probed.familiarity.differs(earlier.familiarity) {
		return true
	}

	// A single feature can have other values. A row without it counts as 0.
	for _, features := range []map[uint32]moments{probed.features, earlier.features} {
		for id := range features {
			a, b := probed.features[id].padded(probed.loss.count), earlier.features[id].padded(earlier.loss.count)
			if a.differs(b) && !m.ofTime(id) {
				return true
			}
		}
	}

	return m.narrower(probed, earlier)
}

// narrower reports whether the rows of a probation are from only some of the groups: they have more categories and words
// in common with each other than with earlier rows.
func (m *Model) narrower(probed, earlier *summary) bool {
	const margin, chance = 0.4, 1.02 // features of a row, and a factor
	var own, others float64
	for id, x := range probed.features {
		if m.linear.Count(id) == 0 || m.ofTime(id) {
			continue
		}
		others += earlier.features[id].count
		if x.count > 1 {
			own += x.count
		}
	}
	return own/probed.loss.count > chance*others/earlier.loss.count+margin
}

// ofTime reports whether a feature is derived from a time.
func (m *Model) ofTime(id uint32) bool {
	for factor := range bytes.SplitAfterSeq(m.linear.Index().Name(id), []byte("@num&")) {
		if c := m.catalog.owner(factor); c != nil && c.kind() == cell.Time {
			return true
		}
	}
	return false
}

// forget drops the rows before the probation, the trend, and most of what the stack has seen. Each would otherwise hold on to
// the earlier targets for hundreds of rows. The usual shares of the classes stay: if they have changed, that is a lasting burst.
func (m *Model) forget() {
	m.stack.fade(0.05)
	m.trend = trendExpert{}
	m.reservoir = m.probed
	m.surprise = surprise{aftermath: aftermathRows}
	m.warmUp = 0
	if m.network != nil {
		m.network.Forget(probationRows)
	}
}
