package ensemble

import (
	"maps"
	"testing"
)

// leads makes an answer one of the leader.
func leads(a *Answer) *Answer {
	a.Member.Leader = true
	return a
}

// before returns an ensemble that has a majority and is not open yet. The
// members with these ids have confirmed their records.
func before(confirmed []ID, members ...Member) Ensemble {
	e := serves(members...)
	e.Open, e.Confirmed = false, make(map[ID]string)
	for _, id := range confirmed {
		e.Confirmed[id] = e.member(id).Address
	}
	return e
}

func confirmed(members ...Member) Ensemble {
	e := before(nil, members...)
	e.Open = true
	for _, m := range members {
		e.Confirmed[m.ID] = m.Address
	}
	return e
}

func TestNext(t *testing.T) {
	unwritten := Ensemble{ID: old, Serves: true, Members: []Member{voter(1, slotA)}}
	onlyA := []Member{voter(1, slotA), learner(2, slotB), learner(3, slotC)}
	lagging := before([]ID{1, 2, 3}, all3()...)
	lagging.Serves = false
	replacedB := before([]ID{1, 3}, voter(1, slotA), voter(12, slotB), voter(3, slotC))
	replacedB.Confirmed[2] = slotB
	healing := confirmed(voter(1, slotA), voter(3, slotC))
	healing.Members = append(healing.Members, learner(12, slotB))
	withD := confirmed(append(all3(), voter(4, slotD))...)
	learnerD := confirmed(append(all3(), learner(4, slotD))...)
	withoutC := confirmed(all3()...)
	withoutC.Wanted = []string{slotA, slotB}

	for name, c := range map[string]struct {
		own    *Answer
		others answers
		want   maintenanceTask
	}{
		"the founder writes which slots it wants": {
			own:  leads(running(forming(1), unwritten)),
			want: maintenanceTask{taskKind: taskInitDesiredVoters, member: 1},
		},
		"an ensemble older than such lists wants the members it has": {
			own:  leads(running(permanent(1), unwritten)),
			want: maintenanceTask{taskKind: taskStoreMembersAsDesired, member: 1},
		},
		"a follower leaves the list to the leader": {
			own: running(forming(1), unwritten),
		},
		"nothing is done without a majority": {
			own: leads(running(permanent(1), lagging)),
		},
		"a removed member does nothing": {
			own: leads(running(permanent(1), confirmed(voter(2, slotB)))),
		},

		// Promotion.
		"an only voter promotes no learner before the last slot has one": {
			own:    leads(running(forming(1), before(nil, voter(1, slotA), learner(2, slotB)))),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: neverJoined(abc...)},
		},
		"an only voter promotes no learner before all are running": {
			own:    leads(running(forming(1), before(nil, onlyA...))),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: stopped(forming(3))},
		},
		"an only voter promotes once all are running": {
			own:    leads(running(forming(1), before(nil, onlyA...))),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: running(forming(3), Ensemble{})},
			want:   maintenanceTask{taskKind: taskPromoteLearner, member: 2},
		},
		"one of several voters promotes the learners that run": {
			own:    leads(running(forming(1), before(nil, voter(1, slotA), voter(2, slotB), learner(3, slotC)))),
			others: answers{slotC: running(forming(3), Ensemble{})},
			want:   maintenanceTask{taskKind: taskPromoteLearner, member: 3},
		},
		"a learner whose disk was lost is not promoted": {
			own:    leads(running(permanent(1), healing)),
			others: answers{slotB: neverJoined(abc...)},
		},
		"a learner whose slot runs another member is not promoted": {
			own:    leads(running(permanent(1), healing)),
			others: answers{slotB: running(permanent(13), Ensemble{})},
		},
		"a follower promotes none": {
			own:    running(permanent(1), healing),
			others: answers{slotB: running(permanent(12), Ensemble{})},
		},

		// The opening.
		"a record becomes permanent once all slots vote": {
			own:    running(forming(1), before(nil, all3()...)),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: running(forming(3), Ensemble{})},
			want:   maintenanceTask{taskKind: taskMakePermanent, member: 1},
		},
		"a record can be forgotten until all slots have learned that they vote": {
			own:    running(forming(1), before(nil, all3()...)),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: running(forming(3), blocked(voter(1, slotA), voter(2, slotB), learner(3, slotC)))},
		},
		"a record can be forgotten while the disk of one voter is lost": {
			own:    running(forming(1), before(nil, all3()...)),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: neverJoined(abc...)},
		},
		"a majority of voters is not enough for a permanent record": {
			own:    running(forming(1), before(nil, voter(1, slotA), voter(2, slotB), learner(3, slotC))),
			others: answers{slotB: running(forming(2), Ensemble{}), slotC: running(forming(3), Ensemble{})},
		},
		"a learner's record becomes permanent in an open ensemble": {
			own:  running(forming(12), healing),
			want: maintenanceTask{taskKind: taskMakePermanent, member: 12},
		},
		"a voter confirms its permanent record": {
			own:  running(permanent(2), before([]ID{1}, all3()...)),
			want: maintenanceTask{taskKind: taskConfirmPermanent, member: 2},
		},
		"the ensemble stays closed until the last slot has confirmed": {
			own: leads(running(permanent(1), before([]ID{1, 2}, all3()...))),
		},
		"a lost member's confirmation does not count for the one that replaced it": {
			own: leads(running(permanent(1), replacedB)),
		},
		"the ensemble opens once all slots have confirmed": {
			own:  running(permanent(2), before([]ID{1, 2, 3}, all3()...)),
			want: maintenanceTask{taskKind: taskEnableWrites, member: 2},
		},

		// Removal.
		"a member is removed whose slot is not wanted": {
			own:    leads(running(permanent(1), withD)),
			others: answers{slotB: running(permanent(2), Ensemble{}), slotD: running(permanent(4), Ensemble{})},
			want:   maintenanceTask{taskKind: taskRemoveMember, member: 4},
		},
		"a leader that is not wanted hands over to a voter that runs": {
			own:    leads(running(permanent(4), withD)),
			others: answers{slotB: running(permanent(2), Ensemble{}), slotC: running(permanent(3), Ensemble{})},
			want:   maintenanceTask{taskKind: taskRemoveMember, member: 4, nextLeader: 2},
		},
		"a member is not removed if the others would have no majority": {
			own:    leads(running(permanent(1), withoutC)),
			others: answers{slotC: running(permanent(3), Ensemble{})},
		},
		"a learner can be removed in any case": {
			own:  leads(running(permanent(1), learnerD)),
			want: maintenanceTask{taskKind: taskRemoveMember, member: 4},
		},
		"no member is removed before the opening": {
			own:    leads(running(permanent(1), before([]ID{1, 2}, voter(1, slotA), voter(2, slotB), learner(4, slotD)))),
			others: answers{slotB: running(permanent(2), Ensemble{})},
		},
		"an open ensemble in order needs nothing": {
			own:    leads(running(permanent(1), confirmed(all3()...))),
			others: answers{slotB: running(permanent(2), Ensemble{}), slotC: running(permanent(3), Ensemble{})},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := observedState{self: slotA, initialSlots: abc, record: c.own.Record, hasData: true, answers: answers{}}
			if m := c.own.Member.Ensemble.member(c.own.Record.Member); m != nil {
				s.self = m.Address
			}
			s.record.Address = s.self
			maps.Copy(s.answers, c.others)
			s.answers[s.self] = c.own
			if got := nextMaintenanceTask(s); got != c.want {
				t.Errorf("%+v, want %+v", got, c.want)
			}
		})
	}
}

