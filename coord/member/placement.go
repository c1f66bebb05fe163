package member

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file decides which machines have members, if the ensemble chooses them
// itself, of those that offer a slot.
//
// The number of voters is odd: one until three machines are available, since
// two would stop if either was lost. With two machines, the second one has a
// learner, which only copies the data. A slot that is down for long is replaced
// if another machine is available, and otherwise stays wanted. A slot that
// returns after that is like any other machine, so it changes nothing.

// votersKey stores how many voters there should be. Only an ensemble that chooses its members has this key.
const votersKey = etcd.EnsembleKeys + "voters"

// Numbers of voters.
const (
	defaultVoters = 3
	maxVoters     = maxSlots - 2 // leaves room in a list of slots for all members and one more machine
)

// A placement says which slots of an ensemble should have members. Its fields hold the values of the ensemble's keys.
type placement struct {
	// targetVoters is the number of voters to aim for. It is 0 if only the operator chooses the slots.
	targetVoters int

	// wanted lists the slots that have or will have voters, separated by commas.
	wanted string

	// learner is the slot that has or will have a learner, or is empty.
	learner string
}

func (e *Ensemble) placement() placement {
	return placement{e.Voters, joinAddresses(e.Wanted), e.Learner}
}

// addedSlots returns the slots of p that are not yet wanted in e.
func (p placement) addedSlots(e *Ensemble) []string {
	slots := strings.FieldsFunc(p.wanted+","+p.learner, func(c rune) bool { return c == ',' })
	return slices.DeleteFunc(slots, e.wantsVoterAt)
}

// nextPlacement returns the placement of e after the next change, or the current placement if there is nothing to
// change. A change replaces one slot, removes one, or adds up to two so that their number is odd. The next change waits
// until the members match the placement.
func (s situation) nextPlacement(e *Ensemble) placement {
	now := e.placement()
	if e.Voters == 0 {
		// This machine offers its slot, so the ensemble begins to choose its members itself.
		if s.targetVoters > 0 {
			now.targetVoters = max(s.targetVoters, roundDownToOdd(len(e.Wanted)))
		}
		return now
	}
	if slices.ContainsFunc(e.Members, func(m Member) bool { return !e.wantsMemberAt(m.Address) }) {
		// A member is still being removed. Wait for that before the next change.
		return now
	}
	steady, lost := 0, []string(nil)
	for _, w := range e.Wanted {
		switch {
		case slices.Contains(s.lostSlots, w):
			lost = append(lost, w)
		case slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return s.isRunning(m) && (!m.Learner || len(e.voters()) == 1) }):
			// The slot runs a voter. A learner counts too while the ensemble has only one voter, because no learner is
			// then promoted until all wanted slots have a member.
			steady++
		}
	}
	if steady+len(lost) < len(e.Wanted) {
		// A wanted slot is still joining, or has been down only briefly. Wait until it runs a voter or counts as lost.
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
		if !s.keepsMajority(e, voter) || !excess && len(available) == 0 {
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
			// There is no slot to remove: only slots that their machines offer are removed automatically, and there is
			// none besides this host's own.
			return now
		}
		wanted = slices.Delete(wanted, i, i+1)
	case size == 1 && len(available) > 0 && s.needsLearner(e):
		now.learner = available[0]
		return now
	}
	now.wanted = joinAddresses(sortAddresses(wanted))
	if len(wanted) > 1 {
		now.learner = ""
	}
	return now
}

// needsLearner reports whether e should get a new learner, because it has none or its learner is not worth waiting for.
// The latter holds if the learner's slot does not answer and has no member, and so has no data, like the old slot of a
// machine that has a new address. It also holds if that slot is in s.lostSlots.
func (s situation) needsLearner(e *Ensemble) bool {
	vacated := s.answers[e.Learner] == nil && len(e.membersAt(e.Learner)) == 0
	return e.Learner == "" || vacated || slices.Contains(s.lostSlots, e.Learner)
}

// availableSlots returns the slots that could get a voter: the learner's slot, and offered slots that answer and belong
// to no other ensemble.
func (s situation) availableSlots(e *Ensemble) (slots []string) {
	if slices.ContainsFunc(e.membersAt(e.Learner), s.isRunning) {
		slots = append(slots, e.Learner)
	}
	for _, o := range s.offeredSlots {
		a := s.answers[o]
		if a == nil || a.Member != nil || e.wantsMemberAt(o) {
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
