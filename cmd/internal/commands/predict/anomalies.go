package predict

import (
	"context"
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
)

const unfollowedSeries = "the server does not learn these rows, so it compares their numbers only with the means of their series, and misses " +
	"jumps, shifts and gaps. For the scores of add, use a model file, or --learn"

// checkScoring refuses the options of an anomaly detector for other models.
func checkScoring(c *cli.Context, m *estimator.Model) error {
	if m.Type != "anomaly" && (c.Bool("explain") || c.Bool("learn")) {
		return errors.New("--explain and --learn are for an anomaly detector")
	}
	return nil
}

// chooseScoring sets how an anomaly detector is asked. The score of a point depends on those before it, so the private copy of a
// file with series learns the rows. A server only does that on request.
func (p *prediction) chooseScoring(ctx context.Context, c *cli.Context) (warnings []string) {
	m := p.model
	m.Scoring.Explain, m.Scoring.Learn = c.Bool("explain"), c.Bool("learn")
	if m.Scoring.Explain && !p.known.Reasons {
		return []string{"only the method tails gives reasons, from edition 2 on"}
	}
	if !p.known.Gaps || m.Scoring.Learn {
		return nil
	}

	series, err := m.HasSeries(ctx)
	if m.Remote && (series || err != nil) {
		return []string{unfollowedSeries}
	}
	m.Scoring.Learn = series
	return nil
}
