package ensemble

import (
	"maps"
	"slices"
)

// This file decides which maintenance a process performs on the ensemble while its local etcd member runs.

// taskKind is a kind of maintenance that a process performs while its local etcd member runs, such as promoting a
// learner or correcting a peer address.
type taskKind int

const (
	taskNone                    taskKind = iota
	taskInitDesiredVoters                // store which addresses should have voters in a new ensemble
	taskStoreMembersAsDesired            // store the current members as the desired voters, if an ensemble has no such list
	taskUpdateLocalAddress               // store the local member's new address in the ensemble
	taskCorrectPeerAddress               // correct a member's peer address
	taskMakePermanent                    // record on disk that the local member has joined for good
	taskConfirmPermanent                 // tell the ensemble that the local member has joined for good
	taskEnableWrites                     // let a new ensemble begin to accept writes
	taskPromoteLearner                   // make a learner a voter
	taskRemoveMember                     // remove a member from an address that should have none
	taskChangeDesiredMembership          // change which addresses should have members
)

func (d taskKind) String() string {
	return [...]string{"nothing", "want", "inherit", "relocate", "locate", "make permanent", "confirm", "open", "promote", "remove", "choose"}[d]
}

// maintenanceTask is one step of maintenance on the ensemble: its kind, and the member that it concerns.
type maintenanceTask struct {
	taskKind
	member ID

	// peerAddr is the member's correct peer address, for taskCorrectPeerAddress.
	peerAddr string

	// nextLeader is the voter to which the leader hands over leadership before its own member is removed. It is 0 if
	// another member is removed, or if no voter can take over.
	nextLeader ID

	// desiredMembership is the desired membership that taskChangeDesiredMembership stores in the ensemble.
	desiredMembership
}

// nextMaintenanceTask returns the next step of maintenance on the ensemble, given the observed state s. The local
// member must be running.
func nextMaintenanceTask(s observedState) maintenanceTask {
	m := s.answers[s.self].Member
	e := &m.Ensemble
	self := e.member(m.ID)
	if !e.Serves || self == nil {
		return maintenanceTask{}
	}
	switch {
	case len(e.Wanted) == 0 && m.Leader && s.record.Permanent:
		return maintenanceTask{taskKind: taskStoreMembersAsDesired, member: m.ID}
	case len(e.Wanted) == 0 && m.Leader:
		return maintenanceTask{taskKind: taskInitDesiredVoters, member: m.ID}
	case len(e.Wanted) == 0:
		return maintenanceTask{}
	case s.record.Address != s.self:
		return maintenanceTask{taskKind: taskUpdateLocalAddress, member: m.ID}
	case !s.record.Permanent && (e.Open || s.areAllDesiredVotersRunning(e)):
		return maintenanceTask{taskKind: taskMakePermanent, member: m.ID}
	case s.record.Permanent && !m.Learner && e.Confirmed[m.ID] != s.self:
		return maintenanceTask{taskKind: taskConfirmPermanent, member: m.ID}
	case !e.Open && e.haveAllVotersConfirmedJoin():
		return maintenanceTask{taskKind: taskEnableWrites, member: m.ID}
	case !m.Leader:
		return maintenanceTask{}
	}

	// Only the leader's process performs the remaining tasks, so that two processes do not change the members at once.
	if id, peer := s.findWrongPeerAddress(e); id != 0 {
		return maintenanceTask{taskKind: taskCorrectPeerAddress, member: id, peerAddr: peer}
	}
	for _, m := range e.Members {
		if m.Learner && s.isPromotable(e, m) {
			return maintenanceTask{taskKind: taskPromoteLearner, member: m.ID}
		}
	}
	for _, m := range e.Members {
		if !e.Open || e.shouldHaveVoterAt(m.Address) {
			continue
		}

		// A learner has no vote, so only the removal of a voter can endanger the majority.
		unwantedLearner := m.Learner && m.Address != e.Learner
		dispensableVoter := !m.Learner && s.hasMajorityWithout(e, m.ID)
		if unwantedLearner || dispensableVoter {
			return s.removalTask(e, m)
		}
	}
	if !e.Open || s.nextDesiredMembership(e) == e.desiredMembership() {
		return maintenanceTask{}
	}
	return maintenanceTask{taskKind: taskChangeDesiredMembership, desiredMembership: s.nextDesiredMembership(e)}
}

