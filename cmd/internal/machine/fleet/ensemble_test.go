package fleet

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord/member"
)

// A member has moved when its successor votes. Until then, the loss of any other one stops the ensemble.
func TestMoving(t *testing.T) {
	for _, tt := range []struct {
		name            string
		members         []member.Member // besides the voters a and b
		answers, moving bool
	}{
		{"the old member is left", []member.Member{{Address: "old"}, {Address: "new"}}, true, true},
		{"the successor has not joined", nil, true, true},
		{"it is catching up", []member.Member{{Address: "new", Learner: true}}, true, true},
		{"it votes", []member.Member{{Address: "new"}}, true, false},
		{"it is down", nil, false, false},
	} {
		s := &member.Survey{
			Ensemble: &member.Ensemble{Wanted: []string{"a", "b", "new"}, Members: append(tt.members, member.Member{Address: "a"}, member.Member{Address: "b"})},
			Answers:  map[string]*member.Answer{"a": {}, "b": {}},
		}
		if tt.answers {
			s.Answers["new"] = &member.Answer{}
		}
		if got := moving(s, "old"); got != tt.moving {
			t.Errorf("%s: %t", tt.name, got)
		}
	}
}
