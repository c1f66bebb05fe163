package predict

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
)

// labelNames returns the names of the columns with a classifier's answer, and with its best labels for --top.
func (p *prediction) labelNames() []string {
	figure := "score"
	if p.known.Probabilities || p.known.LogOdds {
		figure = "probability"
	}

	names := []string{"prediction", figure}
	for rank := 1; rank <= p.model.Top; rank++ {
		names = append(names, fmt.Sprint("label_", rank), fmt.Sprint(figure, "_", rank))
	}
	return names
}

// labelValues returns the values of these columns. The last ones are empty if the model has fewer labels.
func (p *prediction) labelValues(a estimator.Answer) []any {
	values := p.appendLabel(make([]any, 0, 2+2*p.model.Top), a)
	for _, ranked := range a.Ranking {
		values = p.appendLabel(values, ranked)
	}
	for range p.model.Top - len(a.Ranking) {
		values = append(values, "", "")
	}
	return values
}

func (p *prediction) appendLabel(values []any, a estimator.Answer) []any {
	if p.known.LogOdds {
		return append(values, a.Label, display.Round(a.Share))
	}
	return append(values, a.Label, display.Round(a.Value))
}
