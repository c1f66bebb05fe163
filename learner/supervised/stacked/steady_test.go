package stacked

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// policies returns a source of claims with a long tail. A share of the policies has one, and more of the young ones.
func policies(seed uint64, share float64) source {
	r := rand.New(rand.NewPCG(seed, 1))
	return func() (*datum.Datum, int) {
		d, age := new(datum.Datum), r.IntN(6)
		d.AddString("age", fmt.Sprint("group", age))
		d.AddNum("value", math.Exp(r.NormFloat64()))
		if r.Float64() >= share*(1.5-float64(age)/5) {
			return d, 0
		}
		return d, int(math.Exp(7 + 1.5*r.NormFloat64()))
	}
}

// summed returns the same source, and the mean of the targets that it has drawn so far.
func summed(next source) (same source, mean func() float64) {
	var sum, n float64
	same = func() (*datum.Datum, int) {
		d, target := next()
		sum += float64(target)
		n++
		return d, target
	}
	return same, func() float64 { return sum / n }
}

// meanEstimates returns the mean of the model's answers to new rows, and that of the blend that follows the latest rows.
func (l *learner) meanEstimates(next source) (answered, following float64) {
	const tests = 2000
	for range tests {
		d, _ := next()
		l.check(l.Ask(l.read(d), &l.scratch))
		answered += l.scratch.Scores[0] / tests
		following += l.scratch.following / tests
	}
	return answered, following
}

func (l *learner) wantMeanEstimate(next source, want float64) {
	l.t.Helper()
	if got, _ := l.meanEstimates(next); math.Abs(got/want-1) > 0.05 {
		l.t.Errorf("after %d rows, the mean estimate is %.4g, want %.4g", l.Examples(), got, want)
	}
}

func TestEstimatesAddUp(t *testing.T) {
	for _, share := range []float64{0.01, 0.03, 0.6} {
		for _, linear := range []bool{false, true} {
			t.Run(fmt.Sprint(share, linear), func(t *testing.T) {
				l := newLearner(t, Options{Regression: true, Linear: linear})
				next, mean := summed(policies(1, share))
				for range 2 {
					l.learnFrom(next, 2500)
					l.wantMeanEstimate(policies(0, share), mean())
				}
				l.Settle()
				l.wantMeanEstimate(policies(0, share), mean())
			})
		}
	}
}

// Only the network can learn these targets, and Settle changes its level.
func TestEstimatesAddUpAfterSettling(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 1))
	crossed := func() (*datum.Datum, int) {
		d, product := new(datum.Datum), 1.0
		for _, key := range []string{"a", "b", "c"} {
			x := r.NormFloat64()
			d.AddNum(key, x)
			product *= x
		}
		return d, int(100 * math.Exp(1.5*math.Tanh(3*product)+r.NormFloat64()))
	}
	l := newLearner(t, Options{Regression: true})
	next, mean := summed(crossed)
	l.learnFrom(next, 3000)
	l.Settle()
	l.wantMeanEstimate(crossed, mean())
}

func TestEstimatesOfAClusterAddUp(t *testing.T) {
	var servers []*learner
	for range 3 {
		servers = append(servers, newLearner(t, Options{Regression: true, Linear: true, Shared: true}))
	}

	// The servers learn different numbers of rows, some of them while a MIX is running.
	next, mean := summed(policies(2, 0.03))
	for round := range 20 {
		for i, l := range servers {
			l.learnFrom(next, 100*((round+i)%3))
		}
		mixAround(servers, func() { servers[round%3].learnFrom(next, 50) })
	}
	mix(servers)

	for _, l := range servers {
		l.wantMeanEstimate(policies(0, 0.03), mean())
		if e := &l.ensemble; e.steady.State != servers[0].ensemble.steady.State || math.Abs(e.steady.Mean()/mean()-1) > 0.01 {
			t.Errorf("a server has the mean target %v, want %v on all", e.steady.Mean(), mean())
		}
	}
}

// A server that joins gets only the targets that all servers know, because the others come with the next MIX.
func TestTargetsOfAPeerCountOnce(t *testing.T) {
	o := Options{Regression: true, Linear: true, Shared: true}
	old, joined := newLearner(t, o), newLearner(t, o)
	next, mean := summed(policies(2, 0.5))
	old.learnFrom(next, 200)
	mix([]*learner{old})
	old.learnFrom(next, 200)

	r := mpack.NewReader(old.PackSteady(old.Pack(nil)))
	for _, unpack := range []func(*mpack.Reader, engine.Source) (func(), error){joined.Unpack, joined.UnpackSteady} {
		commit, err := unpack(&r, engine.FromPeer)
		joined.check(err)
		commit()
	}
	joined.learnFrom(next, 200)
	mix([]*learner{old, joined})
	if got := joined.ensemble.steady.Mean(); math.Abs(got/mean()-1) > 0.002 {
		t.Errorf("the mean target is %v, want %v", got, mean())
	}
}

