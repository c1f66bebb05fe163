package quality

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// The section "Ranges" has the share of the targets within the 90 % range, with labels after every 48 rows.
func TestQualityOfRanges(t *testing.T) {
	page := qualityPage(t)
	for _, s := range []stream{
		{name: "demand"}, {name: "bikes", folder: "tables"}, {name: "livestock"}, {name: "rain"}, {name: "beijing", folder: "tables"},
	} {
		s.regression = true
		s.load(t)
		shares := []float64{s.percentInRange(t, byLabel), s.percentInRange(t, byTrain)}
		if slices.Min(shares) < 85 || slices.Max(shares) > 94 {
			t.Errorf("%s: the range has %.1f %% of the targets, want 85 to 94", s.name, shares)
		}
		page.expectAs("%.1f", s.name, shares...)
	}
}

// percentInRange returns how many of the targets after the first chunks are within the range that their rows had.
func (s *stream) percentInRange(t *testing.T, way feedback) float64 {
	const chunk, skipped = 48, 50 * 48

	// A chunk takes a minute. With the real clock, the sample of the evaluation would depend on the speed of the machine.
	var minutes atomic.Int64
	now := func() time.Time { return time.Unix(1e9+60*minutes.Load(), 0) }
	c, err := embedded.Open(embedded.Config{Type: "regression", Text: example(t, "regression", "adaptive"), Now: now})
	must(t, err)
	defer c.Close()

	ctx, model := t.Context(), c.Regression("")
	inside := 0
	for first := 0; first < len(s.rows); first += chunk {
		targets := s.targets[first:min(first+chunk, len(s.rows))]
		var data []client.Datum
		for i := range targets {
			data = append(data, s.rows[first+i].data)
		}

		if first >= skipped {
			ranges, err := model.EstimateQuantiles(ctx, data, 0.05, 0.95)
			must(t, err)
			for i, r := range ranges {
				if r[0] <= targets[i] && targets[i] <= r[1] {
					inside++
				}
			}
		}
		teachChunk(t, model, data, targets, way)
		minutes.Add(1)
	}
	return 100 * float64(inside) / float64(len(s.rows)-skipped)
}

// teachChunk sends the targets of some data in one call of train, or by label after all have been predicted.
func teachChunk(t *testing.T, model client.Regression, data []client.Datum, targets []float64, way feedback) {
	if !way.byID {
		var examples []client.Observation
		for i := range data {
			examples = append(examples, client.Observation{Value: targets[i], Data: data[i]})
		}
		_, err := model.Train(t.Context(), examples...)
		must(t, err)
		return
	}

	var ids []string
	for _, datum := range data {
		p, err := model.Predict(t.Context(), datum)
		must(t, err)
		ids = append(ids, p.ID)
	}
	for i, id := range ids {
		_, err := model.Label(t.Context(), id, targets[i])
		must(t, err)
	}
}
