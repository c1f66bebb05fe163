package wanted

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

// modelGeneration identifies the model that currently has a given name, together with its configuration. A machine can
// miss that a model was deleted, restored or reconfigured, for example while its disk hangs. It compares generations to
// find the servers that it must restart.
type modelGeneration struct {
	// id changes when the model is deleted and created again under the same name, or is restored from a backup.
	id string

	// hasFallback is set if Model.Fallback was set when the model was last read, which shows that its configuration was
	// being changed.
	hasFallback bool

	// config is the stored configuration. It is empty until it has been read for this generation.
	config string

	// changedAt is when this process noticed the last change, or zero. Servers that started earlier are outdated.
	changedAt time.Time
}

// withModel returns g updated for m, the model's latest desired state. It sets changedAt to now if the model has been
// replaced or reconfigured since g, unless g is zero.
func (g modelGeneration) withModel(m Model, now time.Time) modelGeneration {
	next := modelGeneration{id: m.ID + m.Restored, hasFallback: m.Fallback != nil, config: g.config, changedAt: g.changedAt}

	// A change of the configuration sets m.Fallback to the previous one. That field stays set until all servers run
	// with the new configuration, so a second change in that time shows only in m.NextConfig.
	reconfigured := next.hasFallback && (!g.hasFallback || m.NextConfig != "")
	if g.id != "" && (next.id != g.id || reconfigured) {
		next.config, next.changedAt = "", now
	}
	return next
}

// withConfig returns g updated for config, the model's stored configuration. It sets changedAt to now if g has a
// different configuration.
func (g modelGeneration) withConfig(config string, now time.Time) modelGeneration {
	if g.config != "" && g.config != config {
		g.changedAt = now
	}
	g.config = config
	return g
}

// updateGenerations notes which models in record have been replaced or reconfigured, so that their outdated servers get
// restarted. A machine that was frozen or cut off may have missed a whole change of configuration, so it also compares
// the stored configurations in each new session.
//
// version is the version of the record's node. If a configuration differs although version has not grown, the
// coordination data were restored from an earlier snapshot. Servers then keep running, because a restart with the
// snapshot's configuration would lose their models.
func (r *reconcileLoop) updateGenerations(ctx context.Context, record Record, version int64) error {
	session := r.c.Session().ID
	advanced := version > r.lastRecordVersion
	for name, m := range record.Models {
		g := r.generations[name].withModel(m, time.Now())
		r.generations[name] = g
		known := g.config != "" && session == r.lastReadSession && version >= r.lastRecordVersion
		if known || m.Paused() {
			continue
		}

		config, err := coord.ReadConfig(ctx, r.c, m.Type, name)
		if errors.Is(err, coord.ErrNoNode) {
			continue
		}
		if err != nil {
			return err
		}
		if !advanced {
			g.config = ""
		}
		r.generations[name] = g.withConfig(string(config), time.Now())
	}

	r.lastReadSession = session
	r.lastRecordVersion = version
	return nil
}
