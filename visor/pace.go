package visor

import "time"

const (
	// restartBurst is how many children may be restarted at once.
	restartBurst = 16
	// restartTime is about the processor time that the start of a small server costs, with its requests to etcd.
	restartTime = 500 * time.Millisecond

	// stopsPerRestart is how many servers can stop for the cost of one start.
	stopsPerRestart = 2
	// longestStop is the time within which all children get the signal to stop. With their grace, that leaves some of the
	// minute after which systemd and Kubernetes kill them.
	longestStop = 15 * time.Second
)

// pace spreads the restarts and stops of many children over time. A hundred servers that start or stop at once starve
// the machine's etcd member, and then other servers lose their sessions, too. The zero value delays nothing.
type pace struct {
	interval time.Duration // between two restarts after a burst
	idleAt   time.Time     // when the restarts so far would have ended, if each took one interval
}

// newPace returns the pace for a machine with a number of processors.
func newPace(processors int) pace {
	return pace{interval: restartTime / time.Duration(processors)}
}

// earliestRestart returns when a restart may happen that is due at a given time.
func (p *pace) earliestRestart(due time.Time) time.Time {
	allowed := p.idleAt.Add(-(restartBurst - 1) * p.interval)
	if allowed.After(due) {
		return allowed
	}
	return due
}

// recordRestart records a restart.
func (p *pace) recordRestart(now time.Time) {
	if p.idleAt.Before(now) {
		p.idleAt = now
	}
	p.idleAt = p.idleAt.Add(p.interval)
}

// stopDelay returns how long a child waits for the signal to stop, given how many of all children precede it.
func (p *pace) stopDelay(preceding, all int) time.Duration {
	interval := min(p.interval/stopsPerRestart, longestStop/time.Duration(all))
	return time.Duration(max(preceding+1-restartBurst, 0)) * interval
}
