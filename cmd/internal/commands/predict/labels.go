package predict

import (
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// chooseLabels sets the labels of --probability.
func chooseLabels(c *cli.Context, m *estimator.Model, k *examples.Knowledge) error {
	m.Chosen = c.StringSlice("probability")
	for i, label := range m.Chosen {
		switch {
		case !k.Probabilities && !k.LogOdds:
			return errors.New(`--probability needs the method "adaptive" in edition 2 or later; other models have only scores`)
		case !slices.Contains(k.Labels, label):
			return fmt.Errorf("--probability: the model has no label %q. It has %s", label, display.Some(k.Labels))
		case slices.Contains(m.Chosen[:i], label):
			return fmt.Errorf("--probability has the label %q twice", label)
		}
	}
	return nil
}

// labelNames returns the names of the columns with a classifier's answer, with its best labels for --top, and for --probability.
func (p *prediction) labelNames() []string {
	metric := "score"
	if p.known.Probabilities || p.known.LogOdds {
		metric = "probability"
	}

	names := []string{"prediction", metric}
	for rank := 1; rank <= p.model.Top; rank++ {
		names = append(names, fmt.Sprint("label_", rank), fmt.Sprint(metric, "_", rank))
	}
	for _, label := range p.model.Chosen {
		names = append(names, "probability_of_"+label)
	}
	return names
}

// labelValues returns the values for the columns of labelNames. The columns of --top are empty if the model has fewer labels.
func (p *prediction) labelValues(a estimator.Answer) []any {
	values := p.appendLabel(make([]any, 0, 2+2*p.model.Top), a)
	for _, ranked := range a.Ranking {
		values = p.appendLabel(values, ranked)
	}
	for range p.model.Top - len(a.Ranking) {
		values = append(values, "", "")
	}
	for _, chosen := range a.Chosen {
		values = append(values, p.metric(chosen))
	}
	return values
}

func (p *prediction) appendLabel(values []any, a estimator.Answer) []any {
	return append(values, a.Label, p.metric(a))
}

// metric returns the probability of an answer, or its score if the model has no probabilities.
func (p *prediction) metric(a estimator.Answer) float64 {
	if p.known.LogOdds {
		return display.Round(a.Share)
	}
	return display.Round(a.Value)
}
