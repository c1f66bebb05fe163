package proxy

import (
	"math/rand/v2"
	"testing"
	"time"
)

const ms = time.Millisecond

func TestHedges(t *testing.T) {
	tests := []struct {
		what          string
		waited, usual time.Duration
		c             serverCondition
		want          bool
	}{
		{"a fast server, not yet late", 19 * ms, 0, healthy, false},
		{"a fast server", 20 * ms, 0, healthy, true},
		{"a slow server, not yet late", 99 * ms, 50 * ms, healthy, false},
		{"a slow server", 100 * ms, 50 * ms, healthy, true},
		{"a slow server that has stopped answering", 20 * ms, time.Second, suspect, true},
		{"a server that has stopped answering, at once", 0, 0, unreachable, false},
	}
	for _, tt := range tests {
		if got := shouldHedge(tt.waited, tt.usual, tt.c); got != tt.want {
			t.Errorf("%s: %v", tt.what, got)
		}
	}
}

func TestAfterSilence(t *testing.T) {
	tests := []struct {
		usual  time.Duration
		c      serverCondition
		silent time.Duration
		want   serverCondition
	}{
		{0, healthy, 0, healthy},
		{0, healthy, 99 * ms, healthy},
		{0, healthy, 100 * ms, suspect},
		{0, suspect, 0, suspect},
		{0, unreachable, 100 * ms, unreachable},
		{0, suspect, 500 * ms, unreachable},
		{100 * ms, healthy, 399 * ms, healthy},
		{100 * ms, healthy, 400 * ms, suspect},
		{100 * ms, suspect, 2000 * ms, unreachable},
		{time.Hour, healthy, 1000 * ms, suspect},
	}
	for _, tt := range tests {
		if got := conditionAfterSilence(tt.c, tt.silent, silenceBeforeProbe(tt.usual)); got != tt.want {
			t.Errorf("%v after %v, usually %v: %v, want %v", tt.c, tt.silent, tt.usual, got, tt.want)
		}
	}
}

// TestBudget checks that at most one in twenty calls is hedged, however many are late.
func TestBudget(t *testing.T) {
	budget, hedged, calls := 0.0, 0, 0
	for range 1000 {
		n := rand.IntN(50)
		calls += n
		for budget = refillHedgeBudget(budget, uint64(n)); budget >= 1; budget-- {
			hedged++
		}
	}
	if hedged > calls/20 || hedged < calls/20-1 {
		t.Errorf("%d of %d calls are hedged", hedged, calls)
	}
	if got := refillHedgeBudget(budget, 1e9); got != hedgeBurst {
		t.Errorf("after many calls, %v can be hedged at once", got)
	}
}

// TestUsualTime checks that the estimate approaches the time that 1 % of calls exceed, also
// after it has changed.
func TestUsualTime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var u latencyEstimate
	for _, mean := range []time.Duration{10 * ms, 100 * ms, 5 * ms} {
		want := time.Duration(4.6 * float64(mean)) // of an exponential distribution
		sum := time.Duration(0)
		for i := range 20000 {
			u = u.withSample(time.Duration(random.ExpFloat64() * float64(mean)))
			if i >= 10000 {
				sum += time.Duration(u)
			}
		}
		if got := sum / 10000; got < want*3/4 || got > want*5/4 {
			t.Errorf("estimate %v, want %v", got, want)
		}
	}
}

func TestPreferSecond(t *testing.T) {
	tests := []struct {
		c1, c2       serverCondition
		load1, load2 int32
		want         bool
	}{
		{healthy, healthy, 1, 1, false},
		{healthy, healthy, 1, 2, false},
		{healthy, healthy, 2, 1, true},
		{healthy, suspect, 2, 1, false},
		{unreachable, healthy, 1, 2, true},
		{unreachable, suspect, 2, 1, true},
	}
	for _, tt := range tests {
		if got := isSecondServerBetter(tt.c1, tt.c2, tt.load1, tt.load2); got != tt.want {
			t.Errorf("%v with %d calls or %v with %d: %v", tt.c1, tt.load1, tt.c2, tt.load2, got)
		}
	}
}

// TestTwoOf checks that all pairs are equally likely.
func TestTwoOf(t *testing.T) {
	if i, j := pickTwoIndexes(1, 1<<63); i != 0 || j != 0 {
		t.Errorf("of one: %d and %d", i, j)
	}
	random := rand.New(rand.NewPCG(1, 2))
	const n, each = 4, 10000
	var counts [n * n]int
	for range n * (n - 1) * each {
		i, j := pickTwoIndexes(n, random.Uint64())
		counts[i*n+j]++
	}
	for k, got := range counts {
		if want := each; k%(n+1) == 0 && got != 0 || k%(n+1) != 0 && (got < want*9/10 || got > want*11/10) {
			t.Errorf("%d and %d: %d times", k/n, k%n, got)
		}
	}
}
