package coord

import "github.com/jubatus/jubatus-go/internal/metrics"

var (
	sessionValid = metrics.Gauge("jubatus_session_valid",
		"1 while the process has a session in the coordination service, 0 after it was lost.")
	sessionsLost = metrics.Counter("jubatus_sessions_lost_total",
		"Sessions in the coordination service that have ended although the process continued.")
)

// Metrics returns a collector of metrics about a process's session. The function connected returns the process's
// Coordinator. While it returns nil, the collector reports nothing.
func Metrics(connected func() Coordinator) metrics.Collector {
	return func(set metrics.Set) {
		if c := connected(); c != nil {
			s := c.Session()
			set(sessionValid, metrics.Flag(s.Valid))
			set(sessionsLost, float64(s.Lost))
		}
	}
}
