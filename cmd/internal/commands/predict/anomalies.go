package predict

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"
)

var errUnfollowedSeries = errors.New("the server does not learn these rows, so it compares their numbers only with the means of their series, " +
	"and misses jumps, shifts and gaps. To follow the series, use a model file or --learn. To score each row by itself, add --row-by-row")

const (
	followedSeries     = "Each row continues its series, so a lasting fault raises one alarm. To list all of its rows, add --row_by_row."
	followedBelowAlarm = "Each row continues its series, so the rows after a fault can reach the threshold, too. To score each by itself, add --row_by_row."
	legacySeries       = "This is a legacy model, so each row is scored by itself. To follow its series, add --learn."
)

// thresholdFlag returns the option that says which rows are alarms.
func thresholdFlag() cli.Flag {
	return &cli.Float64Flag{
		Name: "threshold", Value: tails.Alarm, Usage: "the `SCORE` from which a row is an alarm; implies --explain",
		Action: func(_ *cli.Context, score float64) error {
			if score <= 0 || math.IsNaN(score) || math.IsInf(score, 0) {
				return fmt.Errorf("--threshold is a score above 0, such as 2.5, not %v", score)
			}
			return nil
		},
	}
}

// checkScoring refuses the options of one type of model for the others.
func checkScoring(c *cli.Context, m *estimator.Model) error {
	switch {
	case m.Type != "classifier" && c.IsSet("probability"):
		return errors.New("--probability is for a classifier")
	case m.Type != "regression" && c.IsSet("quantiles"):
		return errors.New("--quantiles is for a regression")
	case m.Type != "anomaly" && (c.Bool("explain") || c.Bool("learn")):
		return errors.New("--explain and --learn are for an anomaly detector")
	case m.Type != "anomaly" && c.Bool("row_by_row"):
		return errors.New("--row_by_row is for an anomaly detector")
	case m.Type != "anomaly" && c.IsSet("threshold"):
		return errors.New("--threshold is for an anomaly detector")
	case c.Bool("learn") && c.Bool("row_by_row"):
		return errors.New("--row_by_row scores rows without learning them, so it excludes --learn")
	}
	return nil
}

// chooseScoring decides whether an anomaly detector learns the rows that it scores. The score of a point in a series depends on
// the points before it, so the private copy of a model file with series learns them. A server learns them only on request, as
// does a model file with the status legacy_model, for which docs/engines/anomaly.md promises that each row is scored by itself.
func (p *prediction) chooseScoring(ctx context.Context, c *cli.Context) (warnings []string, err error) {
	m := p.model
	m.Scoring.Explain, m.Scoring.Learn = c.Bool("explain"), c.Bool("learn")
	if c.IsSet("threshold") {
		m.Scoring.Explain = true
		m.Scoring.Threshold = c.Float64("threshold")
	}

	if m.Scoring.Explain && !p.known.Reasons {
		return []string{"only the method tails gives reasons, from edition 2 on"}, nil
	}
	if !p.known.Gaps || m.Scoring.Learn || c.Bool("row_by_row") {
		return nil, nil
	}

	status, err := m.DetectorStatus(ctx)
	switch {
	case status.Legacy && status.Series:
		p.summary = legacySeries
	case m.Remote && status.Series:
		return nil, errUnfollowedSeries
	case m.Remote && err != nil: // a token may not be allowed to ask whether there are series
		return []string{errUnfollowedSeries.Error()}, nil
	case status.Series:
		m.Scoring.Learn = true
		p.summary = followedSeries
		if m.Scoring.Lowered() {
			p.summary = followedBelowAlarm
		}
	}
	return nil, nil
}
