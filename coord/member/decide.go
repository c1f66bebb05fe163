package member

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file decides what happens to a slot, as a function of the known state.
//
// The rule that keeps data safe: an ensemble opens, which means that it accepts
// writes, only after every wanted slot has a permanent record of it. Until then
// it may be forgotten and founded again; an open ensemble never is.

// A situation is all that the host of a slot knows when it decides what to do next.
type situation struct {
	// self is the address of this slot.
	self string

	// initialSlots has the sorted addresses of the slots that this process was started with.
	initialSlots []string

	// record is nil if the slot has never joined an ensemble.
	record *Record

	// hasData is set if a member was ever started in the slot.
	hasData bool

	// damageReason says why the slot's data cannot be used, or is empty.
	damageReason string

	// answers has the Answers of the slots that answered, by address. It only includes this slot while its member runs.
	answers map[string]*Answer

	// targetVoters is how many voters an ensemble that chooses its members should have. It is 0 unless Config.Offer is
	// set.
	targetVoters int

	// offeredSlots lists the addresses of the slots that machines have made available for new members of the ensemble.
	offeredSlots []string

	// lostSlots lists the slots that have had no running member for longer than Config.ReplaceAfter.
	lostSlots []string
}

// action is what the host of a slot does next with the slot's member and data.
type action int

const (
	actionWait          action = iota // do nothing until the situation changes
	actionFoundEnsemble               // create a new ensemble with this slot's member
	actionJoin                        // join an ensemble as a new member
	actionRun                         // run the member from its data
	actionSetAside                    // stop the member and move its data aside
	actionForget                      // stop the member, move its data aside and delete the record
	actionStayClient                  // host no member in the slot, and only be a client of the ensemble
)

func (a action) String() string {
	return [...]string{"wait", "found", "join", "run", "set aside", "forget", "abstain"}[a]
}

// A slotStep is what the host of a slot has decided to do next, such as to found or join an ensemble: an action and its
// arguments.
type slotStep struct {
	action

	// ensemble is the ensemble to join or to be a client of. It is nil if none is known.
	ensemble *Ensemble

	// reason explains the step in the log.
	reason string

	// onlyIfSoleVoter restricts actionForget to the case that the member, once stopped, is still the only voter.
	onlyIfSoleVoter bool
}

// decideStep returns the next step for the slot in s. The first case that applies wins. A slot whose data is unusable
// gets a new member in several steps.
func decideStep(s situation) slotStep {
	r := s.record
	if r != nil {
		if e := s.successorEnsemble(); e != nil {
			if s.hasData {
				return slotStep{action: actionSetAside, ensemble: e, reason: fmt.Sprintf("ensemble %s has replaced %s", e.ID, r.Ensemble)}
			}
			return s.joinOrAbstainStep(e)
		}
	}
	forming := r != nil && !r.Permanent
	if s.hasData {
		e := s.servingEnsemble()
		switch {
		case s.damageReason != "":
			return slotStep{action: actionSetAside, reason: "the coordination data is damaged: " + s.damageReason}
		case e != nil && e.member(r.Member) == nil:
			return slotStep{action: actionSetAside, reason: "this slot's member was removed from the ensemble"}
		case forming && s.majorityLost():
			return slotStep{action: actionForget, reason: "most members of the ensemble were lost before it opened"}
		case forming && s.shouldAbandonEnsemble():
			return slotStep{action: actionForget, onlyIfSoleVoter: true, reason: "the list of slots has changed, or another slot has founded an ensemble"}
		}
		return slotStep{action: actionRun}
	}
	if forming {
		return slotStep{action: actionForget, reason: "the member never started"}
	}
	if e := s.servingEnsemble(); e != nil {
		return s.joinOrAbstainStep(e)
	}
	reason := s.waitReason()

	// Only a slot without a record may found an ensemble. A slot that has merely lost its data would create a second
	// ensemble beside the first.
	if reason == "" && r == nil {
		return slotStep{action: actionFoundEnsemble}
	}
	return slotStep{action: actionWait, reason: reason}
}

