package health

import "time"

const (
	// ProbeLimit is the timeout of a probe. It allows for one lost packet while the connection is opened.
	ProbeLimit = 1500 * time.Millisecond
	// confirmTime is how long a reason to withdraw or rejoin must persist. It allows all servers another round of probes.
	confirmTime = 2 * time.Second

	// firstProbation is how long a server must be free of faults before it rejoins. That time doubles up to lastProbation
	// whenever the server withdraws again within relapseTime.
	firstProbation = 5 * time.Second
	lastProbation  = 160 * time.Second
	relapseTime    = 5 * time.Minute
)

// Timing decides when a server withdraws and rejoins, so that neither a short fault nor a recurring one makes it flap. The zero
// value is for a server that has never withdrawn.
type Timing struct {
	faulty, healthy, needed streak

	probation time.Duration
	rejoined  time.Time
}

// ShouldWithdraw reports whether Facts.Cause has found a cause for long enough. A registered server calls it regularly.
func (t *Timing) ShouldWithdraw(hasCause bool, now time.Time) bool {
	return t.faulty.extend(hasCause, now) >= confirmTime
}

// Withdrew records that the server has withdrawn.
func (t *Timing) Withdrew(now time.Time) {
	probation := firstProbation
	if now.Sub(t.rejoined) < relapseTime {
		probation = min(2*t.probation, lastProbation)
	}
	*t = Timing{probation: probation}
}

// ShouldRejoin reports whether to rejoin. A withdrawn server calls it regularly with the results of Facts.Persists and Needs.
func (t *Timing) ShouldRejoin(persists, needed bool, now time.Time) bool {
	recovered := t.healthy.extend(!persists, now) >= t.probation
	indispensable := t.needed.extend(needed, now) >= confirmTime
	return recovered || indispensable
}

// Rejoined records that the server has rejoined.
func (t *Timing) Rejoined(now time.Time) { t.rejoined = now }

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
