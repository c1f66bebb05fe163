package skew_test

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/learner/features/skew"
)

// watched is a model with a running watcher.
type watched struct {
	*model
	watcher *skew.Watcher
	log     warningCounter
}

// warningCounter is a log that only counts its warnings.
type warningCounter struct{ atomic.Int64 }

func (c *warningCounter) Write(line []byte) (int, error) {
	c.Add(int64(strings.Count(string(line), "level=WARN")))
	return len(line), nil
}

func watch(t *testing.T, scenario func(*watched)) {
	synctest.Test(t, func(t *testing.T) {
		w := &watched{model: trained(t, "")}
		w.watcher = skew.NewWatcher(w.Model, slog.New(slog.NewTextHandler(&w.log, nil)))
		go w.watcher.Run(t.Context())
		scenario(w)
	})
}

// ask records some calls with a number of queries each.
func (w *watched) ask(calls, size int, c change) {
	for range calls {
		w.watcher.Record(w.rides(size, c), size)
		synctest.Wait()
	}
}

// expect checks the number of current findings, and that of warnings so far.
func (w *watched) expect(situation string, findings, warnings int) {
	w.t.Helper()
	synctest.Wait()
	if len(w.watcher.Findings()) != findings || int(w.log.Load()) != warnings {
		w.t.Errorf("%s: %v after %d warnings, want %d findings after %d", situation, w.watcher.Findings(), w.log.Load(), findings, warnings)
	}
}

func TestWarningBeginsAndEnds(t *testing.T) {
	for _, size := range []int{1, 20, 300} {
		watch(t, func(w *watched) {
			w.ask(300/size, size, unchanged)
			w.expect("correct queries", 0, 0)
			w.ask(300/size, size, set("hour", 0.0))
			w.expect("a default value", 1, 1)
			w.ask(300/size, size, unchanged)
			w.ask(300/size, size, drop("hour"))
			w.expect("another caller in between", 1, 1)
			w.ask(900/size, size, unchanged)
			w.expect("a corrected caller", 0, 1)
		})
	}
}

func TestWarningEndsWithoutQueries(t *testing.T) {
	watch(t, func(w *watched) {
		w.ask(1, 300, set("payment", "app"))
		w.expect("a new category", 1, 1)
		w.train(w.rides(1, set("payment", "app")))
		time.Sleep(time.Minute)
		w.expect("a learned category", 0, 1)

		w.ask(1, 300, drop("hour"))
		time.Sleep(59 * time.Minute)
		w.expect("a pause", 1, 2)
		time.Sleep(2 * time.Minute)
		w.expect("an hour without queries", 0, 2)
	})
}

func TestCurrentHourIsNoConstant(t *testing.T) {
	watch(t, func(w *watched) {
		w.ask(1, 100, set("hour", 22.0))
		for _, hour := range []float64{23, 0, 1} {
			w.ask(6, 100, set("hour", hour))
		}
		w.expect("around midnight", 0, 0)
	})
}

func TestLargeQueriesAreCompared(t *testing.T) {
	watch(t, func(w *watched) {
		w.ask(32, 1, set("seats", strings.Repeat("x", 70<<10)))
		w.expect("large texts", 1, 1)
	})
}