func TestWeightedEstimatesAddUp(t *testing.T) {
	cfg, err := config.Parse([]byte(`{"columns": {"w": "weight"}}`))
	if err != nil {
		t.Fatal(err)
	}
	declarations, err := rows.Declare(cfg)
	if err != nil {
		t.Fatal(err)
	}
	l := newLearner(t, Options{Regression: true, Linear: true, Declarations: rows.NewSource(declarations)})

	// Each policy without a claim stands for four.
	var sum, weights float64
	next := policies(1, 0.3)
	for range 4000 {
		d, claim := next()
		weight := 1.0
		if claim == 0 {
			weight = 4
		}
		d.AddNum("w", weight)
		l.learn(d, claim)
		sum += weight * float64(claim)
		weights += weight
	}
	l.wantMeanEstimate(policies(0, 0.3), sum/weights)
	if !l.ensemble.isSteady() {
		t.Error("the steady blend does not answer")
	}
}

func TestAWrongTargetHardlyChangesTheSum(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	waits := func() (*datum.Datum, int) {
		d := new(datum.Datum)
		d.AddNum("x", r.Float64())
		return d, int(100 * r.ExpFloat64())
	}
	for _, at := range []int{3, 500} {
		l := newLearner(t, Options{Regression: true, Linear: true})
		l.learnFrom(waits, at)
		d, _ := waits()
		l.learn(d, 1e9)
		l.learnFrom(waits, 4000)
		if got, _ := l.meanEstimates(waits); math.Abs(got-100) > 10 {
			t.Errorf("with a wrong target in row %d, the mean estimate is %.4g, want 100", at, got)
		}
	}
}

// A series has noisy targets around a level that depends on the number of the row. No column shows that number.
func TestChangingTargetsAreFollowed(t *testing.T) {
	const rows = 3000
	for name, level := range map[string]func(row int) float64{
		"growth":  func(row int) float64 { return 100 + float64(row)/10 },
		"a step":  func(row int) float64 { return float64(100 + 200*(row/(rows-300))) },
		"seasons": func(row int) float64 { return 100 + 95*math.Cos(float64(row-rows)/60) },
	} {
		r, row := rand.New(rand.NewPCG(1, 1)), 0
		series := func() (*datum.Datum, int) {
			d := new(datum.Datum)
			d.AddNum("x", math.Sin(float64(row)/17))
			row = min(row+1, rows)
			return d, int(level(row) * r.ExpFloat64())
		}
		l := newLearner(t, Options{Regression: true, Linear: true})
		l.learnFrom(series, rows)
		answered, following := l.meanEstimates(series)
		if want := level(rows); math.Abs(answered-want) > math.Abs(following-want)+want/50 {
			t.Errorf("%s: the mean estimate is %.4g instead of %.4g, for the level %v", name, answered, following, want)
		}
	}
}

func TestEstimatesAddUpToANewLevel(t *testing.T) {
	l, cheap := newLearner(t, Options{Regression: true, Linear: true}), policies(1, 0.6)
	l.learnFrom(cheap, 2000)
	dear, mean := summed(func() (*datum.Datum, int) {
		d, claim := cheap()
		return d, 3 * claim
	})
	l.learnFrom(dear, 8000)
	l.wantMeanEstimate(policies(0, 0.6), mean())
}

func TestOnlyNoisyPositiveTargetsAreSteady(t *testing.T) {
	for name, offset := range map[string]int{"small errors": 100_000, "negative targets": -1} {
		l, next := newLearner(t, Options{Regression: true, Linear: true}), policies(1, 0.6)
		l.learnFrom(func() (*datum.Datum, int) {
			d, claim := next()
			return d, claim + offset
		}, 1000)
		if l.ensemble.isSteady() {
			t.Errorf("the steady blend answers despite %s", name)
		}
	}
}

func TestSteadyEstimatesAreExplained(t *testing.T) {
	for _, linear := range []bool{false, true} {
		l := newLearner(t, Options{Regression: true, Linear: linear})
		next, mean := summed(policies(1, 0.6))
		l.learnFrom(next, 4000)

		d := new(datum.Datum)
		d.AddString("age", "group0")
		d.AddNum("value", 1)
		reasons, err := l.Explain(l.read(d), &l.scratch)
		l.check(err)

		parts, sum := reasons.Of(0, -1), mean()
		for _, part := range parts {
			sum += part.Value
		}
		if estimate := l.scratch.Scores[0]; math.Abs(sum/estimate-1) > 0.01 || parts[0].Key[:3] != "age" {
			t.Errorf("the parts %v lead to %v, want %v with the age first", parts, sum, estimate)
		}
	}
}
