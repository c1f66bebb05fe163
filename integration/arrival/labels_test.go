package arrival

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// selected returns a source of payments of which a share are frauds.
func selected(share float64) func(*rand.Rand) row {
	return func(r *rand.Rand) row {
		for fraud := r.Float64() < share; ; {
			if p := payment(r); (p.label == "fraud") == fraud {
				return p
			}
		}
	}
}

func TestBackfills(t *testing.T) {
	need.CI(t)
	r := begin(t)
	history, test := generate(r, 5000, payment), generate(r, 2000, payment)
	for _, c := range []struct {
		name, config string
		share        float64
		rows, size   int
		loaded       bool
	}{
		{"one call", recommended, 1, 100, 100, false},
		{"a call for each", recommended, 1, 100, 1, false},
		{"mostly frauds", recommended, 0.8, 500, 500, false},
		{"mostly frauds, in the smallest calls for imports", recommended, 0.8, 512, 64, false},
		{"a loaded model", recommended, 1, 100, 100, true},
		{"a loaded model, mostly frauds", recommended, 0.8, 500, 500, true},
		{"without the network", linear, 1, 100, 100, false},
	} {
		s := start(t, classifier, c.config, 1)
		s.train(1000, history)
		before := s.measure(test)
		if c.loaded {
			s.reload()
		}
		s.train(c.size, generate(r, c.rows, selected(c.share)))
		s.expect(c.name, test, before+0.03)
	}
}

// In small calls, a backfill with several labels looks like a wave. Ordinary rows undo its effect.
func TestMixedBackfillFades(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, classifier, recommended, 1)
	test := generate(r, 2000, payment)
	s.train(1000, generate(r, 5000, payment))
	before := s.measure(test)

	s.train(1, generate(r, 500, selected(0.8)))
	s.expect("after the backfill", test, 0.2)
	s.train(1, generate(r, 200, payment))
	s.expect("200 rows later", test, before+0.03)
}

// A new kind of fraud becomes a large share of the traffic.
func TestWaveIsFollowed(t *testing.T) {
	need.CI(t)
	r := begin(t)
	newFraud := func(r *rand.Rand) row {
		return row{label: "fraud", group: fmt.Sprint("shop", r.IntN(3)), x: r.NormFloat64()/2 - 1.5, y: r.NormFloat64()/2 + 1.5}
	}
	for _, share := range []float64{0.4, 0.8} {
		for _, late := range []bool{false, true} {
			s := start(t, classifier, recommended, 1)
			s.train(1000, generate(r, 5000, payment))
			wave := generate(r, int(100/share), func(r *rand.Rand) row {
				if r.Float64() < share {
					return newFraud(r)
				}
				return payment(r)
			})

			if late {
				var labels []func()
				for _, p := range wave {
					labels = append(labels, s.predict(p))
				}
				for _, label := range labels {
					label()
				}
			} else {
				s.train(20, wave)
			}
			s.expect(fmt.Sprintf("after 100 frauds, share %v, late %v", share, late), generate(r, 500, newFraud), 0.2)
		}
	}
}

// The frauds that a model has missed look like any other payment.
func TestRunOfMistakesIsNoContradiction(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	above := func(limit float64) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			x := r.NormFloat64()
			return row{label: fmt.Sprint(x > limit), x: x, y: r.NormFloat64()}
		}
	}
	s.train(1000, generate(r, 5000, above(1)))
	s.train(callRows, generate(r, 200, above(-100)))
	s.expect("after the chargebacks", generate(r, 2000, above(1)), 0.05)
}

func TestNightlyLabelsInSingleCalls(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, classifier, recommended, 1)
	for range 8 {
		s.train(1, sorted(generate(r, dayRows, payment), byOutcome))
	}
	s.expect("after the frauds", generate(r, 2000, payment), 0.05)
}

// Only the times of these rows advance smoothly, which does not make them a time series.
func TestBackfillWithOriginalTimes(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	withoutNumbers := func(source func(*rand.Rand) row) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			p := source(r)
			return row{label: p.label, group: p.group}
		}
	}
	s.train(1000, timed(generate(r, 3000, withoutNumbers(payment)), 0, 1))
	s.train(1, timed(generate(r, 300, withoutNumbers(selected(1))), 0, 10))
	s.expect("after the backfill", timed(generate(r, 500, withoutNumbers(payment)), 2000, 1), 0.3)
}

