package coordination

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func TestEnsemble(t *testing.T) {
	leader := &ensemble.Answer{Member: &ensemble.Status{Leader: true}}
	follower := &ensemble.Answer{Member: &ensemble.Status{}}
	learner := &ensemble.Answer{Member: &ensemble.Status{Learner: true}}
	wants := func(addresses ...string) *ensemble.Ensemble { return &ensemble.Ensemble{Wanted: addresses} }
	for name, test := range map[string]struct {
		survey ensemble.Survey
		needed int
		states map[string]string
	}{
		"alone": {
			ensemble.Survey{Asked: []string{"a"}, Answers: map[string]*ensemble.Answer{"a": leader}, Ensemble: wants("a")},
			1, map[string]string{"a": "leads"},
		},
		"one away, one joins": {
			ensemble.Survey{
				Asked: []string{"a", "b", "c", "old"}, Ensemble: wants("c", "a", "b"),
				Answers: map[string]*ensemble.Answer{"b": leader, "c": learner, "old": follower},
			},
			2, map[string]string{"a": "away", "b": "leads", "c": "joins"},
		},
		"no majority": {
			ensemble.Survey{Asked: []string{"a", "b", "c"}, Answers: map[string]*ensemble.Answer{"a": follower, "b": {Waits: "for c"}}},
			2, map[string]string{"a": "follows", "b": "joins", "c": "away"},
		},
	} {
		got := ensembleOf(&test.survey)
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
	survey := &ensemble.Survey{
		Asked:    []string{"a", "b"},
		Ensemble: &ensemble.Ensemble{Open: true, Wanted: []string{"a"}, Members: []ensemble.Member{{Address: "a"}}, Learner: "b"},
		Answers:  map[string]*ensemble.Answer{"a": {Member: &ensemble.Status{Leader: true}}, "b": {}},
	}
	if got, want := ensembleOf(survey).Problem, "b has no member: it is starting"; got != want {
		t.Errorf("problem %q, want %q", got, want)
	}
	survey.Answers["b"].Member = &ensemble.Status{Learner: true}
	if got := ensembleOf(survey).Problem; got != "" {
		t.Errorf("after it has joined: %q", got)
	}
}
