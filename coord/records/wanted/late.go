package wanted

import (
	"cmp"
	"maps"
	"time"
)

// A degraded machine's health reports disappear when its servers stop, so restarting all servers would hide the fault.
// This file remembers such machines for a while, and makes them start their servers last.

const (
	// suspicionPeriod is how long a machine is still treated as unreliable after it was last seen degraded.
	suspicionPeriod = time.Minute
	// suspectStartDelay is how long a recently degraded machine delays starting its servers of a model, so that a
	// server on another machine can become active first.
	suspectStartDelay = 15 * time.Second
)

// recentlyDegraded maps each recently degraded machine to the time at which it was last seen degraded.
type recentlyDegraded map[string]time.Time

// observe records which of machines are degraded now, and forgets those whose suspicionPeriod has ended.
func (s recentlyDegraded) observe(machines []Machine, now time.Time) {
	maps.DeleteFunc(s, func(_ string, degraded time.Time) bool { return now.Sub(degraded) >= suspicionPeriod })
	for _, m := range machines {
		if m.Degraded {
			s[m.Name] = now
		}
	}
}

func (s recentlyDegraded) names() map[string]bool {
	names := map[string]bool{}
	for name := range s {
		names[name] = true
	}
	return names
}

// startDelayedSinceByModel maps the id of a model to the time since which this machine, which was degraded recently,
// has put off starting its servers of that model.
//
// The first server of an empty model becomes its only member, so all later servers wait for that server, even if they
// cannot reach it. The first server should therefore not run on an unreliable machine.
type startDelayedSinceByModel map[string]time.Time

// shouldDelay reports whether machine should wait before it starts its servers of m. suspected says whether machine was
// degraded recently, and active is the number of the model's active servers on all machines.
func (l startDelayedSinceByModel) shouldDelay(machine string, suspected bool, m Model, active int, now time.Time) bool {
	alone := totalServers(m.Machines) == m.Machines[machine]
	if suspected && !alone && active == 0 {
		l[m.ID] = cmp.Or(l[m.ID], now)
		if now.Sub(l[m.ID]) < suspectStartDelay {
			return true
		}
	}

	delete(l, m.ID)
	return false
}
