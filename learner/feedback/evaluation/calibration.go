package evaluation

import "github.com/jubatus/jubatus-go/learner/feedback/calibration"

// This file has what proxies and commands need of thresholds and quantiles.

type (
	// Thresholds is the result of get_thresholds.
	Thresholds = calibration.Table
	// Threshold is one of its rows.
	Threshold = calibration.Threshold
	// Ranking makes thresholds from the answers to a test.
	Ranking = calibration.Ranking
)

// MergeThresholds appends the result of get_thresholds for a cluster, given those of its servers.
func MergeThresholds(out []byte, results [][]byte) ([]byte, error) {
	return calibration.MergeTables(out, results)
}

// CheckLevels returns an error unless estimate_quantiles accepts some levels.
func CheckLevels(levels []float64) error { return calibration.CheckLevels(levels) }
