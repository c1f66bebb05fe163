package predict

import (
	"context"
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
)

const (
	unfollowedSeries = "the server does not learn these rows, so it compares their numbers only with the means of their series, and misses " +
		"jumps, shifts and gaps. For the scores of add, use a model file, or --learn"

	followedSeries = "Each row continues its series, so a lasting fault raises one alarm. To list all of its rows, add --row_by_row."
	legacySeries   = "This model is from before release 1.6.0, so each row is scored by itself. To follow its series, add --learn."
)

// checkScoring refuses the options of an anomaly detector for other models.
func checkScoring(c *cli.Context, m *estimator.Model) error {
	switch {
	case m.Type != "anomaly" && (c.Bool("explain") || c.Bool("learn")):
		return errors.New("--explain and --learn are for an anomaly detector")
	case m.Type != "anomaly" && c.Bool("row_by_row"):
		return errors.New("--row_by_row is for an anomaly detector")
	case c.Bool("learn") && c.Bool("row_by_row"):
		return errors.New("--row_by_row scores rows without learning them, so it excludes --learn")
	}
	return nil
}

// chooseScoring sets how an anomaly detector is asked. The score of a point depends on those before it, so the private copy of a
// file with series learns the rows. A server only does that on request. So does a model from before release 1.6.0, whose scripts
// expect an alarm for each row of a fault.
func (p *prediction) chooseScoring(ctx context.Context, c *cli.Context) (warnings []string) {
	m := p.model
	m.Scoring.Explain, m.Scoring.Learn = c.Bool("explain"), c.Bool("learn")
	if m.Scoring.Explain && !p.known.Reasons {
		return []string{"only the method tails gives reasons, from edition 2 on"}
	}
	if !p.known.Gaps || m.Scoring.Learn || c.Bool("row_by_row") {
		return nil
	}

	status, err := m.DetectorStatus(ctx)
	switch {
	case status.Legacy && status.Series:
		p.summary = legacySeries
	case m.Remote && (status.Series || err != nil):
		return []string{unfollowedSeries}
	case status.Series:
		m.Scoring.Learn = true
		p.summary = followedSeries
	}
	return nil
}
