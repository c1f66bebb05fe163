package visor

import "time"

const (
	// restartBurst is how many children may be restarted at once.
	restartBurst = 16
	// restartTime is about the processor time that the start of a small server costs, with its requests to etcd.
	restartTime = 500 * time.Millisecond
)

// pace spreads the restarts of many children over time. A hundred servers that start at once starve the machine's
// etcd member, and then the running servers lose their sessions, too. The zero value delays nothing.
type pace struct {
	interval time.Duration // between two restarts after a burst
	idleAt   time.Time     // when the restarts so far would have ended, if each took one interval
}

// newPace returns the pace for a machine with a number of processors.
func newPace(processors int) pace {
	return pace{interval: restartTime / time.Duration(processors)}
}

// earliest returns when a restart may happen that is due at a given time.
func (p *pace) earliest(due time.Time) time.Time {
	allowed := p.idleAt.Add(-(restartBurst - 1) * p.interval)
	if allowed.After(due) {
		return allowed
	}
	return due
}

// restarted records a restart.
func (p *pace) restarted(now time.Time) {
	if p.idleAt.Before(now) {
		p.idleAt = now
	}
	p.idleAt = p.idleAt.Add(p.interval)
}
