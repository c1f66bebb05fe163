package predict

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

func quantilesFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "quantiles", Usage: "add a regression's quantiles at these `LEVELS`, such as 0.05,0.95 for a 90 % range",
		Action: func(_ *cli.Context, text string) error {
			_, err := parseLevels(text)
			return err
		},
	}
}

// parseLevels reads the value of --quantiles.
func parseLevels(text string) (levels []float64, err error) {
	for field := range strings.SplitSeq(text, ",") {
		level, err := strconv.ParseFloat(strings.TrimSpace(field), 64)
		if err != nil || slices.Contains(levels, level) {
			return nil, fmt.Errorf("--quantiles takes different numbers with commas between them, such as 0.05,0.95, not %.100q", text)
		}
		levels = append(levels, level)
	}
	if err := calibration.CheckLevels(levels); err != nil {
		return nil, fmt.Errorf("--quantiles: %w", err)
	}
	return levels, nil
}

// chooseLevels sets the levels of --quantiles. It fails before any row is written if the model has no quantiles.
func chooseLevels(ctx context.Context, c *cli.Context, m *estimator.Model) (err error) {
	if !c.IsSet("quantiles") {
		return nil
	}
	if m.Levels, err = parseLevels(c.String("quantiles")); err != nil {
		return err
	}
	return m.CheckQuantiles(ctx)
}

// estimateNames returns the names of the columns with a regression's answer.
func estimateNames(levels []float64) []string {
	names := []string{"prediction"}
	for _, level := range levels {
		names = append(names, "quantile_"+display.Number(level))
	}
	return names
}

// estimateValues returns the values for the columns of estimateNames.
func estimateValues(a estimator.Answer) []any {
	values := []any{a.Value}
	for _, quantile := range a.Quantiles {
		values = append(values, quantile)
	}
	return values
}
