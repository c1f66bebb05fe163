package diagnosis

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// viewLimit is the timeout of an observation for the web page, "jubatus top" and the metrics.
const viewLimit = 3 * time.Second

// Observer observes all clusters for the viewers of one process. The zero value is ready to use.
type Observer struct{ shared Shared[[]Observation] }

// Observe returns a recent result of the function Observe, without calling servers or agents. The caller must not change it.
func (v *Observer) Observe(ctx context.Context, c coord.Coordinator) ([]Observation, error) {
	return v.shared.Get(ctx, func(ctx context.Context) ([]Observation, error) {
		ctx, cancel := context.WithTimeout(ctx, viewLimit)
		defer cancel()
		return Observe(ctx, c, nil, "")
	})
}

// Conditions describes the wanted models that are not Ready. It calls only the servers of the selected model, and
// judges the others by their records. If it cannot read these, the selected model has a condition that says so.
func (v *Observer) Conditions(ctx context.Context, c coord.Coordinator, network Network, selected activity.Cluster) (conditions []activity.Condition) {
	if selected.Name == "" {
		return nil
	}
	if !c.Session().Valid {
		return []activity.Condition{{
			Cluster: selected, What: "the coordination service does not answer; see jubatus cluster check", Remedy: restoreMachines,
		}}
	}

	all, err := v.Observe(ctx, c)
	if err != nil {
		return []activity.Condition{{
			Cluster: selected, What: activity.Visible("the state of the models is not known: "+err.Error(), 300), Remedy: RunCheck,
		}}
	}

	for _, o := range all {
		if o.Model.ID == "" {
			continue
		}
		if o.Name == selected.Name {
			o = o.withAnswers(ctx, network)
		}
		if o.State() != Ready {
			conditions = append(conditions, o.condition())
		}
	}
	return conditions
}

// RunCheck is the remedy for an observation that has failed.
const RunCheck = "run jubatus cluster check, which waits longer"

// withAnswers returns a copy of an observation that has the answers of its servers and agents.
func (o Observation) withAnswers(ctx context.Context, network Network) Observation {
	o.answers = map[string]answer{}
	one := []Observation{o}
	ask(ctx, network, one, o.machines)
	return one[0]
}

// condition describes a model that is not Ready.
func (o Observation) condition() activity.Condition {
	state, remedy := o.stateWithRemedy()
	c := activity.Condition{
		Cluster: activity.Cluster{Type: o.Cluster.Type, Name: o.Name},
		What:    activity.Visible(state, 300),
		Remedy:  remedy,
		Down:    len(o.actives) == 0,
	}
	for _, id := range o.away() {
		c.Away = append(c.Away, o.manifest.Roster[id].Address)
	}
	return c
}