// A new shop has far more frauds than the others, and the opposite rule. Its rows are a burst, and cause a probation.
func TestSurprisingBurstIsLearnedSoon(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	shop := func(name string, isFraud func(x float64) bool) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			x := r.NormFloat64()
			return row{label: fmt.Sprint(isFraud(x)), group: name, x: x, y: r.NormFloat64()}
		}
	}
	known := shop("known", func(x float64) bool { return x > 1.3 })
	added := shop("new", func(x float64) bool { return x < 0.5 })
	s.train(1000, generate(r, 4000, known))
	s.train(callRows, generate(r, 200, added))
	s.expect("the new shop", generate(r, 500, added), 0.15)
}

func TestLastingSharesAreFollowed(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, classifier, recommended, 1)
	s.train(1000, generate(r, 5000, payment))
	s.train(1, generate(r, 1200, selected(0.8)))
	s.expect("the new shares", generate(r, 2000, selected(0.8)), 0.08)
}

// texts returns a source of texts about some topics.
func texts(topics ...int) func(*rand.Rand) row {
	return func(r *rand.Rand) row {
		topic, text := topics[r.IntN(len(topics))], ""
		for range 5 {
			text += fmt.Sprintf(" w%d w%d", 20*topic+r.IntN(20), r.IntN(150))
		}
		return row{label: fmt.Sprint("topic", topic), group: text}
	}
}

func TestNewLabelKeepsTheOthers(t *testing.T) {
	r := begin(t)
	for _, loaded := range []bool{false, true} {
		s := start(t, classifier, linear, 1)
		s.train(1000, generate(r, 4000, texts(0, 1, 2, 3, 4)))
		if loaded {
			s.reload()
		}
		s.train(200, generate(r, 200, texts(5)))
		s.expect("the new topic", generate(r, 500, texts(5)), 0.05)
		s.expect("the others", generate(r, 500, texts(0, 1, 2, 3, 4)), 0.01)
	}
}

func TestNewLabelIsLearnedFromFewRows(t *testing.T) {
	r, s := begin(t), start(t, classifier, linear, 1)
	s.train(1000, generate(r, 4000, texts(0, 1, 2, 3, 4)))
	s.train(callRows, generate(r, 64, texts(5)))
	s.expect("the new topic", generate(r, 500, texts(5)), 0.03)
}

func TestContradictedRowsAreForgotten(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	rule := func(swapped bool) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			x, y := r.NormFloat64(), r.NormFloat64()
			return row{label: fmt.Sprint(x*y > 0 != swapped), x: x, y: y}
		}
	}
	s.train(1000, generate(r, 5000, rule(false)))
	s.train(callRows, generate(r, 500, rule(true)))
	s.expect("500 rows after the change", generate(r, 1000, rule(true)), 0.06)
}

// The rows after a change always have later times, which does not make them a new group.
func TestTimesHideNoContradiction(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	rule := func(swapped bool) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			x := r.NormFloat64()
			return row{label: fmt.Sprint(x > 0 != swapped), x: x}
		}
	}
	earlier := timed(generate(r, 1000, rule(false)), 0, 1)
	s.train(1000, earlier)
	s.train(callRows, timed(generate(r, 300, rule(true)), 1000, 1))
	if n := s.kept(earlier); n > 0 {
		t.Errorf("%d contradicted rows are kept", n)
	}
}

func TestManyLabels(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, classifier, recommended, 1)
	depots := func(n int) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			k := r.IntN(n)
			return row{label: fmt.Sprint(k), x: float64(k%25) + r.NormFloat64()/20, y: float64(k/25) + r.NormFloat64()/20}
		}
	}
	test := generate(r, 300, depots(500))
	s.train(1000, generate(r, 3000, depots(500)))
	before := s.measure(test)
	s.train(1000, generate(r, 1000, depots(550)))
	s.expect("with 50 more labels", test, before)
}
