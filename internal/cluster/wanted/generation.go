package wanted

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

// generation identifies which model, with which configuration, currently has a name. A machine can miss that a model
// was deleted, restored or reconfigured, for example while its disk hangs. It compares generations to find its outdated
// servers.
type generation struct {
	// id changes when the name gets another model, or the model is restored.
	id string

	// hasFallback is set if the model had a Fallback when it was last read.
	hasFallback bool

	// config is the stored configuration. It is empty until it has been read for this generation.
	config string

	// changedAt is when this process noticed the last change, or zero. Servers that started earlier are outdated.
	changedAt time.Time
}

// withModel returns the generation after the machine has read m from the record. g is zero at the first reading.
func (g generation) withModel(m Model, now time.Time) generation {
	next := generation{id: m.ID + m.Restored, hasFallback: m.Fallback != nil, config: g.config, changedAt: g.changedAt}

	// A fallback stays until the servers of all connected machines run with the new configuration.
	reconfigured := next.hasFallback && (!g.hasFallback || m.NextConfig != "")
	if g.id != "" && (next.id != g.id || reconfigured) {
		next.config, next.changedAt = "", now
	}
	return next
}

// withConfig returns the generation after the machine has read config, the model's stored configuration.
func (g generation) withConfig(config string, now time.Time) generation {
	if g.config != "" && g.config != config {
		g.changedAt = now
	}
	g.config = config
	return g
}

// followGenerations updates the generations after the record has been read. A machine that was frozen or cut off may have
// missed an update and the end of its fallback, so it compares the configurations in each new session.
//
// version is that of the record's node. If it has not grown, an earlier snapshot was restored. Servers then keep running,
// because they would lose their models with its configurations.
func (r *reconcileLoop) followGenerations(ctx context.Context, record Record, version int64) error {
	session := r.c.Session().ID
	advanced := version > r.readVersion
	for name, m := range record.Models {
		g := r.generations[name].withModel(m, time.Now())
		r.generations[name] = g
		known := g.config != "" && session == r.readSession && version >= r.readVersion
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

	r.readSession = session
	r.readVersion = version
	return nil
}
