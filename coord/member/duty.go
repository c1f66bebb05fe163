package member

import (
	"maps"
	"slices"
)

// This file decides what a slot's process does for the ensemble while its
// member runs.

// duty is a change of the ensemble, or of this slot's record.
type duty int

const (
	nothing       duty = iota
	want               // write the list of wanted slots of a new ensemble
	inherit            // write that list for an ensemble that was founded without one
	relocate           // write this slot's new address
	locate             // correct a member's peer address
	makePermanent      // make this slot's record permanent
	confirm            // write that it is permanent
	open               // open the ensemble for writes
	promote            // make a learner a voter
	remove             // remove a member whose slot is not wanted
	choose             // change the placement of members
)

func (d duty) String() string {
	return [...]string{"nothing", "want", "inherit", "relocate", "locate", "make permanent", "confirm", "open", "promote", "remove", "choose"}[d]
}

// task is a duty and the member that it concerns.
type task struct {
	duty
	member    ID
	peer      string // the member's peer address, for locate
	successor ID     // the next leader, if the leader is to remove its own member; may be 0
	placement        // for choose
}

// next returns the next task. This slot's member must be running.
func next(s situation) task {
	m := s.answers[s.self].Member
	e := &m.Ensemble
	self := e.member(m.ID)
	if !e.Serves || self == nil {
		return task{}
	}
	switch {
	case len(e.Wanted) == 0 && m.Leader && s.record.Permanent:
		return task{duty: inherit, member: m.ID}
	case len(e.Wanted) == 0 && m.Leader:
		return task{duty: want, member: m.ID}
	case len(e.Wanted) == 0:
		return task{}
	case s.record.Address != s.self:
		return task{duty: relocate, member: m.ID}
	case !s.record.Permanent && (e.Open || s.allVote(e)):
		return task{duty: makePermanent, member: m.ID}
	case s.record.Permanent && !m.Learner && e.Confirmed[m.ID] != s.self:
		return task{duty: confirm, member: m.ID}
	case !e.Open && e.allConfirmed():
		return task{duty: open, member: m.ID}
	case !m.Leader:
		return task{}
	}
	if id, peer := s.misplaced(e); id != 0 {
		return task{duty: locate, member: id, peer: peer}
	}
	for _, m := range e.Members {
		if m.Learner && s.promotable(e, m) {
			return task{duty: promote, member: m.ID}
		}
	}
	for _, m := range e.Members {
		if e.Open && !e.wants(m.Address) && (m.Learner && m.Address != e.Learner || !m.Learner && s.keepsMajority(e, m.ID)) {
			return s.removal(e, m)
		}
	}
	if !e.Open || s.place(e) == e.placement() {
		return task{}
	}
	return task{duty: choose, placement: s.place(e)}
}

// removal returns the task with which the leader removes a member.
func (s situation) removal(e *Ensemble, m Member) task {
	t := task{duty: remove, member: m.ID}
	if m.ID != s.answers[s.self].Member.ID {
		return t
	}

	for _, voter := range e.voters() {
		if e.wants(voter.Address) && s.runs(voter) {
			t.successor = voter.ID
			break
		}
	}
	return t
}

// misplaced returns a member for which another one has a wrong peer address,
// and the correct address. That happens if a member was started before the
// other's new address was known. Members that this one cannot reach come first,
// because they also do not receive corrections of their own data.
func (s situation) misplaced(e *Ensemble) (id ID, peer string) {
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
			if err != nil || !a.in(e.ID) || e.member(a.Record.Member) == nil {
				continue
			}
			if m := view.member(a.Record.Member); m != nil && m.Peer != slot.peerAddr() {
				return m.ID, slot.peerAddr()
			}
		}
	}
	return 0, ""
}

// runs reports whether a member is running in its slot now. etcd would also
// promote a learner that has lost its data, which would block a single voter.
func (s situation) runs(m Member) bool {
	return s.answers[m.Address].runs(m.ID)
}

// allVote reports whether every wanted slot runs a voter that has already
// learned of its promotion. Until then, the loss of one disk may be the loss of
// the majority, so it must still be possible to forget the ensemble.
func (s situation) allVote(e *Ensemble) bool {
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

// promotable reports whether a learner may become a voter. A single voter
// promotes none until members run in all wanted slots: from the second voter
// on, the majority depends on other machines.
func (s situation) promotable(e *Ensemble, m Member) bool {
	if !e.wants(m.Address) || !s.runs(m) {
		return false
	}
	if len(e.voters()) > 1 {
		return true
	}
	for _, w := range e.Wanted {
		if !slices.ContainsFunc(e.at(w), s.runs) {
			return false
		}
	}
	return true
}

// keepsMajority reports whether there is a majority of running voters without
// one member.
func (s situation) keepsMajority(e *Ensemble, without ID) bool {
	all, up := 0, 0
	for _, v := range e.voters() {
		if v.ID == without {
			continue
		}
		all++
		if s.runs(v) {
			up++
		}
	}
	return 2*up > all
}

func sortedKeys[V any](byAddress map[string]V) []string {
	return slices.Sorted(maps.Keys(byAddress))
}
