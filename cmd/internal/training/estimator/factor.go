package estimator

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

// factor is the number by which the scores of the method adaptive must be multiplied for their softmax to be a
// probability. A server continues to learn it.
type factor struct {
	value  atomic.Pointer[float64] // nil if the scores need none; calls read it while Calibrate runs
	read   time.Time
	warned bool
}

func (f *factor) get() float64 {
	if value := f.value.Load(); value != nil {
		return *value
	}
	return 1
}

const (
	// factorAge is how long a server's factor is cached, because its status takes a pass over all weights.
	factorAge = time.Second
	// factorSpread is the ratio up to which the factors of a cluster's servers count as the same.
	factorSpread = 1.1
)

// Calibrate sets the factor of a classifier: for a cluster, the mean of its servers. The first time that
// probabilities are unreliable, it returns a warning.
func (m *Model) Calibrate(ctx context.Context) (warnings []string, err error) {
	f := &m.factor
	if !f.read.IsZero() && (!m.Remote || time.Since(f.read) < factorAge) {
		return nil, nil
	}
	status, err := m.Classifier(m.name).GetStatus(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the factor for probabilities: %w", err)
	}
	value, warning := meanFactor(status)
	f.value.Store(&value)
	f.read = time.Now()
	if warning != "" && !f.warned {
		f.warned, warnings = true, []string{warning}
	}
	return warnings, nil
}

// meanFactor returns the mean of the factors in the status of some servers, and a warning or "".
func meanFactor(status map[string]map[string]string) (mean float64, warning string) {
	var all []float64
	for _, values := range status {
		if x, err := strconv.ParseFloat(values["probability_factor"], 64); err == nil && x > 0 {
			all = append(all, x)
		}
	}
	slices.Sort(all)
	for _, x := range all {
		mean += x / float64(len(all))
	}
	const old = `a server is too old to report how its scores become probabilities, so the column probability is not calibrated. ` +
		`Upgrade it, or predict with its model file`
	switch {
	case len(all) == 0:
		return 1, old
	case len(all) < len(status):
		return mean, old
	case all[len(all)-1] > factorSpread*all[0]:
		return mean, fmt.Sprintf("the servers scale their scores by factors from %.3g to %.3g, so the column probability is approximate. "+
			"For exact ones, predict with a single server or a model file", all[0], all[len(all)-1])
	}
	return mean, ""
}
