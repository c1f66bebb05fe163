package stacked

import (
	"bytes"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
)

// A model forgets earlier rows only if new ones contradict them. A sudden rise of the loss does not prove that,
// because a new group of rows causes one, too. It begins a probation, in which the experts learn new and earlier rows
// together. The rows contradict each other if the loss stays high, and both have the same kinds of inputs,
// possibly in other units.

// drift detects rows that contradict earlier ones.
type drift struct {
	surprise surprise
	// probed has the rows of the present probation, and is empty outside of a probation. Its rows may also be in the reservoir.
	probed reservoir
}

// watchLoss forgets the earlier rows if a row ends a probation that shows a contradiction.
func (d *drift) watchLoss(e *ensemble, r *rehearsal, x *example) {
	if d.surprise.add(x.truth.Label, x.surprise, e.regression) && d.contradicted(e, r) {
		d.forget(e, r)
	}

	if d.surprise.probation > 0 {
		d.probed.offer(x.kept, x.truth, x.random)
	} else {
		d.probed = reservoir{}
	}
}

// contradicted reports whether the rows of a probation, whose loss has stayed high, are like the earlier ones but for
// their labels, targets or units.
func (d *drift) contradicted(e *ensemble, r *rehearsal) bool {
	probed := r.summarize(e, d.probed.rows, nil)
	earlier := r.summarize(e, d.beforeProbation(r), nil)
	if min(probed.loss.count, earlier.loss.count) < probationRows/4 { // too few rows prove nothing
		return false
	}

	// If the inputs cannot distinguish the new rows from the earlier ones, no model can fit both.
	if !e.separable(probed, earlier) {
		return true
	}

	// Otherwise, the new rows are a new group, unless the earlier units make them look and behave like the earlier rows.
	converted := r.summarize(e, d.probed.rows, func(n *rows.Number) {
		if from, to := probed.numbers[n.Key.Hash], earlier.numbers[n.Key.Hash]; from.variance() > 0 && from.differs(to) {
			n.X = to.mean + (n.X-from.mean)/math.Sqrt(from.variance())*math.Sqrt(to.variance())
		}
	})
	return converted.loss.mean < probed.loss.mean/2 && !e.separable(converted, earlier)
}

// beforeProbation returns a sample of the reservoir without the rows of the probation.
func (d *drift) beforeProbation(r *rehearsal) []keptRow {
	return slices.DeleteFunc(slices.Collect(r.reservoir.sample(4*probationRows, 0)), func(x keptRow) bool {
		return slices.ContainsFunc(d.probed.rows, func(y keptRow) bool { return x.Truth == y.Truth && bytes.Equal(x.datum, y.datum) })
	})
}

// summary describes a set of rows.
type summary struct {
	// loss is the loss of the averaged weights, which a probation hardly changes. Its count is the number of rows.
	loss moments
	// numbers describes each column of numbers except times, by the hash of its key.
	numbers map[uint64]moments
	// features describes the values of each feature, in the rows that have it.
	features map[uint32]moments
	// familiarity is the mean logarithm of how many rows had each of a row's categories and words. It distinguishes
	// many new groups, of which none is frequent.
	familiarity moments
}

// summarize describes the rows in list. convert, unless nil, may change their numbers.
func (r *rehearsal) summarize(e *ensemble, list []keptRow, convert func(*rows.Number)) *summary {
	all := &summary{numbers: map[uint64]moments{}, features: map[uint32]moments{}}
	numbers := map[uint64][]float64{}
	for truth, s := range r.recall(e, slices.Values(list), convert) {
		e.consult(s, true)
		all.loss = all.loss.with(e.lossOf(s.ablest()+averaged, s, truth))
		for _, n := range s.features.numbers {
			if !n.Time {
				numbers[n.Key.Hash] = append(numbers[n.Key.Hash], n.X)
			}
		}

		v := &s.features.vectors[0]
		var counts moments
		for i, id := range v.IDs {
			all.features[id] = all.features[id].with(float64(v.Values[i]))
			if count := e.linear.Count(id); count > 0 && !e.ofTime(id) {
				counts = counts.with(logOf(count))
			}
		}
		all.familiarity = all.familiarity.with(counts.mean)
	}

	for key, values := range numbers {
		all.numbers[key] = trimmed(values)
	}
	delete(all.features, 0) // feature 0 is padding
	return all
}

// separable reports whether the inputs distinguish the rows of a probation from earlier ones. Times always do, so they do not count.
func (e *ensemble) separable(probed, earlier *summary) bool {
	// The probation's rows may have rarer categories and words.
	if probed.familiarity.mean < earlier.familiarity.mean && probed.familiarity.differs(earlier.familiarity) {
		return true
	}

	// A single feature may have different values in the two sets. A row without the feature counts as 0.
	for _, features := range []map[uint32]moments{probed.features, earlier.features} {
		for id := range features {
			a, b := probed.features[id].padded(probed.loss.count), earlier.features[id].padded(earlier.loss.count)
			if a.differs(b) && !e.ofTime(id) {
				return true
			}
		}
	}

	return e.narrower(probed, earlier)
}

// narrower reports whether the rows of a probation are from only some of the groups: they have more categories and words
// in common with each other than with earlier rows.
func (e *ensemble) narrower(probed, earlier *summary) bool {
	const margin, chance = 0.4, 1.02 // margin is in features per row; chance is a factor
	var own, others float64
	for id, x := range probed.features {
		if e.linear.Count(id) == 0 || e.ofTime(id) {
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
func (e *ensemble) ofTime(id uint32) bool {
	for factor := range bytes.SplitAfterSeq(e.linear.Index().Name(id), []byte("@num&")) {
		if c := e.catalog.owner(factor); c != nil && c.kind() == cell.Time {
			return true
		}
	}
	return false
}

// forget drops the rows before the probation, the trend, and most of what the stack has seen. Each would otherwise hold on to
// the earlier targets for hundreds of rows. The usual shares of the classes stay: if they have changed, that is a lasting burst.
func (d *drift) forget(e *ensemble, r *rehearsal) {
	e.stack.fade(0.05)
	e.trend = trendExpert{}
	if e.regression {
		e.steady.Restart()
	}
	r.reservoir = d.probed
	d.surprise = surprise{aftermath: aftermathRows}
	r.warmUp = 0
	if e.network != nil {
		e.network.Forget(probationRows)
	}
}
