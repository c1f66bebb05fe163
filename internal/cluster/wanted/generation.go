package wanted

import "time"

// generation is the last model that had a name. A machine can miss that one was deleted, restored or reconfigured, for
// example while its disk hangs.
type generation struct {
	id          string
	hasFallback bool
	since       time.Time // servers that were started earlier are outdated; zero if this process knows of no change
}

// after returns the generation once the machine has read a model. g is zero for the first reading.
func (g generation) after(m Model, now time.Time) generation {
	next := generation{id: m.ID + m.Restored, hasFallback: m.Fallback != nil, since: g.since}

	// A fallback stays until the servers of all connected machines run with the new configuration.
	reconfigured := next.hasFallback && (!g.hasFallback || m.NextConfig != "")
	if g.id != "" && (next.id != g.id || reconfigured) {
		next.since = now
	}
	return next
}