// TestNextAfterMove gives a running member's machine a new address.
func TestNextAfterMove(t *testing.T) {
	own := running(permanent(1, all3()...), confirmed(all3()...))
	s := observedState{self: "10.1.0.1:2379", record: own.Record, hasData: true, answers: answers{"10.1.0.1:2379": own}}
	if got, want := nextMaintenanceTask(s), (maintenanceTask{taskKind: taskUpdateLocalAddress, member: 1}); got != want {
		t.Errorf("%s %s, want %s %s", got.taskKind, got.member, want.taskKind, want.member)
	}
}

// Two members have a wrong address of each other. The leader's own is corrected
// first, since the other member receives nothing until then.
func TestNextAfterBothMoved(t *testing.T) {
	ofA, ofB := all3(), all3()
	ofA[1].Peer, ofB[0].Peer = unknownPeer, unknownPeer
	s := observedState{self: slotA, initialSlots: abc, hasData: true, answers: answers{
		slotA: leads(running(permanent(1), confirmed(ofA...))),
		slotB: running(permanent(2), confirmed(ofB...)),
	}}
	s.record = s.answers[slotA].Record
	s.record.Address = slotA
	if got, want := nextMaintenanceTask(s), (maintenanceTask{taskKind: taskCorrectPeerAddress, member: 2, peerAddr: all3()[1].Peer}); got != want {
		t.Errorf("%s %s %s, want %s %s %s", got.taskKind, got.member, got.peerAddr, want.taskKind, want.member, want.peerAddr)
	}
	s.answers[slotA].Member.Ensemble.Members[1].Peer = all3()[1].Peer
	if got := nextMaintenanceTask(s); got.taskKind != taskCorrectPeerAddress || got.member != 1 {
		t.Errorf("then %s %s, want locate 1", got.taskKind, got.member)
	}
}
