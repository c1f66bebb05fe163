package programs

import (
	"context"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

// riskLimit is the timeout of each of the two steps of risks. Prometheus waits for both.
const riskLimit = time.Second

var singleFailure = metrics.Gauge("jubatus_single_point_of_failure",
	"1 for each thing that the failure of one machine would cost: a model, its rows, keys or updates, or coordination. Only jubatus up has it.",
	"model", "cost")

// risks returns the faults of the cluster of "jubatus up", and what the failure of one machine would cost. It returns none
// while the coordination service does not answer, which is reported as a problem instead. limit is the timeout for
// reading the models.
func (p *process) risks(ctx context.Context, limit time.Duration) ([]activity.Risk, error) {
	c := p.up.coordinator.Load()
	if c == nil || !(*c).Session().Valid {
		return nil, nil
	}

	// A frozen member uses up the survey's timeout, so reading the models has a timeout of its own.
	surveying, cancel := context.WithTimeout(ctx, riskLimit)
	defer cancel()
	slots, _ := ensemble.ParseSlots(p.location.Cluster) // the agent has connected to them
	survey := ensemble.Look(surveying, p.certs, slots)

	reading, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	clusters, err := p.up.observer.Observe(reading, *c)
	if err != nil {
		return nil, err
	}
	return diagnosis.Risks(reading, *c, clusters, survey, diagnosis.Probes{})
}

// reportRisks sets the metric for each risk. The metric for the coordination service is also set if it is 0, but
// not if it is unknown.
func (p *process) reportRisks(set metrics.Set) {
	risks, err := p.risks(context.Background(), riskLimit)
	if err != nil {
		p.logger.Debug("the cluster's redundancy is not known: " + err.Error())
		return
	}

	coordination := false
	for _, risk := range risks {
		if risk.Cost == activity.CostFault { // the affected process reports a fault in its own metrics
			continue
		}
		if risk.Cost == activity.CostCoordination {
			coordination = true
			continue
		}

		model := strings.ToValidUTF8(risk.Type+"/"+risk.Name, "?") // jubaconfig accepts any bytes
		set(singleFailure, 1, model, risk.Cost)
	}
	set(singleFailure, metrics.Flag(coordination), "", activity.CostCoordination)
}
