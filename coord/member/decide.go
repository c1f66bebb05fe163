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

// situation is the state on which the process with a slot's lock decides.
type situation struct {
	self    string   // address of the slot
	list    []string // that this process was started with, sorted
	record  *Record  // nil if the slot never joined an ensemble
	data    bool     // whether a member was ever started here
	damage  string   // why the data cannot be used, or empty
	answers map[string]*Answer

	// For the placement of members.
	voters int      // how many there should be, if this machine offers itself
	offers []string // slots that machines offer
	lost   []string // slots that have had no running member for long
}

// action is what to do about a slot.
type action int

const (
	wait     action = iota // until the situation changes
	found                  // found an ensemble
	join                   // join an ensemble as a new member
	run                    // run the member from its data
	setAside               // stop the member and move its data aside
	forget                 // the same, and delete the record
	abstain                // leave the slot empty, and only be a client
)

func (a action) String() string {
	return [...]string{"wait", "found", "join", "run", "set aside", "forget", "abstain"}[a]
}

// step is an action with what it needs.
type step struct {
	action
	ensemble *Ensemble // to join, or to be a client of, if known
	reason   string
	alone    bool // forget only if the stopped member is still the only voter
}

// decide returns the next step. The first case that applies counts. A slot
// whose data is unusable gets a new member in several steps.
func decide(s situation) step {
	r := s.record
	if r != nil {
		if e := s.successor(); e != nil {
			if s.data {
				return step{action: setAside, ensemble: e, reason: fmt.Sprintf("ensemble %s has replaced %s", e.ID, r.Ensemble)}
			}
			return s.enter(e)
		}
	}
	forming := r != nil && !r.Permanent
	if s.data {
		e := s.serving()
		switch {
		case s.damage != "":
			return step{action: setAside, reason: "the coordination data is damaged: " + s.damage}
		case e != nil && e.member(r.Member) == nil:
			return step{action: setAside, reason: "this slot's member was removed from the ensemble"}
		case forming && s.majorityLost():
			return step{action: forget, reason: "most members of the ensemble were lost before it opened"}
		case forming && s.elsewhere():
			return step{action: forget, alone: true, reason: "the list of slots has changed, or another slot has founded an ensemble"}
		}
		return step{action: run}
	}
	if forming {
		return step{action: forget, reason: "the member never started"}
	}
	if e := s.serving(); e != nil {
		return s.enter(e)
	}
	reason := s.missing()
	if reason == "" && r == nil {
		return step{action: found}
	}
	return step{action: wait, reason: reason}
}

// enter returns the step that makes a slot without data part of an ensemble, if
// the ensemble wants it.
func (s situation) enter(e *Ensemble) step {
	if len(e.Wanted) == 0 {
		return step{action: wait, reason: "the ensemble is being founded"}
	}
	if !e.includes(s.self) {
		reason := fmt.Sprintf("the ensemble has its members at %s", list(e.Wanted))
		if e.Voters == 0 {
			reason += "; to host one here as well: jubatus cluster add " + shell.Quote(s.self)
		}
		return step{action: abstain, ensemble: e, reason: reason}
	}
	return step{action: join, ensemble: e}
}

// find returns an ensemble for which f returns true, of those that serve
// according to their members.
func (s situation) find(f func(e *Ensemble) bool) *Ensemble {
	for _, address := range sortedKeys(s.answers) {
		a := s.answers[address]
		if a.Member != nil && a.Member.Ensemble.Serves && f(&a.Member.Ensemble) {
			return &a.Member.Ensemble
		}
	}
	return nil
}

// successor returns the ensemble that has replaced the recorded one, if any.
func (s situation) successor() *Ensemble {
	return s.find(func(e *Ensemble) bool {
		return e.ID != s.record.Ensemble && slices.Contains(e.Ancestors, s.record.Ensemble)
	})
}

