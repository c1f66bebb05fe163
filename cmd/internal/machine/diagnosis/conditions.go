package diagnosis

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// Conditions describes the wanted models that are not Ready, or none if that takes too long. It calls only the servers
// of the selected model, and judges the others by their records.
func Conditions(ctx context.Context, c coord.Coordinator, network Network, selected activity.Cluster) (conditions []activity.Condition) {
	if selected.Name == "" {
		return nil
	}
	if !c.Session().Valid {
		return []activity.Condition{{
			Cluster: selected, What: "the coordination service does not answer; see jubatus cluster check", Remedy: restoreMachines,
		}}
	}

	reading, cancel := context.WithTimeout(ctx, statusLimit+time.Second)
	defer cancel()
	all, err := Observe(reading, c, nil, "")
	if err != nil {
		return nil
	}

	all = slices.DeleteFunc(all, func(o Observation) bool { return o.Model.ID == "" })
	for i, o := range all {
		if o.Name == selected.Name {
			ask(ctx, network, all[i:i+1], o.machines)
		}
	}
	for _, o := range all {
		if o.State() != Ready {
			conditions = append(conditions, o.condition())
		}
	}
	return conditions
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
