package model

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/race"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	"github.com/jubatus/jubatus-go/internal/testkit/ledgertest"
)

// challenge starts a challenger with the present model of main.
func (s *schedule) challenge() {
	file := filepath.Join(s.root, "challenger.jubatus")
	s.says("saved", "export", "main", file)
	s.says("learns from its updates", "try", "main", "--from", file)
}

// Both models get every update, through promotions under load. Engines that cannot have a challenger say why.
func TestPromotion(t *testing.T) {
	refused := map[string]string{"bandit": "rewards are only known", "graph": "number its data differently", "anomaly": "number its data differently"}
	for i, e := range ledgertest.Engines {
		if (testing.Short() || race.Enabled) && i%5 != 0 {
			continue
		}
		t.Run(e.Type, func(t *testing.T) {
			withModel(t, e.Type, nil, func(s *schedule, l *ledgertest.Ledger) {
				if reason := refused[e.Type]; reason != "" && !strings.Contains(e.Config, "tails") {
					s.refuses(reason, "try", "main", "--config", s.file(e.Config))
					return
				}
				s.refuses("has no challenger", "promote", "main", "--yes")
				s.update(l, saved)
				s.challenge()
				s.refuses("has a challenger already", "try", "main", "--config", s.file(e.Config))
				for _, current := range []string{"main@2", "main", "main@2"} {
					s.during(l, saved, func() { s.says("answers for main now", "promote", "main", "--yes") })
					if _, pair := s.pair(); pair.Current != current {
						s.t.Fatalf("%s answers, not %s", pair.Current, current)
					}
					time.Sleep(time.Second)
					s.has(l, l.Len())
				}
				s.during(l, saved, func() { s.says("deleted", "try", "main", "--stop") })
				s.has(l, l.Len())
				s.challenge() // in the cluster that had the name
				s.update(l, 2)
				s.says("answers for main now", "promote", "main", "--yes")
				s.has(l, l.Len())
			})
		})
	}
}

func (s *schedule) compared() (c comparison) {
	s.t.Helper()
	s.check(json.Unmarshal([]byte(s.says("better", "compare", "main", "--format", "json")), &c))
	return c
}

// The name stands for the current model in all commands, and no client reaches the challenger.
func TestChallengerAndOtherCommands(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		call := s.call("main")
		predict := func() string {
			result, err := call("predict", []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}})
			s.check(err)
			return fmt.Sprint(result.(goldentest.List)[0])
		}
		labeled := func(want int) {
			s.t.Helper()
			time.Sleep(3 * time.Second)
			labels, err := call("get_labels")
			if s.check(err); want > 0 != (labels.(goldentest.Map).Get("late") != nil) || want > 0 && fmt.Sprint(labels.(goldentest.Map).Get("late")) != fmt.Sprint(want) {
				s.t.Fatalf("the labels are %v, want late %d times", labels, want)
			}
		}
		label := func(id string) {
			s.t.Helper()
			result, err := call("label", id, "late")
			if _, isBool := result.(bool); err != nil || !isBool {
				s.t.Fatalf("label returns %v, %v", result, err)
			}
		}
		s.update(l, saved)
		early := predict()
		s.says("learns from", "try", "main", "--config", s.file(s.engine.Config))
		for _, name := range []string{"main@2", "main@challenger", "classifier/main@2"} {
			if _, err := s.call(name)("get_labels"); err == nil || !strings.Contains(err.Error(), "there is no model") {
				s.t.Errorf("a call for %s returns %v", name, err)
			}
		}
		label(early)
		if _, err := call("label", early, "late"); err == nil {
			s.t.Error("an id is valid twice")
		}
		before := predict()
		s.says("main@challenger", "list")
		if c := s.compared(); c.Better != undecided || c.Copied != 1 || c.Missed != 0 {
			s.t.Errorf("the comparison is %+v", c)
		}
		s.says("is version 1", "promote", "main", "--yes")
		label(before)
		label(predict())
		labeled(3)
		if len(s.lacks(l)) != saved {
			s.t.Error("the challenger has updates from before it")
		}

		s.archive = filepath.Join(s.root, "backup")
		s.check(s.save(s.ctx, "main", s.archive))
		a, err := backup.Open(s.archive)
		if s.check(err); !slices.Equal(a.Clusters(), []backup.Cluster{{Type: "classifier", Name: "main"}}) {
			s.t.Errorf("the backup has %v", a.Clusters())
		}
		a.Close()
		_, err = call("clear")
		s.check(err)
		s.says("answers for main now", "promote", "main", "--yes")
		labeled(0) // nothing cleared returns
		s.check(s.load(s.ctx))
		labeled(3)
		s.says("is back", "rollback", "main", "--to", "1", "--yes")
		s.has(l, saved)

		s.refuses("already", "create", "main", "--type", "stat")
		s.refuses("does not apply to a challenger", "history", "main@challenger")
		s.says("1 server", "scale", "main", "1")
		s.says("deleted", "delete", "main", "--yes")
		if r, _ := s.pair(); len(r.Models) > 0 {
			s.t.Errorf("the record still has %v", r.Models)
		}
	})
}

