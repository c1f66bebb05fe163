package ensemble

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// rules are those that a simulation follows.
type rules struct {
	decide func(observedState) memberDecision
	next   func(observedState) maintenanceTask

	keepIdentity bool // an emptied slot starts again under its old identity
	openFirst    bool // an ensemble opens without asking for confirmations
	changeEarly  bool // the operator changes the wanted slots before the opening
	recoverEarly bool // the operator recovers an ensemble whose majority is only down
}

var rightRules = rules{decide: decideMemberAction, next: nextMaintenanceTask}

// TestSimulationFindsMistakes simulates rules that look sufficient and are not.
func TestSimulationFindsMistakes(t *testing.T) {
	for name, mistake := range map[string]struct {
		rare   bool // takes thousands of schedules
		change func(*rules)
	}{
		"an emptied slot starts again under its old identity": {true, func(r *rules) { r.keepIdentity = true }},
		"an ensemble opens once a majority votes": {true, func(r *rules) {
			r.next = func(s observedState) maintenanceTask {
				own := *s.answers[s.self]
				m := *own.Member
				e := &m.Ensemble
				voting := slices.DeleteFunc(slices.Clone(e.Wanted), func(w string) bool {
					return !slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return !m.Learner && (!s.record.Permanent || e.Confirmed[m.ID] == w) })
				})
				if !e.Open && 2*len(voting) > len(e.Wanted) {
					e.Wanted = voting
				}
				return nextMaintenanceTask(s.with(s.self, &own, &m))
			}
		}},
		"records become permanent after the opening": {false, func(r *rules) {
			r.openFirst = true
			r.next = func(s observedState) maintenanceTask {
				t := nextMaintenanceTask(s)
				if m := s.answers[s.self].Member; t.taskKind == taskMakePermanent && !m.Ensemble.Open {
					return maintenanceTask{taskKind: taskEnableWrites, member: m.ID}
				}
				return t
			}
		}},
		"a learner counts as one that never joined": {true, func(r *rules) {
			r.decide = func(s observedState) memberDecision {
				for address, a := range s.answers {
					if address != s.self && a.Record != nil && slices.ContainsFunc(a.members(), func(m Member) bool { return m.ID == a.Record.Member && m.Learner }) {
						s = s.with(address, &Answer{Address: a.Address, List: a.List}, nil)
					}
				}
				return decideMemberAction(s)
			}
		}},
		"an ensemble that is forming is never forgotten": {false, func(r *rules) {
			r.decide = func(s observedState) memberDecision {
				if t := decideMemberAction(s); t.slotAction != actionDiscardMembership || !s.hasData {
					return t
				}
				return memberDecision{slotAction: actionRun}
			}
		}},
		"an ensemble is only forgotten if its founder is empty": {false, func(r *rules) {
			r.decide = func(s observedState) memberDecision {
				t := decideMemberAction(s)
				if t.slotAction != actionDiscardMembership || !s.hasData || t.onlyIfSoleVoter {
					return t
				}
				if a := s.answers[s.record.Founder]; a != nil && a.hasNeverJoined() {
					return t
				}
				return memberDecision{slotAction: actionRun}
			}
		}},
		"a removed slot deletes its record": {true, func(r *rules) {
			r.decide = func(s observedState) memberDecision {
				t := decideMemberAction(s)
				if t.slotAction == actionSetAside && s.damageReason == "" {
					t.slotAction = actionDiscardMembership
				}
				return t
			}
		}},
		"the operator changes the wanted slots before the opening":      {true, func(r *rules) { r.changeEarly = true }},
		"the operator recovers an ensemble whose majority is only down": {false, func(r *rules) { r.recoverEarly = true }},
	} {
		t.Run(name, func(t *testing.T) {
			if mistake.rare {
				need.Torture(t)
			}
			r := rightRules
			mistake.change(&r)
			for seed := range uint64(200000) {
				if w := simulate(seed, r, false); w.failure != "" && simulate(seed, rightRules, false).failure == "" {
					t.Logf("schedule %d: %s", seed, w.failure)
					return
				}
			}
			t.Error("no schedule fails")
		})
	}
}

// with returns the situation with another answer of a slot.
func (s observedState) with(address string, a *Answer, m *Status) observedState {
	answers := make(map[string]*Answer, len(s.answers))
	for other, a := range s.answers {
		answers[other] = a
	}
	if m != nil {
		a.Member = m
	}
	answers[address] = a
	s.answers = answers
	return s
}
