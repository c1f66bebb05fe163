package model

import (
	"encoding/json"
	"fmt"
	"math"
	seeded "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/coord/records/paired"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/outcome"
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
		if sampled() && i%5 != 0 {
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
			s.check(err)
			if want > 0 != (labels.(goldentest.Map).Get("late") != nil) || want > 0 && fmt.Sprint(labels.(goldentest.Map).Get("late")) != fmt.Sprint(want) {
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
		if c := s.compared(); c.Better != paired.Undecided || c.Copied != 1 || c.Missed != 0 {
			s.t.Errorf("the comparison is %s", display.JSON(c))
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
		s.check(err)
		if !slices.Equal(a.Clusters(), []backup.Cluster{{Type: "classifier", Name: "main"}}) {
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
		s.update(l, 20)
		if time.Since(began) > 20*10*time.Millisecond { // a connection takes up to 3 ms
			s.t.Errorf("the updates have taken %v", time.Since(began))
		}
		time.Sleep(11 * time.Second)
		if c := s.compared(); c.Better != paired.Undecided || c.Missed != 20 || !strings.Contains(c.Reason, "no answer from the challenger") {
			s.t.Errorf("the comparison is %s", display.JSON(c))
		}
		s.refuses("is not ready", "promote", "main", "--yes")
		s.has(l, 20)

		var report strings.Builder
		servers := s.network.Servers(s.admin)
		defer servers.Close()
		err := backup.Save(filepath.Join(s.root, "all"), func(path string) error { return os.WriteFile(path, nil, 0o600) },
			func(to *backup.Writer) error { return servers.Save(s.ctx, to, nil, &report) })
		if err != nil || !strings.Contains(report.String(), "main: configuration and model") || !strings.Contains(report.String(), "challenger: warning") {
			s.t.Errorf("the backup reports %q, %v", report.String(), err)
		}
	})
}

// With late labels, an exact copy of a model has its losses, except that MIX rounds. The tally outlasts promotions, and is recorded.
func TestCopyIsEquivalent(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, _ *ledgertest.Ledger) {
		call, random := s.call("main"), seeded.New(seeded.NewPCG(1, 2))
		day := func() {
			var ids, labels []string
			for range 150 {
				label := fmt.Sprint(random.IntN(2))
				result, err := call("predict", []any{[]any{}, []any{[]any{"x" + label, random.Float64()}, []any{fmt.Sprint(random.IntN(9)), 1.0}}, []any{}})
				s.check(err)
				ids, labels = append(ids, fmt.Sprint(result.(goldentest.List)[0])), append(labels, label)
			}
			for i, id := range ids {
				_, err := call("label", id, labels[i])
				s.check(err)
			}
			time.Sleep(6 * time.Second)
		}
		s.says("1 server", "scale", "main", "1")
		s.says("keeps what", "update", "main", "--config", s.file(strings.Replace(s.engine.Config, "1.0", "0.01", 1)))
		day()
		s.challenge()
		day()
		s.says("too early", "promote", "main", "--yes")
		day()
		c := s.compared()
		if !c.Equivalent || c.Better != paired.Undecided || c.Current.Examples != 300 || math.Abs(*c.Current.LogLoss-*c.Challenger.LogLoss) > 1e-12 {
			s.t.Errorf("the comparison is %s", display.JSON(c))
		}
		_, pair := s.pair()
		if stored, err := paired.Recorded(s.ctx, s.admin, pair); err != nil || len(stored) != 1 {
			s.t.Errorf("the recorded tallies are %+v, %v", stored, err)
		}
		s.says("deleted", "try", "main", "--stop")
		if stored, _ := paired.Recorded(s.ctx, s.admin, pair); len(stored) > 0 {
			s.t.Errorf("the tallies %+v remain", stored)
		}
	})
}

// Without versions, the earlier model is the only copy of what has answered clients.
func TestStopKeepsTheOnlyCopy(t *testing.T) {
	withModel(t, "classifier", []string{"--keep_for", "0"}, func(s *schedule, l *ledgertest.Ledger) {
		s.update(l, saved)
		s.says("learns from", "try", "main", "--config", s.file(s.engine.Config))
		s.says("has learned from 0 examples", "promote", "main", "--yes")

		_, rest, _ := strings.Cut(s.says("deleted", "try", "main", "--stop"), " is kept in ")
		file, _, _ := strings.Cut(rest, "\n")
		s.says("is back", "rollback", "main", "--to", file, "--yes")
		s.has(l, saved)
	})
}

// The choices of a bandit take their rewards after a rollback, and while their servers leave.
func TestChoicesSurvive(t *testing.T) {
	withModel(t, "bandit", nil, func(s *schedule, _ *ledgertest.Ledger) {
		must := (&sequence{schedule: s}).must
		s.says("new configuration", "update", "main", "--yes", "--config", s.file(`{"edition": 2, "method": "adaptive"}`))
		must("register_arm", "a")
		file := filepath.Join(s.root, "arms.jubatus")
		s.says("saved", "export", "main", file)
		var ids []string
		for range 60 {
			ids = append(ids, fmt.Sprint(must("choose", someDatum).(goldentest.List)[0]))
		}
		s.says("is back", "rollback", "main", "--to", file, "--yes")
		var scaling sync.WaitGroup
		scaling.Go(func() { s.says("1 server", "scale", "main", "1") })
		for _, id := range ids[:40] {
			time.Sleep(50 * time.Millisecond)
			if _, err := s.call("main")("reward", id, 1.0); err != nil && !outcome.Has(err, outcome.NotReady) { // a server may end before it has left
				s.t.Errorf("a reward fails with %v", err)
			} else if err != nil {
				ids = append(ids, id)
			}
		}
		scaling.Wait()
		s.check(s.command(s.ctx, "machine", "remove", "--yes", s.holder().ip))
		for _, id := range ids[40:] {
			must("reward", id, 1.0)
		}
		if arms := fmt.Sprint(must("get_arms")); !strings.Contains(arms, "60 60") {
			s.t.Errorf("the arms are %s", arms)
		}
	})
}
