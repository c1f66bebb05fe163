package member

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// rules are those that a simulation follows.
type rules struct {
	decide func(situation) slotStep
	next   func(situation) task

	keepIdentity bool // an emptied slot starts again under its old identity
	openFirst    bool // an ensemble opens without asking for confirmations
	changeEarly  bool // the operator changes the wanted slots before the opening
	recoverEarly bool // the operator recovers an ensemble whose majority is only down
}

var rightRules = rules{decide: decideStep, next: nextTask}

// TestSimulationFindsMistakes simulates rules that look sufficient and are not.
func TestSimulationFindsMistakes(t *testing.T) {
	for name, mistake := range map[string]struct {
		rare   bool // takes thousands of schedules
		change func(*rules)
	}{
		"an emptied slot starts again under its old identity": {true, func(r *rules) { r.keepIdentity = true }},
		"an ensemble opens once a majority votes": {true, func(r *rules) {
			r.next = func(s situation) task {
				own := *s.answers[s.self]
				m := *own.Member
				e := &m.Ensemble
				voting := slices.DeleteFunc(slices.Clone(e.Wanted), func(w string) bool {
					return !slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return !m.Learner && (!s.record.Permanent || e.Confirmed[m.ID] == w) })
				})
				if !e.Open && 2*len(voting) > len(e.Wanted) {
					e.Wanted = voting
				}
				return nextTask(s.with(s.self, &own, &m))
			}
		}},
		"records become permanent after the opening": {false, func(r *rules) {
			r.openFirst = true
			r.next = func(s situation) task {
				t := nextTask(s)
				if m := s.answers[s.self].Member; t.duty == dutyMakePermanent && !m.Ensemble.Open {
					return task{duty: dutyOpenForWrites, member: m.ID}
				}
				return t
			}
		}},
		"a learner counts as one that never joined": {true, func(r *rules) {
			r.decide = func(s situation) slotStep {
				for address, a := range s.answers {
					if address != s.self && a.Record != nil && slices.ContainsFunc(a.members(), func(m Member) bool { return m.ID == a.Record.Member && m.Learner }) {
						s = s.with(address, &Answer{Address: a.Address, List: a.List}, nil)
					}
				}
				return decideStep(s)
			}
		}},
		"an ensemble that is forming is never forgotten": {false, func(r *rules) {
			r.decide = func(s situation) slotStep {
				if t := decideStep(s); t.action != actionForget || !s.hasData {
					return t
				}
				return slotStep{action: actionRun}
			}
		}},
		"an ensemble is only forgotten if its founder is empty": {false, func(r *rules) {
			r.decide = func(s situation) slotStep {
				t := decideStep(s)
				if t.action != actionForget || !s.hasData || t.onlyIfSoleVoter {
					return t
				}
				if a := s.answers[s.record.Founder]; a != nil && a.neverJoined() {
					return t
				}
				return slotStep{action: actionRun}
			}
		}},
		"a removed slot deletes its record": {true, func(r *rules) {
			r.decide = func(s situation) slotStep {
				t := decideStep(s)
				if t.action == actionSetAside && s.damageReason == "" {
					t.action = actionForget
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
func (s situation) with(address string, a *Answer, m *Status) situation {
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
