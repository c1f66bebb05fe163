package burst

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// These are numbers of batches of a watcher, each of ten seconds.
const (
	today = 179_000_000
	year  = 365 * 24 * 360
)

// restarted returns a watcher with the saved model of w.
func (w watcher) restarted(t *testing.T) watcher {
	next := newWatcher(t)
	goldentest.Load(t, next, w.Pack(nil), engine.FromFile)
	return next
}

// sendNormal sends n batches without a burst from first on, and returns how many documents were not counted.
func (w watcher) sendNormal(first, n int) (lost int64) {
	for i := range n {
		lost += 50 - w.send(first+i, 50, 1).(int64)
	}
	return lost
}

func TestRightDocumentsCountAfterWrongPositions(t *testing.T) {
	milliseconds := func(i int) int { return 1000*today + 3*i }
	for name, c := range map[string]struct {
		before, wrong, documents int // the right batches, the wrong ones, and the documents in each of those
		index                    func(i int) int
		restart                  bool
	}{
		"a few milliseconds":      {30, 3, 1, milliseconds, true},
		"many milliseconds":       {30, 500, 1, milliseconds, true},
		"dense milliseconds":      {30, 100, 60, milliseconds, true},
		"milliseconds from start": {0, 100, 1, milliseconds, true},
		"scattered years":         {30, 100, 1, func(i int) int { return today + (1+i)*year }, true},
		"next year":               {30, 100, 50, func(i int) int { return today + year + i }, false},
		"many years":              {30, 100, 50, func(i int) int { return today + (1+i)*year }, false},
		"1970":                    {30, 100, 50, func(i int) int { return i }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatcher(t)
			w.sendNormal(today-c.before, c.before)
			for i := range c.wrong {
				w.send(c.index(i), c.documents, 0)
			}
			if c.restart {
				w = w.restarted(t)
			}

			same(t, "lost documents", w.sendNormal(today, 30), int64(0))
			same(t, "late documents", w.send(today+21, 1, 0), int64(1))
			w.send(today+30, 50, 20)
			same(t, "burst", w.bursting(), true)
		})
	}
}

func TestSenderOfMillisecondsDoesNotDisturbOthersInCluster(t *testing.T) {
	a, b, absent := newWatcher(t), newWatcher(t), newWatcher(t)
	for i := range 40 {
		for _, w := range []watcher{a, b} {
			for j := range 30 {
				w.send(1000*(today+i)+j, 1, 0)
			}
			same(t, "lost documents", w.sendNormal(today+i, 1), int64(0))
		}
		absent.sendNormal(today+i, 1)
		if _, err := goldentest.Mix(a, b, absent); err != nil {
			t.Fatal(err)
		}
		same(t, "the present after a MIX", absent.now, float64(today+i))
	}

	for _, w := range []watcher{a, b, absent} {
		w.answers(list{10.0 * (today + 34), list{batch(50, 1, 0), batch(50, 1, 0)}}, "get_result_at", "k", 10.0*(today+35))
		w.send(today+40, 50, 20)
		same(t, "burst", w.bursting(), true)
	}
}

func TestBackfillDisplacesNoPresentBatch(t *testing.T) {
	for _, present := range []int{15, 30} {
		for _, first := range []int{today - 500, today - year, 0} {
			w := newWatcher(t)
			w.sendNormal(today, present)
			w.sendNormal(first, 100)

			kept := min(present, w.options.stored)
			same(t, "the oldest present batch", w.series[0].batches[w.options.stored-kept].index, float64(today+present-kept))
		}
	}
}

func TestBackfillThatBeganFirstLeavesTheLatestBatches(t *testing.T) {
	w := newWatcher(t)
	w.sendNormal(today-year, 5)
	w.sendNormal(today, 30)
	w.sendNormal(today-year+5, 100)
	same(t, "the batch in the middle", w.series[0].batches[10].index, float64(today+20))
}

func TestHistoryMovesOnAfterLongPause(t *testing.T) {
	w := newWatcher(t)
	w.sendNormal(today-year, 30)
	w.sendNormal(today, 20)
	same(t, "the oldest batch", w.series[0].batches[0].index, float64(today))
}

func TestLossesAreLogged(t *testing.T) {
	var log bytes.Buffer
	now := time.Unix(1, 0)
	env := engine.Env{Log: slog.New(slog.NewTextHandler(&log, nil)), Now: func() time.Time { return now }}
	start := func(config string) watcher {
		w := watcher{client: &client{t, goldentest.InProcess(goldentest.Build(t, New, config, env))}}
		w.answers(true, "add_keyword", kw("k", 2, 1))
		w.sendNormal(today, 30)
		return w
	}
	expect := func(text string) {
		t.Helper()
		if got := log.String(); !strings.Contains(got, text) || strings.Count(got, "\n") != min(len(text), 1) {
			t.Errorf("the log has %q, want %q", got, text)
		}
		log.Reset()
	}

	w := start(`{"edition":2,"method":"baseline","parameter":{"batch_interval":10,"history_batch_size":20}}`)
	expect("")
	w.send(1000*today, 1, 0)
	w.send(today+30, 1, 0)
	expect("batches were discarded (1)")
	w.send(0, 3, 0)
	w.send(0, 4, 0)
	expect("documents were not counted (3)")
	now = now.Add(warningPause)
	w.send(0, 1, 0)
	expect("documents were not counted (5)")

	w = start(`{"method":"burst","parameter":{"batch_interval":10,"window_batch_size":5,
		"result_window_rotate_size":5,"max_reuse_batch_num":5,"costcut_threshold":-1}}`)
	w.send(1000*today, 1, 0)
	expect("")
	w.send(today+30, 2, 0)
	expect("documents were not counted (2)")
}