// joinOrAbstainStep returns the step for a slot without data that has found the ensemble e: to join if e wants a member
// in the slot, and otherwise to wait or to remain only a client.
func (s situation) joinOrAbstainStep(e *Ensemble) slotStep {
	if len(e.Wanted) == 0 {
		return slotStep{action: actionWait, reason: "the ensemble is being founded"}
	}
	if !e.wantsMemberAt(s.self) {
		reason := fmt.Sprintf("the ensemble has its members at %s", joinAddresses(e.Wanted))
		if e.Voters == 0 {
			reason += "; to host one here as well: jubatus cluster add " + shell.Quote(s.self)
		}
		return slotStep{action: actionStayClient, ensemble: e, reason: reason}
	}
	return slotStep{action: actionJoin, ensemble: e}
}

// findServing returns the first ensemble in the answers that has a majority and satisfies f, or nil.
func (s situation) findServing(f func(e *Ensemble) bool) *Ensemble {
	for _, address := range sortedKeys(s.answers) {
		a := s.answers[address]
		if a.Member != nil && a.Member.Ensemble.Serves && f(&a.Member.Ensemble) {
			return &a.Member.Ensemble
		}
	}
	return nil
}

// successorEnsemble returns the ensemble that a restore or recovery has created in place of the one in the slot's
// record, or nil.
func (s situation) successorEnsemble() *Ensemble {
	return s.findServing(func(e *Ensemble) bool {
		return e.ID != s.record.Ensemble && slices.Contains(e.Ancestors, s.record.Ensemble)
	})
}

// servingEnsemble returns the ensemble in the slot's record if it has a majority, or nil. For a slot that has neither
// data nor a usable record, it returns any ensemble that has a majority, preferably one that wants a member in this
// slot.
func (s situation) servingEnsemble() *Ensemble {
	if s.record != nil && s.record.Ensemble != 0 {
		return s.findServing(func(e *Ensemble) bool { return e.ID == s.record.Ensemble })
	}
	if s.hasData {
		// The slot has data, but no record says of which ensemble. Do not join any ensemble: once the slot's own member
		// runs, it reports the right one.
		return nil
	}
	if e := s.findServing(func(e *Ensemble) bool { return e.wantsMemberAt(s.self) }); e != nil {
		return e
	}
	return s.findServing(func(*Ensemble) bool { return true })
}

// isOwnMemberDispensable reports whether the ensemble in the slot's record has a majority without this slot's member,
// so that the member's data is not needed.
func (s situation) isOwnMemberDispensable() bool {
	e := s.servingEnsemble()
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

// majorityLost reports whether an ensemble that is still forming cannot get a majority any more. That is certain if all
// wanted slots in s.initialSlots answer, none has a permanent record of the ensemble, and none has a member that can
// lead it.
func (s situation) majorityLost() bool {
	if own := s.answers[s.self]; own == nil || !own.belongsTo(s.record.Ensemble) || s.canLead(own) {
		return false
	}
	for _, w := range s.record.Wanted {
		a := s.answers[w]
		if a == nil && slices.Contains(s.initialSlots, w) {
			return false
		}
		inSameEnsemble := a != nil && a.belongsTo(s.record.Ensemble)
		if inSameEnsemble && (a.Record.Permanent || s.canLead(a)) {
			return false
		}
	}
	return true
}

// canLead reports whether the member in the slot that answered a can lead the recorded ensemble: it is a voter, and
// more than half of the voters may still have their data. As in etcd, the member's own list of voters counts, even if
// it is outdated.
func (s situation) canLead(a *Answer) bool {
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

// shouldAbandonEnsemble reports whether this slot should abandon its ensemble, which is still forming and has this
// slot's member as its only voter. That is so if the operator has corrected the list of slots, or if a wanted slot
// belongs to a rival ensemble that is permanent or whose founder's address sorts first. It reports false unless the
// member runs, because only the member knows the current voters.
func (s situation) shouldAbandonEnsemble() bool {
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

// waitReason returns why a slot without data can neither found an ensemble nor rejoin its own. It returns "" if the
// slot may found one.
func (s situation) waitReason() string {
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
			if a := s.answers[address]; address != s.self && !a.neverJoined() {
				reasons = append(reasons, address+" belongs to an ensemble that has no majority now")
			}
		}
	}
	if len(reasons) == 0 && s.initialSlots[0] != s.self {
		reasons = append(reasons, s.initialSlots[0]+" founds the ensemble")
	}
	return strings.Join(reasons, "; ")
}
