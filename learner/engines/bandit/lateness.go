package bandit

import "math"

// lateness estimates from the order of rewards which open choices will get none. Choices are given by their
// sequence numbers.
//
// Clients may report only rewards other than 0. If the zeros were learned after the timeout, the model would
// see nothing but successes until then. So a choice is presumed to have the reward 0 once it has been
// overtaken by more rewards than is usual, as TCP detects a lost packet. A late reward corrects that only
// approximately, so a client that reports every reward should rarely meet a presumption.
type lateness struct {
	rewarded   uint64  // the latest choice with a reward
	reordering float64 // the most choices by which a recent reward has been overtaken
	peak       float64 // the largest reordering since the start
	calm       int     // the number of rewards since peak last increased
	reported   sums
	earlier    float64 // the number of rewards reported before a restart
}

const (
	maxReordering = 100_000
	// reorderingDecay is the factor by which each reward reduces the reordering.
	reorderingDecay = 0.99
	// The reordering is trusted after leastCalm calm rewards if all arrive in order, and otherwise after enoughCalm.
	leastCalm, enoughCalm = 5, 16
	// young is the number of choices during which a wrong 0 far from all rewards does lasting harm.
	young = 1000
)

// reward records the reward of a choice.
func (l *lateness) reward(choice uint64, reward float64) {
	l.rewarded, l.reported = max(l.rewarded, choice), l.reported.plus(1, sums{1, reward, reward * reward})
	late := float64(min(l.rewarded-choice, maxReordering))
	l.calm++
	if late > l.peak {
		l.peak, l.calm = late, 0
	}
	l.reordering = max(l.reordering*reorderingDecay, late)
}

// omitted returns the share of choices without a reward, up to the latest rewarded choice.
func (l *lateness) omitted() float64 { return max(1-(l.earlier+l.reported.n)/float64(l.rewarded+1), 0) }

// distant reports whether rewards differ, but much less from each other than from 0. A wrong 0 then
// outweighs the differences between arms.
func (l *lateness) distant() bool {
	mean, deviation := l.reported.spread()
	return deviation > 1e-6*math.Abs(mean) && 3*deviation < math.Abs(mean)
}

// complete reports whether the client seems to report every reward, as with ratings or response times.
func (l *lateness) complete() bool { return l.distant() && l.omitted() < 0.5 }

// overdue reports whether a choice is presumed to have the reward 0.
func (l *lateness) overdue(choice uint64) bool {
	patience := 1.5
	switch {
	case float64(l.calm) < min(leastCalm+l.peak, enoughCalm), l.rewarded < young && l.distant() && l.omitted() < 0.8:
		return false
	case l.complete():
		patience = 5
	}
	return choice+uint64(patience*l.reordering) < l.rewarded
}

// overtakenZeros estimates how many choices from first on have the reward 0 and were overtaken by a reward.
func (l *lateness) overtakenZeros(first uint64) float64 {
	if l.complete() {
		return 0
	}
	return l.omitted() * float64(max(l.rewarded, first)-first)
}
