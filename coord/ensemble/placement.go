package ensemble

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file decides which machines have members, if the ensemble chooses them itself from the machines that volunteer.
//
// The number of voters is odd. There is one voter until three machines are available, because an ensemble with two
// voters would stop if either was lost. With two machines, the second one has a learner, which only copies the data. A
// member that is down for Config.ReplaceAfter is replaced if another machine is available, and otherwise remains a
// member. If a machine rejoins after its member was replaced, it is a candidate like any other.

// votersKey stores how many voters there should be. Only an ensemble that chooses its members has this key.
const votersKey = etcd.EnsembleKeys + "voters"

// These are the default and the largest number of voters of an ensemble that chooses its members itself.
const (
	defaultVoters = 3
	maxVoters     = maxSlots - 2 // so that all members and one more machine fit in a cluster list
)

// A desiredMembership lists the addresses at which an ensemble should have voters or a learner. Its fields
// have the form in which they are stored in etcd.
type desiredMembership struct {
	// targetVoters is the number of voters to aim for. It is 0 if only the operator chooses the members.
	targetVoters int

	// wanted lists the addresses that have or will have voters, separated by commas.
	wanted string

	// learner is the address that has or will have a non-voting member, or is empty.
	learner string
}

func (e *Ensemble) desiredMembership() desiredMembership {
	return desiredMembership{e.Voters, joinAddresses(e.Wanted), e.Learner}
}

// addedSlots returns the addresses in p that are not in e.Wanted.
func (p desiredMembership) addedSlots(e *Ensemble) []string {
	slots := strings.FieldsFunc(p.wanted+","+p.learner, func(c rune) bool { return c == ',' })
	return slices.DeleteFunc(slots, e.shouldHaveVoterAt)
}

// nextDesiredMembership returns the desired membership of e after the next change, or the current one if there is
// nothing to change. A change replaces one voter, removes one, or adds up to two so that their number is odd. The next
// change waits until the actual members match the desired ones.
func (s observedState) nextDesiredMembership(e *Ensemble) desiredMembership {
	now := e.desiredMembership()
	if e.Voters == 0 {
		// This machine volunteers to run a member, so the ensemble begins to choose its members itself.
		if s.targetVoters > 0 {
			now.targetVoters = max(s.targetVoters, roundDownToOdd(len(e.Wanted)))
		}
		return now
	}
	if slices.ContainsFunc(e.Members, func(m Member) bool { return !e.shouldHaveMemberAt(m.Address) }) {
		// A member is still being removed. Wait for that before the next change.
		return now
	}
	steady, lost := 0, []string(nil)
	for _, w := range e.Wanted {
		switch {
		case slices.Contains(s.lostSlots, w):
			lost = append(lost, w)
		case slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return s.isRunning(m) && (!m.Learner || len(e.voters()) == 1) }):
			// A voter runs at this address. While the ensemble has only one voter, a running learner counts too.
			// Waiting for its promotion could take forever, because such an ensemble promotes no learner until all
			// intended voters have joined.
			steady++
		}
	}
	if steady+len(lost) < len(e.Wanted) {
		// An intended voter is still joining, or has been down only briefly. Wait until it votes, or has been down long
		// enough to be replaced.
		return now
	}
	wanted, available := slices.Clone(e.Wanted), s.availableSlots(e)
	size := roundDownToOdd(min(e.Voters, len(wanted)+len(available), len(wanted)+2))
	switch {
	case len(lost) > 0:
		var voter ID
		for _, m := range e.membersAt(lost[0]) {
			voter = m.ID
		}
		excess := len(wanted)%2 == 0 || len(wanted) > e.Voters
		if !s.hasMajorityWithout(e, voter) || !excess && len(available) == 0 {
			return now
		}
		wanted = withoutSlot(wanted, lost[0])
		if !excess {
			wanted = append(wanted, available[0])
		}
	case size > len(wanted):
		wanted = append(wanted, available[:size-len(wanted)]...)
	case size < len(wanted):
		i := slices.IndexFunc(wanted, func(w string) bool { return w != s.self && slices.Contains(s.offeredSlots, w) })
		if i < 0 {
			// No voter can be removed. A voter is only removed automatically if its machine lets the ensemble choose
			// its members (see Config.Offer), and the local voter never is.
			return now
		}
		wanted = slices.Delete(wanted, i, i+1)
	case size == 1 && len(available) > 0 && s.needsNewRaftLearner(e):
		now.learner = available[0]
		return now
	}
	now.wanted = joinAddresses(parseAndSortAddresses(wanted))
	if len(wanted) > 1 {
		now.learner = ""
	}
	return now
}

// needsNewRaftLearner reports whether e should get a new learner. It should if it has none, or if its learner has been
// down long enough to be replaced. It also should if the address chosen for the learner does not answer and e has no
// member there, so that no data are lost by giving it up. That happens when the machine has changed its address.
func (s observedState) needsNewRaftLearner(e *Ensemble) bool {
	vacated := s.answers[e.Learner] == nil && len(e.membersAt(e.Learner)) == 0
	return e.Learner == "" || vacated || slices.Contains(s.lostSlots, e.Learner)
}

// availableSlots returns the addresses that could get a voter: that of the running learner, and those of volunteering
// machines that answer and belong to no other ensemble.
func (s observedState) availableSlots(e *Ensemble) (slots []string) {
	if slices.ContainsFunc(e.membersAt(e.Learner), s.isRunning) {
		slots = append(slots, e.Learner)
	}
	for _, o := range s.offeredSlots {
		a := s.answers[o]
		if a == nil || a.Member != nil || e.shouldHaveMemberAt(o) {
			continue
		}
		if r := a.Record; r != nil && r.Ensemble != 0 && r.Ensemble != e.ID && !slices.Contains(e.Ancestors, r.Ensemble) {
			continue
		}
		if _, err := ParseSlots(joinAddresses(slices.Concat(e.Wanted, slots, []string{o}))); err == nil {
			slots = append(slots, o)
		}
	}
	return slots
}

// roundDownToOdd returns the largest odd number that is not larger than n, at least 1.
func roundDownToOdd(n int) int { return max(1, n-1+n%2) }

func withoutSlot(slots []string, slot string) []string {
	return slices.DeleteFunc(slices.Clone(slots), func(s string) bool { return s == slot })
}