func TestDeadChallenger(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("1 server", "scale", "main", "1")
		s.challenge()
		r, pair := s.pair()
		for _, h := range s.hosts {
			if r.Models[pair.Challenger].Machines[h.name] > 0 {
				h.stop()
			}
		}
		time.Sleep(5 * time.Second)
		began := time.Now()
		if s.update(l, 20); time.Since(began) > 20*10*time.Millisecond { // a connection takes up to 3 ms
			s.t.Errorf("the updates have taken %v", time.Since(began))
		}
		time.Sleep(11 * time.Second)
		if c := s.compared(); c.Better != undecided || c.Missed != 20 || !strings.Contains(c.Reason, "no answer from the challenger") {
			s.t.Errorf("the comparison is %+v", c)
		}
		s.refuses("is not ready", "promote", "main", "--yes")
		s.has(l, 20)
	})
}

func TestDecide(t *testing.T) {
	right := func(few, many uint64, recent, all float64) windows {
		return windows{window{Examples: few, Accuracy: &recent}, window{Examples: many, Accuracy: &all}}
	}
	long := func(w windows, key string, value float64) windows {
		w.Many.Baselines = map[string]float64{key: value}
		return w
	}
	off := func(mae, rmse float64) windows {
		return windows{window{Examples: 500, MAE: &mae, RMSE: &rmse}, window{Examples: 5000, MAE: &mae, RMSE: &rmse}}
	}
	for _, c := range []struct {
		name                string
		current, challenger windows
		want                string
		examples            uint64
	}{
		{"no answers", windows{}, windows{}, undecided, 0},
		{"too few", right(100, 100, 0.5, 0.5), right(100, 100, 1, 1), undecided, 100},
		{"other examples", right(500, 5000, 0.5, 0.5), right(300, 300, 1, 1), undecided, 500},
		{"only the short window is shared", right(500, 5000, 0.7, 0.99), right(500, 900, 0.9, 0.8), "challenger", 500},
		{"the long window decides", right(500, 5000, 0.9, 0.9), right(500, 5000, 0.9, 0.87), "current", 5000},
		{"updates on their way", right(500, 4000, 0.8, 0.8), right(500, 3990, 0.9, 0.9), "challenger", 4000},
		{"chance", right(500, 5000, 0.9, 0.9), right(500, 5000, 0.9, 0.905), undecided, 5000},
		{"chance in a sample", right(500, 5000, 0.9, 0.9), long(right(500, 5000, 0.9, 0.87), "sample_size", 156), undecided, 5000},
		{"a large first call", right(500, 5000, 0.8, 0.8), long(right(500, 5000, 0.9, 0.72), "unanswered", 1000), "challenger", 500},
		{"no estimates", off(10, 14), long(off(90, 99), "sample_size", 0), undecided, 5000},
		{"both perfect", right(500, 5000, 1, 1), right(500, 5000, 1, 1), undecided, 5000},
		{"smaller errors", off(10, 14), off(9, 13), "challenger", 5000},
		{"a few huge errors", off(10, 200), off(9, 200), undecided, 5000},
	} {
		if got := decide(c.current, c.challenger); got.Better != c.want || got.Current.Examples != c.examples {
			t.Errorf("%s: %s on %d examples, want %s on %d", c.name, got.Better, got.Current.Examples, c.want, c.examples)
		}
	}
}
