package machines

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// The servers of a half-broken machine withdraw, the others do all the work, and after the repair they return with
// all updates. Calls may fail until the withdrawal, but no acknowledged row is ever read wrong.
// CI breaks only a link, because TestCommandsDuringFaults has the other faults.
func TestDegradedMachines(t *testing.T) {
	need.System(t)
	onDegradable(t, func(d *degradable) {
		w := d.startWatchedLoad()
		defer w.stop()

		faults := d.degradations()
		if !need.Torturing() {
			faults = faults[:1]
		}
		for _, fault := range faults {
			t.Log(time.Now().Format(time.StampMilli), fault.name, "on", fault.victim.IP)
			repair := fault.begin()
			d.awaitWithdrawn(fault)

			w.awaitSuccesses()
			w.readAllRows()
			d.share(fault.victim, fault.name)
			d.awaitWithdrawn(fault) // they have not returned meanwhile

			t.Log(time.Now().Format(time.StampMilli), "repair")
			repair()
			d.awaitHealth()
			w.readAllRows()
			w.awaitLabels(fault.victim)
		}
	})
}

// With one degraded machine of three, no query fails. After ten seconds, no update fails, and MIX is prompt.
func BenchmarkGoalDegradedMachine(b *testing.B) {
	const settling, observed = 10 * time.Second, 20 * time.Second
	onDegradable(b, func(d *degradable) {
		w := d.startWatchedLoad()
		defer w.stop()

		for _, fault := range d.degradations() {
			began := time.Now()
			repair := fault.begin()
			settled := began.Add(settling)
			time.Sleep(time.Until(settled))

			var slowest time.Duration
			for n := 0; time.Since(settled) < observed; n++ {
				slowest = max(slowest, d.share(fault.victim, fmt.Sprint(fault.name, n)))
			}
			w.awaitSuccesses() // so that calls which hang are counted

			goal.AtMost(b, "failed queries with "+fault.name, w.failures("query", began), 0)
			goal.AtMost(b, "failed updates after 10 s with "+fault.name, w.failures("update", settled), 0)
			goal.Time(b, "an update reaches the other healthy server with "+fault.name, slowest, 3*time.Second)

			repair()
			d.awaitHealth()
		}
	})
}

// watchedLoad updates and queries both models through all gateways. Each update has a new row or label.
type watchedLoad struct {
	*degradable
	callers map[callStream]keyedCall
	stop    func()

	mu      sync.Mutex
	history map[callStream][]endedCall
}

// callStream is a sequence of calls with a client of its own, so that a hanging update delays no query.
type callStream struct{ verb, model string }

type endedCall struct {
	key   string
	began time.Time
	err   error
}

func (d *degradable) startWatchedLoad() *watchedLoad {
	ctx, cancel := context.WithCancel(d.Context())
	var running sync.WaitGroup
	w := &watchedLoad{degradable: d, callers: map[callStream]keyedCall{}, history: map[callStream][]endedCall{}}
	w.stop = func() {
		cancel()
		running.Wait()
	}
	d.Cleanup(w.stop)

	for _, model := range degradableModels {
		for _, verb := range []string{"update", "query"} {
			w.callers[callStream{verb, model}] = d.clients[model].inGo(d.TB)
		}
	}
	for s := range w.callers {
		running.Go(func() { w.run(ctx, s) })
	}
	w.awaitSuccesses()
	return w
}

// run makes calls until ctx ends. Queries ask for the latest key and a random one.
func (w *watchedLoad) run(ctx context.Context, s callStream) {
	random := rand.New(rand.NewPCG(1, 1))
	for n := 0; wait.Sleep(ctx, 100*time.Millisecond); n++ {
		if s.verb == "update" {
			w.record(s, fmt.Sprint("key", n))
		} else if keys := w.acknowledged(s.model); len(keys) > 0 {
			w.record(s, keys[len(keys)-1])
			w.record(s, keys[random.IntN(len(keys))])
		}
	}
}

// record makes a call, which may fail, but must not return a wrong result.
func (w *watchedLoad) record(s callStream, key string) {
	began := time.Now()
	n, err := w.callers[s](s.verb, key)
	what := fmt.Sprintf("%s: the %s's %s of %s", began.Format(time.StampMilli), s.model, s.verb, key)
	if err != nil {
		w.Logf("%s fails: %v", what, err)
	} else if n != 1 {
		w.Errorf("%s returns %d values, want 1", what, n)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.history[s] = append(w.history[s], endedCall{key, began, err})
}

// since returns the calls of a stream that have begun after some time, and have ended.
func (w *watchedLoad) since(s callStream, t time.Time) []endedCall {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.history[s]), func(c endedCall) bool { return c.began.Before(t) })
}

func (w *watchedLoad) acknowledged(model string) (keys []string) {
	for _, c := range w.since(callStream{"update", model}, time.Time{}) {
		if c.err == nil {
			keys = append(keys, c.key)
		}
	}
	return keys
}

func (w *watchedLoad) failures(verb string, since time.Time) (n float64) {
	for _, model := range degradableModels {
		for _, c := range w.since(callStream{verb, model}, since) {
			if c.err != nil {
				n++
			}
		}
	}
	return n
}

// awaitSuccesses waits for a series of successful calls in each stream. It is long enough to include every server
// with high probability.
func (w *watchedLoad) awaitSuccesses() {
	w.Helper()
	const inARow = 15
	began := time.Now()
	for s := range w.callers {
		poll.Until(w.TB, fmt.Sprintf("each %s of the %s succeeds", s.verb, s.model), func() bool {
			calls := w.since(s, began)
			latest := calls[max(len(calls)-inARow, 0):]
			return len(latest) == inARow && !slices.ContainsFunc(latest, func(c endedCall) bool { return c.err != nil })
		})
	}
}

func (w *watchedLoad) readAllRows() {
	w.Helper()
	read := w.callers[callStream{"query", "recommender"}]
	for _, key := range w.acknowledged("recommender") {
		if n, err := read("query", key); n != 1 || err != nil {
			w.Fatalf("the row %s has %d values, want 1: %v", key, n, err)
		}
	}
}

// awaitLabels waits until a machine's classifier counts each acknowledged example once.
func (w *watchedLoad) awaitLabels(m *harness.Machine) {
	w.Helper()
	want := w.acknowledged("classifier")
	harness.Until(w.TB, func() string {
		labels, err := w.labels(m)
		for _, label := range want {
			if labels[label] != 1 {
				return fmt.Sprintf("%s counts %s once; got %d, %v", m.IP, label, labels[label], err)
			}
		}
		return ""
	})
}
