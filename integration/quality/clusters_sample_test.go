package quality

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// Three servers behind a gateway learn as well as one. This is a small version of the tests
// TestQualityOfClusters…, with generated rows.
func TestClusterLearnsLikeOneServer(t *testing.T) {
	need.Long(t)
	waves := wavesStream(warmup + 300)
	places := generate(2500, noisyPlace)
	byPlace := sortedBy(places[:500], func(row observation) string { return row.label })
	swapped := map[string]string{"0": "1", "1": "0", "2": "3", "3": "2"}

	for _, c := range []struct {
		name, typ string
		run       trial
		trials    int
	}{
		{"stream by train", "regression", waves.trial(byTrain), 1},
		{"stream by label", "regression", waves.trial(byLabel), 1},
		{"sorted by label", "classifier", importLabels(byPlace, places[1000:]), importTrials},
		{"sudden change", "classifier", swapLabels(places[:1000], places[1000:1300], swapped), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			compare(t, c.typ, recommended(t, c.typ), c.run).expect(t, 3, c.trials)
		})
	}

	t.Run("history", func(t *testing.T) { expectNoGaps(t, steadyHistory(1500)) })
}

// wavesStream returns n half-hourly rows. Their target follows a wave that only the latest rows reveal.
func wavesStream(n int) *stream {
	s := &stream{regression: true}
	s.rows = generate(n, func(i int, r *rand.Rand) observation {
		at := firstDay.Add(time.Duration(i) * 30 * time.Minute)
		target := 100 + 10*math.Sin(float64(i)/25) + 0.1*r.NormFloat64()
		s.targets = append(s.targets, target)
		return observation{fmt.Sprint(target), client.Datum{"at": at.Format(time.RFC3339)}}
	})
	return s
}

// noisyPlace returns a point near one of five places on a circle. Its label is the number of the place.
func noisyPlace(_ int, r *rand.Rand) observation {
	const places, noise = 5, 0.3
	place := r.IntN(places)
	y, x := math.Sincos(2 * math.Pi * float64(place) / places)
	return observation{fmt.Sprint(place), client.Datum{"x": x + noise*r.NormFloat64(), "y": y + noise*r.NormFloat64()}}
}

// steadyHistory returns n points of one series, with a minute between them.
func steadyHistory(n int) (points []client.Datum) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		at := firstDay.Add(time.Duration(i) * time.Minute)
		points = append(points, client.Datum{"load": r.Float64(), "at": at.Format(time.RFC3339)})
	}
	return points
}
