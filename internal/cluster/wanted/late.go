package wanted

import (
	"cmp"
	"slices"
	"time"
)

const (
	// suspicion is how long a machine starts its servers late after it was degraded. Their reports end with them, so a
	// restart of all servers hides the fault.
	suspicion = time.Minute
	// headStart is how long such a machine waits for another one's server to become active.
	headStart = 15 * time.Second
)

// lateStarts decides whether a machine lets others start first. The first server of an empty model is the only one in
// its roster, so all later ones would wait for it, even if they cannot reach it.
type lateStarts struct {
	degraded time.Time            // when the machine was last seen to be so
	waiting  map[string]time.Time // since when, by the id of a model
}

// observe notes whether a machine is degraded.
func (l *lateStarts) observe(own string, machines []Machine, now time.Time) {
	if slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == own && m.Degraded }) {
		l.degraded = now
	}
}

// delays reports whether a machine should not start the servers of a model yet, which has a number of active ones.
func (l *lateStarts) delays(own string, m Model, active int, now time.Time) bool {
	suspect := now.Sub(l.degraded) < suspicion
	alone := total(m.Machines) == m.Machines[own]
	if suspect && !alone && active == 0 {
		if l.waiting == nil {
			l.waiting = map[string]time.Time{}
		}
		l.waiting[m.ID] = cmp.Or(l.waiting[m.ID], now)
		if now.Sub(l.waiting[m.ID]) < headStart {
			return true
		}
	}

	delete(l.waiting, m.ID)
	return false
}
