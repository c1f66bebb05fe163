package ensemble

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file decides what happens to a slot (this machine's place for an etcd member), as a function of the known state.
//
// The rule that keeps data safe: an ensemble accepts writes only after every slot that should have a voter has recorded
// on disk that its membership is permanent. Until then, the ensemble may be discarded and founded again. Afterwards, it
// never is.

// An observedState is what a process has observed about its slot (its place for an etcd member) and about the other
// slots. The next step is decided from it alone.
type observedState struct {
	// self is the address of the local etcd member, whether or not it runs.
	self string

	// initialSlots has the sorted addresses in the cluster list that this process was started with.
	initialSlots []string

	// record is the membership file on the local disk. It is nil if this address has never joined an ensemble.
	record *Record

	// hasData is set if a local member was ever started, so that it has data on disk.
	hasData bool

	// damageReason says why the local member's data cannot be used, or is empty.
	damageReason string

	// answers has the state that was reported at each address. It includes this process's own address only while the
	// local member runs.
	answers map[string]*Answer

	// targetVoters is how many voters an ensemble that chooses its members should have. It is 0 unless Config.Offer is
	// set.
	targetVoters int

	// offeredSlots lists the addresses at which machines have volunteered to run a member of the ensemble.
	offeredSlots []string

	// lostSlots lists the addresses that should have a member, but have had no running one for Config.ReplaceAfter.
	lostSlots []string
}

// slotAction is what a process does next with its local etcd member and that member's data.
type slotAction int

const (
	actionWait              slotAction = iota // do nothing, and check again later
	actionBootstrapEnsemble                   // create a new ensemble whose only member is the local one
	actionJoin                                // join an ensemble as a new member
	actionRun                                 // run the member from its data
	actionSetAside                            // stop the member and move its data aside
	actionDiscardMembership                   // stop the member, move its data aside and delete the membership file
	actionStayClient                          // run no member here, and only be a client of the ensemble
)

func (a slotAction) String() string {
	return [...]string{"wait", "found", "join", "run", "set aside", "forget", "abstain"}[a]
}

// A memberDecision is what a process has decided to do next with its local etcd member, such as to found or join an
// ensemble: an action and its arguments.
type memberDecision struct {
	slotAction

	// ensemble is the ensemble to join or to be a client of. It is nil if none is known.
	ensemble *Ensemble

	// reason explains the step in the log.
	reason string

	// onlyIfSoleVoter makes actionDiscardMembership discard the ensemble only if the local member, once stopped, is
	// still its only voter.
	onlyIfSoleVoter bool
}

// decideMemberAction returns what to do next with the local etcd member, given the observed state s. The first case
// that applies wins. Unusable data are first moved aside, and a later step then joins the ensemble as a new member.
func decideMemberAction(s observedState) memberDecision {
	r := s.record
	if r != nil {
		if e := s.successorEnsemble(); e != nil {
			if s.hasData {
				return memberDecision{slotAction: actionSetAside, ensemble: e, reason: fmt.Sprintf("ensemble %s has replaced %s", e.ID, r.Ensemble)}
			}
			return s.decideWhetherToJoin(e)
		}
	}
	forming := r != nil && !r.Permanent
	if s.hasData {
		e := s.ownOrAnyEnsembleWithQuorum()
		switch {
		case s.damageReason != "":
			return memberDecision{slotAction: actionSetAside, reason: "the coordination data is damaged: " + s.damageReason}
		case e != nil && e.member(r.Member) == nil:
			return memberDecision{slotAction: actionSetAside, reason: "this slot's member was removed from the ensemble"}
		case forming && s.isMajorityLostWhileForming():
			return memberDecision{slotAction: actionDiscardMembership, reason: "most members of the ensemble were lost before it opened"}
		case forming && s.shouldAbandonEnsemble():
			return memberDecision{slotAction: actionDiscardMembership, onlyIfSoleVoter: true, reason: "the list of slots has changed, or another slot has founded an ensemble"}
		}
		return memberDecision{slotAction: actionRun}
	}
	if forming {
		return memberDecision{slotAction: actionDiscardMembership, reason: "the member never started"}
	}
	if e := s.ownOrAnyEnsembleWithQuorum(); e != nil {
		return s.decideWhetherToJoin(e)
	}
	reason := s.reasonNotToBootstrap()

	// Only a slot without a membership file, which has never joined an ensemble, may found one. A slot that has merely
	// lost its data would create a second ensemble beside the first.
	if reason == "" && r == nil {
		return memberDecision{slotAction: actionBootstrapEnsemble}
	}
	return memberDecision{slotAction: actionWait, reason: reason}
}

// decideWhetherToJoin returns the step for a slot without data that has discovered the running ensemble e. The slot
// joins e if e should have a member at the slot's address. Otherwise, this process remains only a client of e, or waits
// if e is still being founded.
func (s observedState) decideWhetherToJoin(e *Ensemble) memberDecision {
	if len(e.Wanted) == 0 {
		return memberDecision{slotAction: actionWait, reason: "the ensemble is being founded"}
	}
	if !e.shouldHaveMemberAt(s.self) {
		reason := fmt.Sprintf("the ensemble has its members at %s", joinAddresses(e.Wanted))
		if e.Voters == 0 {
			reason += "; to host one here as well: jubatus cluster add " + shell.Quote(s.self)
		}
		return memberDecision{slotAction: actionStayClient, ensemble: e, reason: reason}
	}
	return memberDecision{slotAction: actionJoin, ensemble: e}
}

// findEnsembleWithQuorum returns the first ensemble in the answers that has a majority and satisfies f, or nil.
func (s observedState) findEnsembleWithQuorum(f func(e *Ensemble) bool) *Ensemble {
	for _, address := range sortedKeys(s.answers) {
		a := s.answers[address]
		if a.Member != nil && a.Member.Ensemble.Serves && f(&a.Member.Ensemble) {
			return &a.Member.Ensemble
		}
	}
	return nil
}

// successorEnsemble returns the ensemble that a restore or recovery has created in place of the one that the local
// member has joined, or nil.
func (s observedState) successorEnsemble() *Ensemble {
	return s.findEnsembleWithQuorum(func(e *Ensemble) bool {
		return e.ID != s.record.Ensemble && slices.Contains(e.Ancestors, s.record.Ensemble)
	})
}

// ownOrAnyEnsembleWithQuorum returns the ensemble that this slot has joined if it has a majority, or nil. For a slot
// that has neither data nor a usable membership file, it returns any ensemble that has a majority, preferably one that
// should have a member at this address.
func (s observedState) ownOrAnyEnsembleWithQuorum() *Ensemble {
	if s.record != nil && s.record.Ensemble != 0 {
		return s.findEnsembleWithQuorum(func(e *Ensemble) bool { return e.ID == s.record.Ensemble })
	}
	if s.hasData {
		// There are local data, but no membership file says which ensemble they belong to. Do not join any ensemble:
		// once the local member runs, it reports the right one.
		return nil
	}
	if e := s.findEnsembleWithQuorum(func(e *Ensemble) bool { return e.shouldHaveMemberAt(s.self) }); e != nil {
		return e
	}
	return s.findEnsembleWithQuorum(func(*Ensemble) bool { return true })
}

// otherVotersFormQuorum reports whether the ensemble that the local member has joined has a majority without it,
// so that its data is not needed.
func (s observedState) otherVotersFormQuorum() bool {
	e := s.ownOrAnyEnsembleWithQuorum()
	if e == nil {
		return false
	}
	voters, others := e.voters(), 0
	for _, v := range voters {
		if v.ID != s.record.Member && s.isRunning(v) {
			others++
		}
	}
	return 2*others > len(voters)
}

// isMajorityLostWhileForming reports whether this slot's ensemble, which is still forming, can never get a majority
// again. That is certain if all its intended voters that are in s.initialSlots answer, none of the intended voters has
// joined it permanently, and no member of theirs, nor the local member, could be elected leader.
func (s observedState) isMajorityLostWhileForming() bool {
	if own := s.answers[s.self]; own == nil || !own.belongsTo(s.record.Ensemble) || s.isMemberElectable(own) {
		return false
	}
	for _, w := range s.record.Wanted {
		a := s.answers[w]
		if a == nil && slices.Contains(s.initialSlots, w) {
			return false
		}
		inSameEnsemble := a != nil && a.belongsTo(s.record.Ensemble)
		if inSameEnsemble && (a.Record.Permanent || s.isMemberElectable(a)) {
			return false
		}
	}
	return true
}

// isMemberElectable reports whether the member that the answer a describes could be elected leader of this slot's
// ensemble. For that, the member must be a voter, and it must be possible that more than half of the voters still have
// their data. As in etcd's elections, the voters are those that the member itself lists, even if its list is outdated.
func (s observedState) isMemberElectable(a *Answer) bool {
	if a.Member == nil {
		// The member is not running. If it has data, it may lead once it runs.
		return a.Data
	}
	votes, voters, left := false, 0, 0
	for _, m := range a.members() {
		if m.Learner {
			continue
		}
		voters++
		votes = votes || m.ID == a.Record.Member

		// A voter that does not answer may still have its data.
		other := s.answers[m.Address]
		isSameMember := other != nil && other.belongsTo(s.record.Ensemble) && other.Record.Member == m.ID
		if other == nil || isSameMember && other.Data {
			left++
		}
	}
	return votes && 2*left > voters
}

// shouldAbandonEnsemble reports whether this slot should discard its ensemble, which is still forming and has the local
// member as its only voter. The slot should do so if the operator has restarted this process with a different cluster
// list, or if an intended voter has joined another ensemble that takes precedence. The other ensemble takes precedence
// if that voter has joined it permanently, or if its founder's address sorts before that of this ensemble's founder.
//
// It reports false unless the local member runs, because only that member knows the current voters.
func (s observedState) shouldAbandonEnsemble() bool {
	own := s.answers[s.self]
	if own == nil || own.Member == nil || !own.Member.Ensemble.Serves || len(own.Member.Ensemble.Wanted) == 0 {
		return false
	}
	e := &own.Member.Ensemble
	if voters := e.voters(); len(voters) != 1 || voters[0].ID != s.record.Member {
		return false
	}
	if !slices.Equal(e.Wanted, s.initialSlots) {
		return true
	}
	return slices.ContainsFunc(e.Wanted, func(w string) bool {
		a := s.answers[w]
		return a != nil && a.Record != nil && !a.belongsTo(e.ID) &&
			(a.Record.Permanent || a.Record.Founder < s.record.Founder)
	})
}

// reasonNotToBootstrap returns why this slot, which has no data, must wait instead of founding an ensemble, or "" if it
// may found one. For a slot that has belonged to an ensemble, the reason says why it cannot rejoin that ensemble.
func (s observedState) reasonNotToBootstrap() string {
	var silent, differ []string
	for _, address := range s.initialSlots {
		a := s.answers[address]
		switch {
		case address == s.self:
		case a == nil:
			silent = append(silent, address)
		case !slices.Equal(a.List, s.initialSlots):
			differ = append(differ, fmt.Sprintf("%s was started with the list %s", address, joinAddresses(a.List)))
		}
	}
	var reasons []string
	if len(silent) > 0 {
		reasons = append(reasons, "no answer from "+strings.Join(silent, ", "))
	}
	if s.record != nil && s.record.Ensemble == 0 {
		reasons = append(reasons, "this machine has been in a cluster, but has no coordination data, and finds no majority that has them; "+
			"see jubatus cluster check")
		return strings.Join(reasons, "; ")
	}
	if s.record != nil {
		reasons = append(reasons, fmt.Sprintf("the data of this slot is lost, and its ensemble %s has no majority to copy it from; "+
			"see jubatus cluster check", s.record.Ensemble))
		return strings.Join(reasons, "; ")
	}
	reasons = append(reasons, differ...)
	if len(reasons) == 0 {
		for _, address := range s.initialSlots {
			if a := s.answers[address]; address != s.self && !a.hasNeverJoined() {
				reasons = append(reasons, address+" belongs to an ensemble that has no majority now")
			}
		}
	}
	if len(reasons) == 0 && s.initialSlots[0] != s.self {
		reasons = append(reasons, s.initialSlots[0]+" founds the ensemble")
	}
	return strings.Join(reasons, "; ")
}
