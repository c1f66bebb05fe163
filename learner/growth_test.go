package learner

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// The model is too large only if a garbage collection does not help.
func TestGrowth(t *testing.T) {
	for _, test := range []struct {
		name          string
		before, after heapMeasurement
		collections   int
		full          bool
	}{
		{"small", heapMeasurement{live: 10, withGarbage: 90}, heapMeasurement{}, 0, false},
		{"garbage", heapMeasurement{live: 10, withGarbage: 100}, heapMeasurement{live: 60, withGarbage: 61}, 1, false},
		{"large", heapMeasurement{live: 10, withGarbage: 100}, heapMeasurement{live: 100, withGarbage: 101}, 1, true},
		{"smaller again", heapMeasurement{live: 120, withGarbage: 120}, heapMeasurement{live: 10, withGarbage: 10}, 1, false},
	} {
		g := sizeLimiter{max: 100}
		now, collections := test.before, 0
		g.updateModelFullState(func() heapMeasurement { return now }, func() { now = test.after; collections++ }, mixSummary{})
		if collections != test.collections || (g.checkMayGrow() != nil) != test.full {
			t.Errorf("%s: %d collections, %v", test.name, collections, g.checkMayGrow())
		}
	}
}

// One engine can have models that bound themselves, and others that do not.
func TestGrowthOfBoundedEngines(t *testing.T) {
	var overflow error
	g := sizeLimiter{max: 100}
	g.engineLimitCheck.Store(new(func() error { return overflow }))

	for _, overflow = range []error{nil, engine.ErrUnbounded, nil} {
		g.updateModelFullState(func() heapMeasurement { return heapMeasurement{live: 120, withGarbage: 120} }, func() {}, mixSummary{})
		if err := g.checkMayGrow(); (err == nil) != (overflow == nil) {
			t.Errorf("with the overflow %v, an update gets %v", overflow, err)
		}
	}
}

// Garbage collections take only a small part of the time.
func TestGrowthCollections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := sizeLimiter{max: 100}
		collections := 0
		for range 1000 {
			g.updateModelFullState(func() heapMeasurement { return heapMeasurement{live: 100, withGarbage: 100} }, func() {
				collections++
				time.Sleep(10 * time.Millisecond)
			}, mixSummary{})
		}
		if collections > 2 {
			t.Errorf("%d collections", collections)
		}
		// When nothing has changed, there are none at all.
		time.Sleep(gcTimeDivisor * g.lastCollection.took)
		read := func() heapMeasurement { return heapMeasurement{live: 100, withGarbage: 100} }
		collections = 0
		g.updateModelFullState(read, func() { collections++ }, mixSummary{})
		if collections != 0 {
			t.Error("a collection although nothing has changed")
		}
		g.mayHaveShrunk.Store(true)
		g.updateModelFullState(read, func() { collections++ }, mixSummary{})
		if collections != 1 {
			t.Error("no collection after data were deleted")
		}
		if err := g.checkMayGrow(); err == nil || !strings.Contains(err.Error(), "--max_model") {
			t.Error(err)
		}
	})
}

// Servers that learn different data between two MIXes stay within the limit together.
func TestGrowthInCluster(t *testing.T) {
	g := sizeLimiter{max: 100}
	for i, step := range []struct {
		size int64
		mixSummary
		want string // in the error
	}{
		{10, mixSummary{peers: 2}, ""},
		{39, mixSummary{peers: 2, hasUnsharedUpdates: true}, ""},
		{40, mixSummary{peers: 2, hasUnsharedUpdates: true}, "after the next MIX"},
		{40, mixSummary{peers: 1, hasUnsharedUpdates: true}, ""},
		{70, mixSummary{peers: 2, rounds: 1, hasUnsharedUpdates: true}, ""},
		{80, mixSummary{peers: 2, rounds: 1, hasUnsharedUpdates: true}, "after the next MIX"},
		{90, mixSummary{peers: 2, rounds: 1}, ""}, // rows were handed over, and no MIX is due
		{100, mixSummary{peers: 2, rounds: 2}, "must be deleted"},
	} {
		g.updateModelFullState(func() heapMeasurement { return heapMeasurement{live: step.size, withGarbage: step.size} }, func() {}, step.mixSummary)
		if err := g.checkMayGrow(); (err == nil) != (step.want == "") || err != nil && !strings.Contains(err.Error(), step.want) {
			t.Errorf("step %d: %v, want %q", i, err, step.want)
		}
	}
}

// An unused model is rarely measured, but at once when a call may change it.
func TestGrowthRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks atomic.Int32
		g := sizeLimiter{max: 1 << 50, updateSignal: make(chan struct{}, 1), temporaryBytes: func() int64 { return 0 }, isLoading: func() bool { return false }}
		g.mixState = func() mixSummary {
			checks.Add(1)
			return mixSummary{}
		}
		defer g.start()()

		time.Sleep(time.Minute)
		synctest.Wait()
		if n := checks.Swap(0); n > quietChecksUntilIdle+6 {
			t.Errorf("%d checks in a minute without calls", n)
		}

		if err := g.checkMayGrow(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if n := checks.Load(); n < 4 {
			t.Errorf("%d checks in the second after an update", n)
		}
	})
}
