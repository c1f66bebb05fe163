package ensemble

import (
	"slices"
	"strings"
	"testing"
)

// Slots and ensembles of the tests. In an ensemble, the members of slotA, slotB
// and slotC have the ids 1, 2 and 3; a member that replaces one has 10 more.
const (
	slotA = "10.0.0.1:2379"
	slotB = "10.0.0.2:2379"
	slotC = "10.0.0.3:2379"
	slotD = "10.0.0.4:2379"

	old, other ID = 100, 200
)

var abc = []string{slotA, slotB, slotC}

func voter(id ID, address string) Member {
	slot, err := parseSlot(address)
	if err != nil {
		panic(err)
	}
	return Member{ID: id, Address: address, Peer: slot.peerAddr()}
}

func learner(id ID, address string) Member {
	m := voter(id, address)
	m.Learner = true
	return m
}

func all3() []Member { return []Member{voter(1, slotA), voter(2, slotB), voter(3, slotC)} }

// forming returns the record of a member of an ensemble that slotA founded and
// that is not open.
func forming(id ID, members ...Member) *Record {
	r := &Record{Ensemble: old, Member: id, Founder: slotA, Wanted: abc, Members: members}
	for _, m := range members {
		if m.ID == id {
			r.Address = m.Address
		}
	}
	return r
}

func permanent(id ID, members ...Member) *Record {
	r := forming(id, members...)
	r.Permanent = true
	return r
}

// of changes the ensemble of a record.
func (r *Record) of(ensemble ID, founder string) *Record {
	r.Ensemble, r.Founder = ensemble, founder
	return r
}

// Answers of slots.
func neverJoined(list ...string) *Answer { return &Answer{List: list} }
func lostData(r *Record) *Answer         { return &Answer{List: abc, Record: r} }
func stopped(r *Record) *Answer          { return &Answer{List: abc, Record: r, Data: true} }
func running(r *Record, e Ensemble) *Answer {
	a := stopped(r)
	a.Member = &Status{ID: r.Member, Ensemble: e}
	if m := e.member(r.Member); m != nil {
		a.Member.Learner = m.Learner
	}
	return a
}

// serves returns an open ensemble that has a majority.
func serves(members ...Member) Ensemble {
	return Ensemble{ID: old, Serves: true, Open: true, Wanted: abc, Members: members}
}

// blocked returns an ensemble that never opened and has no majority now.
func blocked(members ...Member) Ensemble {
	e := before(nil, members...)
	e.Serves = false
	return e
}

type answers = map[string]*Answer

