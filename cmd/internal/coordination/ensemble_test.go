package coordination

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func TestEnsemble(t *testing.T) {
	leader := &member.Answer{Member: &member.Status{Leader: true}}
	follower := &member.Answer{Member: &member.Status{}}
	learner := &member.Answer{Member: &member.Status{Learner: true}}
	wants := func(addresses ...string) *member.Ensemble { return &member.Ensemble{Wanted: addresses} }
	for name, test := range map[string]struct {
		survey member.Survey
		needed int
		states map[string]string
	}{
		"alone": {
			member.Survey{Asked: []string{"a"}, Answers: map[string]*member.Answer{"a": leader}, Ensemble: wants("a")},
			1, map[string]string{"a": "leads"},
		},
		"one away, one joins": {
			member.Survey{
				Asked: []string{"a", "b", "c", "old"}, Ensemble: wants("c", "a", "b"),
				Answers: map[string]*member.Answer{"b": leader, "c": learner, "old": follower},
			},
			2, map[string]string{"a": "away", "b": "leads", "c": "joins"},
		},
		"no majority": {
			member.Survey{Asked: []string{"a", "b", "c"}, Answers: map[string]*member.Answer{"a": follower, "b": {Waits: "for c"}}},
			2, map[string]string{"a": "follows", "b": "joins", "c": "away"},
		},
	} {
		got := ensemble(&test.survey)
		states := make(map[string]string)
		for _, m := range got.Members {
			states[m.Addr] = m.State
		}
		if diff := cmp.Diff(test.states, states); diff != "" || got.Needed != test.needed || got.Kind != "etcd" {
			t.Errorf("%s: needed %d, want %d\n%s", name, got.Needed, test.needed, diff)
		}
	}
}

func TestZooKeeperEnsemble(t *testing.T) {
	want := &activity.Ensemble{Kind: "zookeeper", Members: []activity.EnsembleMember{{Addr: "a:2181"}, {Addr: "b:2181"}}}
	if diff := cmp.Diff(want, Location{ZooKeeper: "a:2181,b:2181"}.Ensemble(t.Context())); diff != "" {
		t.Error(diff)
	}
	if e := (Location{}).Ensemble(t.Context()); e != nil {
		t.Errorf("%+v without a service", e)
	}
}

// A machine that cannot join is not among the wanted voters yet, but is a problem.
func TestEnsembleWithStuckLearner(t *testing.T) {
	survey := &member.Survey{
		Asked:    []string{"a", "b"},
		Ensemble: &member.Ensemble{Open: true, Wanted: []string{"a"}, Members: []member.Member{{Address: "a"}}, Learner: "b"},
		Answers:  map[string]*member.Answer{"a": {Member: &member.Status{Leader: true}}, "b": {}},
	}
	if got, want := ensemble(survey).Problem, "b has no member: it is starting"; got != want {
		t.Errorf("problem %q, want %q", got, want)
	}
	survey.Answers["b"].Member = &member.Status{Learner: true}
	if got := ensemble(survey).Problem; got != "" {
		t.Errorf("after it has joined: %q", got)
	}
}
