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
	// id changes when the model is deleted and created again under the same name, or is restored from a backup.
	id string

	// hasFallback is set if the model had a Fallback when it was last read, which shows that its configuration was being
	// changed.
	hasFallback bool

	// config is the stored configuration. It is empty until it has been read for this generation.
	config string

	// changedAt is when this process noticed the last change, or zero. Servers that started earlier are outdated.
	changedAt time.Time
}

// withModel returns the generation after the machine has read m from the record. g is zero at the first reading.
func (g generation) withModel(m Model, now time.Time) generation {
	next := generation{id: m.ID + m.Restored, hasFallback: m.Fallback != nil, config: g.config, changedAt: g.changedAt}

	// The configuration has changed if a Fallback has appeared. A Fallback stays until all servers run with the new
	// configuration, so a second change in that time shows only in NextConfig.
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

// updateGenerations updates the generations after the record has been read. A machine that was frozen or cut off may
// have missed a whole change of configuration, including its Fallback, so it compares the configurations in each new
// session.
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
