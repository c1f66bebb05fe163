package visor

import "time"

const (
	// restartBurst is how many children may be restarted at once.
	restartBurst = 16
	// restartCPUCost is about the processor time that the start of a small server costs, with its requests to etcd.
	restartCPUCost = 500 * time.Millisecond

	// stopsPerRestart is how many servers can stop in the processor time that starting one takes.
	stopsPerRestart = 2
	// maxStopSpread is the time within which all children get the signal to stop. Together with their grace period, it
	// stays below the minute after which systemd and Kubernetes kill them.
	maxStopSpread = 15 * time.Second
)

// restartPacer spreads the restarts and stops of many children over time. A hundred servers that start or stop at once starve
// the machine's etcd member, and then other servers lose their sessions, too. The zero value delays nothing.
type restartPacer struct {
	// interval is the time between two restarts once the burst is used up.
	interval time.Duration

	// caughtUpAt is when all restarts so far would be done if each took one interval and they ran one after the other.
	// The further it lies in the future, the more of restartBurst is used up.
	caughtUpAt time.Time
}

// newRestartPacer returns a restartPacer for a machine with the given number of processors.
func newRestartPacer(processors int) restartPacer {
	return restartPacer{interval: restartCPUCost / time.Duration(processors)}
}

// earliestRestart returns the first time, not before due, at which the pace allows another restart.
func (p *restartPacer) earliestRestart(due time.Time) time.Time {
	allowed := p.caughtUpAt.Add(-(restartBurst - 1) * p.interval)
	if allowed.After(due) {
		return allowed
	}
	return due
}

// recordRestart counts a restart at the time now against the rate limit.
func (p *restartPacer) recordRestart(now time.Time) {
	if p.caughtUpAt.Before(now) {
		p.caughtUpAt = now
	}
	p.caughtUpAt = p.caughtUpAt.Add(p.interval)
}

// stopSignalDelay returns how long to delay the stop signal for a child, so that stops are staggered. The parameter
// preceding is the number of children that are stopped before it, and all is the total number of the agent's children.
func (p *restartPacer) stopSignalDelay(preceding, all int) time.Duration {
	interval := min(p.interval/stopsPerRestart, maxStopSpread/time.Duration(all))
	return time.Duration(max(preceding+1-restartBurst, 0)) * interval
}