func TestDecide(t *testing.T) {
	abcServes := serves(all3()...)
	withoutB := serves(voter(1, slotA), voter(3, slotC))
	replacedB := serves(voter(1, slotA), voter(3, slotC), learner(12, slotB))
	unwantedB := withoutB
	unwantedB.Wanted = []string{slotA, slotC}
	alone := before(nil, voter(1, slotA), learner(2, slotB))
	started := Ensemble{ID: old, Members: all3()}
	successor := Ensemble{ID: other, Serves: true, Open: true, Wanted: abc, Members: []Member{voter(1, slotA)}, Ancestors: []ID{old}}
	successorWithoutB := successor
	successorWithoutB.Wanted = []string{slotA, slotC}
	lostSuccessor := successor
	lostSuccessor.Serves = false
	founding := Ensemble{ID: old, Serves: true, Members: []Member{voter(1, slotA)}}

	for name, c := range map[string]struct {
		observedState
		want   slotAction
		reason string // part of it
		alone  bool
	}{
		// The ensemble was recovered under another id.
		"a recovered ensemble replaces the recorded one": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, answers: answers{
				slotA: running(permanent(1).of(other, slotA), successor)}},
			want: actionSetAside, reason: "ensemble c8 has replaced 64",
		},
		"a slot joins the ensemble that replaced its own": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), answers: answers{
				slotA: running(permanent(1).of(other, slotA), successor)}},
			want: actionJoin,
		},
		"a slot that the recovered ensemble does not want stays out": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), answers: answers{
				slotA: running(permanent(1).of(other, slotA), successorWithoutB)}},
			want: actionStayClient, reason: "jubatus cluster add " + slotB,
		},
		"data is kept while the ensemble that replaces it has no majority": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, answers: answers{
				slotA: running(permanent(1).of(other, slotA), lostSuccessor)}},
			want: actionRun,
		},

		// The member was removed.
		"a removed member gives up its data": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, answers: answers{
				slotA: running(permanent(1), withoutB)}},
			want: actionSetAside, reason: "removed",
		},
		"a removed member does not take its successor in the slot for itself": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, answers: answers{
				slotA: running(permanent(1), replacedB)}},
			want: actionSetAside, reason: "removed",
		},
		"a member list read without a majority removes nothing": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, answers: answers{
				slotA: running(permanent(1), blocked(withoutB.Members...))}},
			want: actionRun,
		},
		"a removed slot stays empty and keeps its record": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), answers: answers{
				slotA: running(permanent(1), unwantedB)}},
			want: actionStayClient, reason: "jubatus cluster add " + slotB,
		},
		"two removed slots found no second ensemble": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA, slotB}, record: permanent(1, all3()...), answers: answers{
				slotB: {List: []string{slotA, slotB}, Record: permanent(2, all3()...)}}},
			want: actionWait, reason: "no majority",
		},

		// An ensemble that never opened lost its majority.
		"the founder lost its disk before the opening": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(voter(1, slotA), learner(2, slotB))), slotC: neverJoined(abc...)}},
			want: actionDiscardMembership, reason: "lost before it opened",
		},
		"the second voter lost its disk as it was promoted": {
			observedState: observedState{self: slotA, initialSlots: abc, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), blocked(voter(1, slotA), voter(2, slotB), learner(3, slotC))), slotB: neverJoined(abc...),
				slotC: running(forming(3), blocked(voter(1, slotA), learner(2, slotB), learner(3, slotC)))}},
			want: actionDiscardMembership, reason: "lost before it opened",
		},
		"a voter that came back as another member does not count": {
			observedState: observedState{self: slotA, initialSlots: abc, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), blocked(voter(1, slotA), voter(2, slotB))), slotB: running(forming(12), Ensemble{}), slotC: neverJoined(abc...)}},
			want: actionDiscardMembership, reason: "lost before it opened",
		},
		"a promotion that this slot has not received leaves a majority": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(voter(1, slotA), voter(2, slotB), learner(3, slotC))),
				slotC: running(forming(3), blocked(all3()...))}},
			want: actionRun,
		},
		"learners that have just started take all members for voters": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2, voter(1, slotA), learner(2, slotB)), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), started), slotC: running(forming(3, voter(1, slotA), learner(3, slotC)), started)}},
			want: actionDiscardMembership, reason: "lost before it opened",
		},
		"a slot that does not answer may have the data": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(voter(1, slotA), learner(2, slotB)))}},
			want: actionRun,
		},
		"a silent slot that the operator took off the list does not count": {
			observedState: observedState{self: slotB, initialSlots: []string{slotA, slotB}, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(slotA, slotB), slotB: running(forming(2), blocked(voter(1, slotA), learner(2, slotB)))}},
			want: actionDiscardMembership, reason: "lost before it opened",
		},
		"a permanent record elsewhere means that the ensemble may have opened": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(all3()...)), slotC: lostData(permanent(3))}},
			want: actionRun,
		},
		"a founder whose two followers vote is replaced, not forgotten": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(all3()...)), slotC: running(forming(3), blocked(all3()...))}},
			want: actionRun,
		},
		"a member that does not run yet may be able to lead": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(forming(2), blocked(voter(1, slotA), learner(2, slotB))), slotC: stopped(forming(3))}},
			want: actionRun,
		},
		"a permanent record is never forgotten": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2), hasData: true, answers: answers{
				slotA: neverJoined(abc...), slotB: running(permanent(2), blocked(all3()...)), slotC: neverJoined(abc...)}},
			want: actionRun,
		},

		// The only voter of an ensemble that never opened gives way.
		"a machine broke for good and the operator took it off the list": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA, slotB}, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), alone)}},
			want: actionDiscardMembership, alone: true, reason: "the list of slots has changed",
		},
		"a wanted slot belongs to another ensemble for good": {
			observedState: observedState{self: slotA, initialSlots: abc, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), alone), slotB: stopped(permanent(2).of(other, slotB))}},
			want: actionDiscardMembership, alone: true, reason: "another slot has founded",
		},
		"two ensembles are forming and the other has the lower founder": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2).of(old, slotB), hasData: true, answers: answers{
				slotB: running(forming(2), before(nil, voter(2, slotB))), slotC: stopped(forming(3).of(other, slotA))}},
			want: actionDiscardMembership, alone: true, reason: "another slot has founded",
		},
		"two ensembles are forming and this one has the lower founder": {
			observedState: observedState{self: slotA, initialSlots: abc, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), alone), slotC: stopped(forming(3).of(other, slotB))}},
			want: actionRun,
		},
		"a second voter depends on this one": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA, slotB}, record: forming(1), hasData: true, answers: answers{
				slotA: running(forming(1), before(nil, voter(1, slotA), voter(2, slotB)))}},
			want: actionRun,
		},
		"there may be more voters than when the record was written": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA, slotB}, record: forming(1, voter(1, slotA), learner(2, slotB)), hasData: true},
			want:          actionRun,
		},

		// Data is used.
		"a member starts without an answer from any other": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true},
			want:          actionRun,
		},
		"data without a record is used": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA}, hasData: true},
			want:          actionRun,
		},
		"damaged data is moved away": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), hasData: true, damageReason: "checksum"},
			want:          actionSetAside, reason: "checksum",
		},
		"a crash came before the first start of the member": {
			observedState: observedState{self: slotB, initialSlots: abc, record: forming(2, voter(1, slotA), learner(2, slotB)), answers: answers{
				slotA: running(forming(1), serves(voter(1, slotA), learner(2, slotB)))}},
			want: actionDiscardMembership, reason: "never started",
		},

		// A slot without data joins.
		"an emptied disk joins as a new member though its old one is still listed": {
			observedState: observedState{self: slotB, initialSlots: abc, answers: answers{slotA: running(permanent(1), abcServes)}},
			want:          actionJoin,
		},
		"the first slot too joins again after it lost its disk": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: running(permanent(2), abcServes), slotC: running(permanent(3), abcServes)}},
			want:          actionJoin,
		},
		"a slot that only kept its record joins its own ensemble": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...), answers: answers{slotA: running(permanent(1), abcServes)}},
			want:          actionJoin,
		},
		"a slot that only kept its record joins no other ensemble": {
			observedState: observedState{self: slotB, initialSlots: abc, record: permanent(2, all3()...).of(other, slotA), answers: answers{
				slotA: running(permanent(1), abcServes), slotC: running(permanent(3), abcServes)}},
			want: actionWait, reason: "ensemble c8 has no majority",
		},
		"an unreadable record leads to the ensemble that serves": {
			observedState: observedState{self: slotB, initialSlots: abc, record: &Record{Permanent: true}, answers: answers{slotA: running(permanent(1), abcServes)}},
			want:          actionJoin,
		},
		"an old list leads to the ensemble through one of its slots": {
			observedState: observedState{self: slotB, initialSlots: []string{slotB, slotC, slotD}, answers: answers{slotC: running(permanent(3), withoutB)}},
			want:          actionJoin,
		},
		"an ensemble is joined only after it has written what it wants": {
			observedState: observedState{self: slotB, initialSlots: abc, answers: answers{slotA: running(forming(1), founding)}},
			want:          actionWait, reason: "being founded",
		},
		"a slot beyond the wanted ones stays a client": {
			observedState: observedState{self: slotB, initialSlots: abc, answers: answers{slotA: running(permanent(1), unwantedB)}},
			want:          actionStayClient, reason: "jubatus cluster add " + slotB,
		},

		// The first slot founds.
		"the first slot founds once the others have never joined": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...), slotC: neverJoined(abc...)}},
			want:          actionBootstrapEnsemble,
		},
		"a list of one founds again after its disk was lost": {
			observedState: observedState{self: slotA, initialSlots: []string{slotA}},
			want:          actionBootstrapEnsemble,
		},
		"the second slot waits for the first": {
			observedState: observedState{self: slotB, initialSlots: abc, answers: answers{slotA: neverJoined(abc...), slotC: neverJoined(abc...)}},
			want:          actionWait, reason: slotA + " founds the ensemble",
		},
		"a silent slot may have an ensemble": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...)}},
			want:          actionWait, reason: "no answer from " + slotC,
		},
		"lists that differ may name an ensemble that this one does not": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...), slotC: neverJoined(slotC, slotD)}},
			want:          actionWait, reason: slotC + " was started with the list " + slotC + "," + slotD,
		},
		"two of three disks are lost": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...), slotC: stopped(permanent(3, all3()...))}},
			want:          actionWait, reason: slotC + " belongs to an ensemble that has no majority",
		},
		"a learner has a complete copy of the data": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...), slotC: stopped(forming(3, voter(1, slotA), learner(3, slotC)))}},
			want:          actionWait, reason: slotC + " belongs to an ensemble",
		},
		"data without a record is an ensemble too": {
			observedState: observedState{self: slotA, initialSlots: abc, answers: answers{slotB: neverJoined(abc...), slotC: {List: abc, Data: true}}},
			want:          actionWait, reason: slotC + " belongs to an ensemble",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := decideMemberAction(c.observedState)
			if got.slotAction != c.want || got.onlyIfSoleVoter != c.alone || !strings.Contains(got.reason, c.reason) || c.reason == "" && got.reason != "" {
				t.Errorf("%s (alone: %v) because %q, want %s (alone: %v) because %q", got.slotAction, got.onlyIfSoleVoter, got.reason, c.want, c.alone, c.reason)
			}
			if (got.slotAction == actionJoin || got.slotAction == actionStayClient) && got.ensemble == nil {
				t.Errorf("%s ensemble %v", got.slotAction, got.ensemble)
			}
		})
	}
}

