package stacked

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func mix(servers []*learner) { mixAround(servers, func() {}) }

// mixAround is a MIX that calls between after the diffs, and before the result arrives.
func mixAround(servers []*learner, between func()) {
	f := servers[0].NewFold().(*fold)
	for _, l := range servers {
		diff := mpack.NewReader(l.Diff(nil))
		l.check(f.AddSupplemented(&diff, new(mpack.NewReader(l.AppendSupplement(nil)))))
	}
	between()
	result, supplement := f.Append(nil), f.AppendSupplement(nil)
	for _, l := range servers {
		_, err := l.PutSupplemented(new(mpack.NewReader(result)), new(mpack.NewReader(supplement)))
		l.check(err)
	}
}

// lossOfCluster returns the loss of some servers that have shared the rows of a source.
func lossOfCluster(t *testing.T, o Options, size int, next source) float64 {
	const rows, rounds = 4000, 10
	o.Linear, o.Shared = true, true
	var servers []*learner
	for range size {
		servers = append(servers, newLearner(t, o))
		servers[len(servers)-1].counts = servers[0].counts
	}
	for range rounds {
		for _, l := range servers {
			l.learnFrom(next, rows/rounds/size)
		}
		mix(servers)
	}
	return servers[0].meanLoss(next)
}

// visits returns a source whose truth is a noisy sum of the effects of some rare categories. Each is in several columns.
func visits(categories, copies int, regression bool) source {
	r := rand.New(rand.NewPCG(1, 1))
	return func() (*datum.Datum, int) {
		d, liking := new(datum.Datum), r.NormFloat64()
		for c := range categories {
			value := r.IntN(100)
			for column := range copies {
				d.AddString(fmt.Sprint("c", c*copies+column), fmt.Sprint("u", value))
			}
			liking += math.Sin(float64(value * (c + 1)))
		}

		switch {
		case regression:
			return d, int(100 * liking)
		case liking > 0:
			return d, 1
		}
		return d, 0
	}
}

// questions returns a source of texts about many topics. Each word belongs to several of them.
func questions() source {
	r := rand.New(rand.NewPCG(1, 1))
	return func() (*datum.Datum, int) {
		d, topic, text := new(datum.Datum), r.IntN(40), ""
		for range 5 {
			word := rand.New(rand.NewPCG(uint64(topic), r.Uint64N(100))).IntN(1000)
			text += fmt.Sprint(" word", word)
		}
		d.AddString("text", text)
		return d, topic
	}
}

// Eight servers that share the rows learn about as much as one. Columns that repeat each other do not make them overshoot.
func TestMixAddsLessons(t *testing.T) {
	for name, test := range map[string]struct {
		regression bool
		source     func() source
		limit      float64 // of the ratio of the losses
	}{
		"rare categories":              {false, func() source { return visits(4, 1, false) }, 1.015},
		"rare categories, regression":  {true, func() source { return visits(4, 1, true) }, 1.04},
		"repeated columns":             {false, func() source { return visits(2, 16, false) }, 1.04},
		"repeated columns, regression": {true, func() source { return visits(2, 16, true) }, 1.04},
		"words with several labels":    {false, questions, 1.1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := Options{Regression: test.regression}
			one, eight := lossOfCluster(t, o, 1, test.source()), lossOfCluster(t, o, 8, test.source())
			if eight > test.limit*one {
				t.Errorf("eight nodes have %.3f times the loss of one", eight/one)
			}
		})
	}
}
