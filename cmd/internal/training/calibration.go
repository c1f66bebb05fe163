package training

import (
	"context"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

// calibrationTest collects what the answers to a test say about the thresholds of a rare label, or about the ranges of a regression.
type calibrationTest struct {
	model         *estimator.Model
	probabilities bool // whether a classifier's scores are probabilities
	ranking       calibration.Ranking
	pairs         []engine.Pair // the latest estimates of a regression with their targets
}

// testedPairs is the number of a test's last rows whose ranges are checked.
const testedPairs = 5000

// beginCalibration makes the answers of a trained candidate include the probability of its rare label.
func beginCalibration(c *Candidate) *calibrationTest {
	k, err := examples.Configured(c.Model.Type, c.Config)
	if err != nil || !k.Guessing { // only these models have calibrated probabilities without a factor, and quantiles
		return nil
	}
	if label, ok := c.Learned.RareLabel(); ok {
		c.Model.Chosen = []string{label}
	}
	return &calibrationTest{model: c.Model, probabilities: k.Probabilities}
}

// add counts the answer to a row of the test. It does nothing if the receiver is nil.
func (t *calibrationTest) add(x examples.Truth, a estimator.Answer) {
	switch {
	case t == nil:
	case t.model.Type == "regression":
		t.pairs = append(t.pairs[max(len(t.pairs)+1-testedPairs, 0):], engine.Pair{Estimate: a.Value, Target: x.Value})
	case len(a.Chosen) > 0:
		rare := a.Chosen[0]
		probability := rare.Share
		if t.probabilities {
			probability = rare.Value
		}
		t.ranking.Add(probability, x.Label == rare.Label)
	}
}

// finish completes a candidate. A local regression takes the errors of the test for its quantiles. Without a test,
// the thresholds are those of the latest learned rows.
func (t *calibrationTest) finish(ctx context.Context, c *Candidate) {
	if t == nil {
		return
	}
	if local := t.model.Local; local != nil && c.Tested != nil {
		c.Coverage = local.Test(t.pairs)
	}

	for _, label := range t.model.Chosen {
		table := t.ranking.Table()
		if c.Tested == nil {
			table, _ = t.model.Thresholds(ctx, label) // after an error, as from a server without evaluation, no thresholds are shown
		}
		c.Rare = score.NewRare(label, table)
	}
	t.model.Chosen = nil
}