// TestJoinChoosesEnsemble offers two ensembles to an empty slot.
func TestJoinChoosesEnsemble(t *testing.T) {
	foreign := Ensemble{ID: other, Serves: true, Open: true, Wanted: []string{slotA}, Members: []Member{voter(1, slotA)}}
	s := observedState{self: slotB, initialSlots: abc, answers: answers{
		slotA: running(permanent(1).of(other, slotA), foreign), slotC: running(permanent(3), serves(all3()...))}}
	if got := decideMemberAction(s); got.slotAction != actionJoin || got.ensemble.ID != old {
		t.Errorf("%s %+v, want to join the ensemble that wants the slot", got.slotAction, got.ensemble)
	}
}

// TestDispensable asks whether a member that cannot start may be replaced.
func TestDispensable(t *testing.T) {
	for name, c := range map[string]struct {
		members []Member
		others  []ID // that run
		want    bool
	}{
		"two others of three run":        {all3(), []ID{1, 3}, true},
		"one other of three runs":        {all3(), []ID{1}, false},
		"the majority of two needs both": {[]Member{voter(1, slotA), voter(2, slotB)}, []ID{1}, false},
		"a learner is not needed":        {[]Member{voter(1, slotA), learner(2, slotB)}, []ID{1}, true},
	} {
		s := observedState{self: slotB, initialSlots: abc, record: permanent(2, c.members...), hasData: true, answers: answers{}}
		e := serves(c.members...)
		for _, id := range c.others {
			s.answers[e.member(id).Address] = running(permanent(id), e)
		}
		if got := s.otherVotersFormQuorum(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestMoved gives machines new addresses. Their members are recognized by ids.
func TestMoved(t *testing.T) {
	const newA, newB, newC = "10.1.0.1:2379", "10.1.0.2:2379", "10.1.0.3:2379"
	abcServes := serves(all3()...)
	for name, c := range map[string]struct {
		observedState
		want    map[ID]string
		missing string
	}{
		"no address has changed": {
			observedState: observedState{self: slotA, record: permanent(1, all3()...), answers: answers{slotB: stopped(permanent(2)), slotC: stopped(permanent(3))}},
		},
		"all addresses have changed": {
			observedState: observedState{self: newA, record: permanent(1, all3()...), answers: answers{newB: stopped(permanent(2)), newC: stopped(permanent(3))}},
			want:          map[ID]string{1: "10.1.0.1:2380", 2: "10.1.0.2:2380", 3: "10.1.0.3:2380"},
		},
		"a member that is not found must not be looked for at its old address": {
			observedState: observedState{self: newA, record: permanent(1, all3()...), answers: answers{newB: stopped(permanent(2)), newC: neverJoined(abc...)}},
			want:          map[ID]string{1: "10.1.0.1:2380", 2: "10.1.0.2:2380", 3: unknownPeer},
		},
		"too few members are found for a majority": {
			observedState: observedState{self: newA, record: permanent(1, all3()...), answers: answers{newB: neverJoined(abc...)}},
			missing:       slotB + ", " + slotC,
		},
		"machines have exchanged their addresses": {
			observedState: observedState{self: slotA, record: permanent(2, all3()...), answers: answers{slotB: stopped(permanent(1)), slotC: stopped(permanent(3))}},
			want:          map[ID]string{1: "10.0.0.2:2380", 2: "10.0.0.1:2380", 3: "10.0.0.3:2380"},
		},
		"one machine has moved and the ensemble serves": {
			observedState: observedState{self: newA, record: permanent(1, all3()...), answers: answers{slotB: running(permanent(2), abcServes)}},
			want:          map[ID]string{1: "10.1.0.1:2380", 2: "10.0.0.2:2380", 3: "10.0.0.3:2380"},
		},
		"a slot without a record has no members to look for": {
			observedState: observedState{self: newA, answers: answers{newB: stopped(permanent(2))}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, missing := changedPeerAddresses(c.observedState)
			if !strings.Contains(missing, c.missing) || (missing == "") != (c.missing == "") {
				t.Errorf("missing %q, want %q", missing, c.missing)
			}
			if len(got) != len(c.want) || slices.ContainsFunc([]ID{1, 2, 3}, func(id ID) bool { return got[id] != c.want[id] }) {
				t.Errorf("peers %v, want %v", got, c.want)
			}
		})
	}
}