// serving returns the recorded ensemble if it serves. A slot without a usable
// record may join any; this prefers one that wants it.
func (s situation) serving() *Ensemble {
	if s.record != nil && s.record.Ensemble != 0 {
		return s.find(func(e *Ensemble) bool { return e.ID == s.record.Ensemble })
	}
	if s.data {
		return nil // the slot's own member will report which one
	}
	if e := s.find(func(e *Ensemble) bool { return e.includes(s.self) }); e != nil {
		return e
	}
	return s.find(func(*Ensemble) bool { return true })
}

// dispensable reports whether the recorded ensemble has a majority without this
// slot's member, so that the member's data is not needed.
func (s situation) dispensable() bool {
	e := s.serving()
	if e == nil {
		return false
	}
	voters, others := e.voters(), 0
	for _, v := range voters {
		if v.ID != s.record.Member && s.runs(v) {
			others++
		}
	}
	return 2*others > len(voters)
}

// majorityLost reports whether an ensemble that never opened cannot get a
// majority any more: all wanted slots in the list answer, none has a permanent
// record of the ensemble, and none has a member that can lead it.
func (s situation) majorityLost() bool {
	if own := s.answers[s.self]; own == nil || !own.in(s.record.Ensemble) || s.canLead(own) {
		return false
	}
	for _, w := range s.record.Wanted {
		a := s.answers[w]
		if a == nil && slices.Contains(s.list, w) {
			return false
		}
		if a != nil && a.in(s.record.Ensemble) && (a.Record.Permanent || s.canLead(a)) {
			return false
		}
	}
	return true
}

// canLead reports whether the member in a slot can lead the recorded ensemble:
// it is a voter, and more than half of the voters may still have their data. As
// in etcd, the voters are those in the member's own list, which may be old.
func (s situation) canLead(a *Answer) bool {
	if a.Member == nil {
		return a.Data // perhaps, once it runs
	}
	votes, voters, left := false, 0, 0
	for _, m := range a.members() {
		if m.Learner {
			continue
		}
		voters++
		votes = votes || m.ID == a.Record.Member
		if o := s.answers[m.Address]; o == nil || o.Data && o.in(s.record.Ensemble) && o.Record.Member == m.ID {
			left++
		}
	}
	return votes && 2*left > voters
}

// elsewhere reports whether an ensemble that never opened, and has this slot's
// member as its only voter, should be forgotten: the operator has corrected the
// list, or a wanted slot is in another ensemble, which is permanent or has a
// founder that is earlier in the order. It needs the running member, which has
// the current list of voters.
func (s situation) elsewhere() bool {
	own := s.answers[s.self]
	if own == nil || own.Member == nil || !own.Member.Ensemble.Serves || len(own.Member.Ensemble.Wanted) == 0 {
		return false
	}
	e := &own.Member.Ensemble
	if voters := e.voters(); len(voters) != 1 || voters[0].ID != s.record.Member {
		return false
	}
	if !slices.Equal(e.Wanted, s.list) {
		return true
	}
	return slices.ContainsFunc(e.Wanted, func(w string) bool {
		a := s.answers[w]
		return a != nil && a.Record != nil && !a.in(e.ID) &&
			(a.Record.Permanent || a.Record.Founder < s.record.Founder)
	})
}

// missing returns why a slot without data can neither found an ensemble nor
// join its own, or "" if it can found one.
func (s situation) missing() string {
	var silent, differ []string
	for _, address := range s.list {
		a := s.answers[address]
		switch {
		case address == s.self:
		case a == nil:
			silent = append(silent, address)
		case !slices.Equal(a.List, s.list):
			differ = append(differ, fmt.Sprintf("%s was started with the list %s", address, list(a.List)))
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
		for _, address := range s.list {
			if a := s.answers[address]; address != s.self && !a.neverJoined() {
				reasons = append(reasons, address+" belongs to an ensemble that has no majority now")
			}
		}
	}
	if len(reasons) == 0 && s.list[0] != s.self {
		reasons = append(reasons, s.list[0]+" founds the ensemble")
	}
	return strings.Join(reasons, "; ")
}
