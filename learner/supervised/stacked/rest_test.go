package stacked

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// clicks returns a source whose truth is a noisy sum of effects, which a linear model learns best. While crossed is set, it
// also depends on the sign of the product of three numbers, which only the network can learn.
func clicks(crossed *bool) source {
	r := rand.New(rand.NewPCG(1, 1))
	return func() (*datum.Datum, int) {
		d, user := new(datum.Datum), r.IntN(1000)
		product := 1.0
		for _, key := range []string{"x", "y", "z"} {
			x := r.NormFloat64()
			d.AddNum(key, x)
			product *= x
		}
		d.AddString("user", fmt.Sprint("u", user))
		liking := float64(user%5-2) + r.NormFloat64()
		if *crossed {
			liking += math.Copysign(4, product)
		}
		if liking > 0 {
			return d, 1
		}
		return d, 0
	}
}

// skipped learns some rows, and returns the share of them that the network has skipped.
func (l *learner) skipped(next source, n int) (share float64) {
	for range n {
		l.learn(next())
		if l.scratch.duty == resting {
			share += 1 / float64(n)
		}
	}
	return share
}

func TestNetworkRestsUntilItIsNeeded(t *testing.T) {
	for _, regression := range []bool{false, true} {
		t.Run(fmt.Sprint("regression=", regression), func(t *testing.T) {
			t.Parallel()
			var crossed bool
			l, next := newLearner(t, Options{Regression: regression}), clicks(&crossed)
			if share := l.skipped(next, restingRows); share > 0 {
				t.Errorf("a young network has skipped %.2f of the rows", share)
			}
			if share := l.skipped(next, 10_000); share < 0.7 || share > 0.9 {
				t.Errorf("a useless network has skipped %.2f of the rows", share)
			}

			crossed = true
			l.learnFrom(next, 10_000)
			if share := l.skipped(next, 1000); share > 0 {
				t.Errorf("a useful network has skipped %.2f of the rows", share)
			}
			linear := newLearner(t, Options{Regression: regression, Linear: true})
			linear.learnFrom(next, 11_000)
			if ratio := l.meanLoss(next) / linear.meanLoss(next); ratio > 0.7 {
				t.Errorf("after the change, the loss is %.2f times that of a linear model", ratio)
			}
		})
	}
}

// A replay shows no answers, and must rebuild the model of a server that has evaluated each row.
func TestShownAnswersChangeNothing(t *testing.T) {
	t.Parallel()
	live, replay := newLearner(t, Options{}), newLearner(t, Options{})
	live.shown = true
	for _, l := range []*learner{live, replay} {
		if l.skipped(clicks(new(false)), restingRows+3000) == 0 {
			t.Fatal("the network has not rested")
		}
	}
	if !bytes.Equal(live.Pack(nil), replay.Pack(nil)) {
		t.Error("the models differ")
	}
}