// removalTask returns the task with which the leader removes m from e.
func (s observedState) removalTask(e *Ensemble, m Member) maintenanceTask {
	t := maintenanceTask{taskKind: taskRemoveMember, member: m.ID}
	if m.ID != s.answers[s.self].Member.ID {
		return t
	}

	for _, voter := range e.voters() {
		if e.shouldHaveVoterAt(voter.Address) && s.isRunning(voter) {
			t.nextLeader = voter.ID
			break
		}
	}
	return t
}

// findWrongPeerAddress returns the id and the correct peer address of a member that is listed under a wrong address in
// any member's view of the ensemble. That happens if one member was started before another's new address was known. The
// leader's own view, e, is checked first: while the leader has a wrong address for a member, that member cannot receive
// any other correction.
func (s observedState) findWrongPeerAddress(e *Ensemble) (id ID, peer string) {
	views := []*Ensemble{e}
	for _, address := range sortedKeys(s.answers) {
		if m := s.answers[address].Member; m != nil && m.Ensemble.ID == e.ID {
			views = append(views, &m.Ensemble)
		}
	}
	for _, view := range views {
		for _, address := range sortedKeys(s.answers) {
			a := s.answers[address]
			slot, err := parseSlot(address)
			if err != nil || !a.belongsTo(e.ID) || e.member(a.Record.Member) == nil {
				continue
			}
			if m := view.member(a.Record.Member); m != nil && m.Peer != slot.peerAddr() {
				return m.ID, slot.peerAddr()
			}
		}
	}
	return 0, ""
}

// isRunning reports whether m has answered as a running member at its address. etcd's own checks before a change of
// members cannot replace this one: etcd would promote a learner that has lost its data. An ensemble with a single voter
// would then have two voters, of which only one runs, and so no majority.
func (s observedState) isRunning(m Member) bool {
	return s.answers[m.Address].runsMember(m.ID)
}

// areAllDesiredVotersRunning reports whether every address in e.Wanted runs a voter that has already learned of its
// promotion. Until that is so, the loss of one disk could leave the ensemble without a majority forever. The slots
// would then have to discard this ensemble and found another, so none of them may record its membership as permanent
// yet.
func (s observedState) areAllDesiredVotersRunning(e *Ensemble) bool {
	for _, w := range e.Wanted {
		a := s.answers[w]
		if a == nil || a.Member == nil || a.Member.Learner {
			return false
		}
		if m := e.member(a.Member.ID); m == nil || m.Learner {
			return false
		}
	}
	return len(e.Wanted) > 0
}

// isPromotable reports whether a learner may become a voter. While the ensemble has a single voter, no learner is
// promoted until members run at all addresses in e.Wanted, because a second voter makes the majority depend on other
// machines.
func (s observedState) isPromotable(e *Ensemble, m Member) bool {
	if !e.shouldHaveVoterAt(m.Address) || !s.isRunning(m) {
		return false
	}
	if len(e.voters()) > 1 {
		return true
	}
	for _, w := range e.Wanted {
		if !slices.ContainsFunc(e.membersAt(w), s.isRunning) {
			return false
		}
	}
	return true
}

// hasMajorityWithout reports whether most voters of e would still be running without the member removedID.
func (s observedState) hasMajorityWithout(e *Ensemble, removedID ID) bool {
	all, up := 0, 0
	for _, v := range e.voters() {
		if v.ID == removedID {
			continue
		}
		all++
		if s.isRunning(v) {
			up++
		}
	}
	return 2*up > all
}

func sortedKeys[V any](byAddress map[string]V) []string {
	return slices.Sorted(maps.Keys(byAddress))
}
