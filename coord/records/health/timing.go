package health

import "time"

const (
	// ProbeLimit is the timeout of a probe. It allows for one lost packet while the connection is opened.
	ProbeLimit = 1500 * time.Millisecond
	// confirmTime is how long a reason must last. All servers complete another round of probes within it.
	confirmTime = 2 * time.Second

	// firstProbation is how long a server must be free of faults before it returns. That time doubles up to
	// lastProbation whenever it withdraws again within relapseTime.
	firstProbation = 5 * time.Second
	lastProbation  = 160 * time.Second
	relapseTime    = 5 * time.Minute
)

// Timing decides when a server withdraws and returns, so that neither a short fault nor a recurring one makes it flap.
// The zero value is that of a server which has never withdrawn.
type Timing struct {
	faulty, healthy, needed streak

	probation time.Duration
	returned  time.Time
}

// ShouldWithdraw is called regularly for a registered server, with whether Facts.Cause has found a cause.
func (t *Timing) ShouldWithdraw(hasCause bool, now time.Time) bool {
	return t.faulty.extend(hasCause, now) >= confirmTime
}

// Withdrew records that the server has withdrawn.
func (t *Timing) Withdrew(now time.Time) {
	probation := firstProbation
	if now.Sub(t.returned) < relapseTime {
		probation = min(2*t.probation, lastProbation)
	}
	*t = Timing{probation: probation}
}

// ShouldReturn is called regularly for a withdrawn server, with the results of Facts.Persists and Facts.Needs.
func (t *Timing) ShouldReturn(persists, needed bool, now time.Time) bool {
	recovered := t.healthy.extend(!persists, now) >= t.probation
	indispensable := t.needed.extend(needed, now) >= confirmTime
	return recovered || indispensable
}

// Returned records that the server has returned.
func (t *Timing) Returned(now time.Time) { t.returned = now }

// streak is a period in which a condition has held at every observation.
type streak struct{ began time.Time }

// extend adds an observation, and returns the length of the streak.
func (s *streak) extend(holds bool, now time.Time) time.Duration {
	if !holds {
		s.began = time.Time{}
		return 0
	}

	if s.began.IsZero() {
		s.began = now
	}
	return now.Sub(s.began)
}
