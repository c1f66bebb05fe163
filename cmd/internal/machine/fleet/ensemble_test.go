package fleet

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// A member has moved when its successor votes. Until then, the loss of any other one stops the ensemble.
func TestMoving(t *testing.T) {
	for _, tt := range []struct {
		name            string
		members         []ensemble.Member // besides the voters a and b
		answers, moving bool
	}{
		{"the old member is left", []ensemble.Member{{Address: "old"}, {Address: "new"}}, true, true},
		{"the successor has not joined", nil, true, true},
		{"it is catching up", []ensemble.Member{{Address: "new", Learner: true}}, true, true},
		{"it votes", []ensemble.Member{{Address: "new"}}, true, false},
		{"it is down", nil, false, false},
	} {
		s := &ensemble.Survey{
			Ensemble: &ensemble.Ensemble{Wanted: []string{"a", "b", "new"}, Members: append(tt.members, ensemble.Member{Address: "a"}, ensemble.Member{Address: "b"})},
			Answers:  map[string]*ensemble.Answer{"a": {}, "b": {}},
		}
		if tt.answers {
			s.Answers["new"] = &ensemble.Answer{}
		}
		if got := moving(s, "old"); got != tt.moving {
			t.Errorf("%s: %t", tt.name, got)
		}
	}
}

// A slot does not answer while its member starts. A removal waits for that, but not for a machine that is down.
func TestSilentSuccessor(t *testing.T) {
	connected := []wanted.Machine{{Slot: "a"}, {Slot: "new"}}
	for _, tt := range []struct {
		name    string
		staying []wanted.Machine
		silence time.Duration
		moved   bool
		waits   time.Duration // at most
	}{
		{"it starts at once", connected, time.Millisecond, false, time.Second},
		{"it starts slowly", connected, startLimit - time.Second, false, startLimit},
		{"its port is closed", connected, time.Hour, true, startLimit},
		{"its machine is down", connected[:1], time.Hour, true, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			look := func(context.Context, []wanted.Machine) *ensemble.Survey {
				s := &ensemble.Survey{
					Ensemble: &ensemble.Ensemble{Wanted: []string{"a", "new"}, Members: []ensemble.Member{{Address: "a"}, {Address: "new", Learner: true}}},
					Answers:  map[string]*ensemble.Answer{"a": {}},
				}
				if time.Since(began) >= tt.silence {
					s.Answers["new"] = &ensemble.Answer{}
				}
				return s
			}

			got := moved(t.Context(), look(t.Context(), nil), "old", tt.staying, look)
			if waited := time.Since(began); got != tt.moved || waited > tt.waits {
				t.Errorf("%s: %t after %v", tt.name, got, waited)
			}
		})
	}
}
