package wanted

import (
	"cmp"
	"maps"
	"time"
)

// The reports of a degraded machine end with its servers, so a restart of all servers hides the fault. This file remembers it.

const (
	// suspicionPeriod is how long a machine is suspected after it was degraded.
	suspicionPeriod = time.Minute
	// headStart is how long such a machine waits for another one's server to become active.
	headStart = 15 * time.Second
)

// suspects has the machines that were degraded lately, with the last time at which they were.
type suspects map[string]time.Time

func (s suspects) observe(machines []Machine, now time.Time) {
	maps.DeleteFunc(s, func(_ string, degraded time.Time) bool { return now.Sub(degraded) >= suspicionPeriod })
	for _, m := range machines {
		if m.Degraded {
			s[m.Name] = now
		}
	}
}

// names returns the set of their names.
func (s suspects) names() map[string]bool {
	names := map[string]bool{}
	for name := range s {
		names[name] = true
	}
	return names
}

// lateStarts has the models whose servers a suspected machine has not started yet, with the time since when, by their ids.
//
// The first server of an empty model is the only one in its roster, so all later ones wait for it, even if they
// cannot reach it.
type lateStarts map[string]time.Time

// shouldDelay reports whether a machine should let others start a model first, which has a number of active servers.
func (l lateStarts) shouldDelay(machine string, suspected bool, m Model, active int, now time.Time) bool {
	alone := totalServers(m.Machines) == m.Machines[machine]
	if suspected && !alone && active == 0 {
		l[m.ID] = cmp.Or(l[m.ID], now)
		if now.Sub(l[m.ID]) < headStart {
			return true
		}
	}

	delete(l, m.ID)
	return false
}
