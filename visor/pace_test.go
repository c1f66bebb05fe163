package visor

import (
	"testing"
	"time"
)

// resumeMany returns a plan that has resumed n children at noon.
func resumeMany(n, processors int) *testPlan {
	p := newTestPlan()
	p.ports = newPortPool(9198, n)
	p.pace = newRestartPacer(processors)
	for i := range n {
		p.resumeChild(&child{serverSpec: serverSpec{Program: "jubastat", Port: 9199 + i}}, noon)
	}
	return p
}

// restartAll calls tick whenever the plan asks for it. It returns the size of the first group of restarts, the number
// of all restarts, and the time until the last one.
func (p *testPlan) restartAll(t *testing.T, began time.Time) (burst, all int, took time.Duration) {
	t.Helper()
	for now := began; !now.IsZero(); now = p.nextDueTime() {
		actions := p.popDueActions(now)
		if len(actions) == 0 {
			t.Fatalf("the plan has asked for a tick after %v, but does nothing", now.Sub(began))
		}
		p.spawnAll(actions, now)

		if all == 0 {
			burst = len(actions)
		}
		all += len(actions)
		took = now.Sub(began)
	}
	return burst, all, took
}

// A machine with the default number of servers starts them at once. Further ones follow as its processors allow.
func TestResumedChildrenArePaced(t *testing.T) {
	for _, test := range []struct {
		children, processors, burst int
		took                        time.Duration
	}{
		{children: 1, processors: 1, burst: 1},
		{children: 16, processors: 1, burst: 16},
		{children: 17, processors: 1, burst: 16, took: 500 * time.Millisecond},
		{children: 100, processors: 2, burst: 16, took: 21 * time.Second},
		{children: 100, processors: 20, burst: 16, took: 2100 * time.Millisecond},
	} {
		burst, all, took := resumeMany(test.children, test.processors).restartAll(t, noon)
		if burst != test.burst || all != test.children || took != test.took {
			t.Errorf("%+v: %d of %d start at once, and the last one after %v", test, burst, all, took)
		}
	}
}

// Children that have been overdue for long, or crash together after a quiet time, do not start in a larger group.
func TestWaitingSavesNoRestarts(t *testing.T) {
	p := resumeMany(40, 2)
	if burst, _, _ := p.restartAll(t, after(time.Hour)); burst != restartBurst {
		t.Errorf("%d overdue children start at once", burst)
	}

	for _, c := range p.children {
		p.fall(c, crash, after(2*time.Hour))
	}
	if burst, all, _ := p.restartAll(t, p.nextDueTime()); burst != restartBurst || all != 40 {
		t.Errorf("%d of %d crashed children start at once", burst, all)
	}
}

// The default number of servers stop at once. Further ones follow, and each has its whole grace.
func TestStopsArePaced(t *testing.T) {
	for _, test := range []struct {
		children, processors int
		took                 time.Duration
	}{
		{children: 1, processors: 1},
		{children: 16, processors: 1},
		{children: 17, processors: 1, took: 250 * time.Millisecond},
		{children: 100, processors: 2, took: 10500 * time.Millisecond},
		{children: 1000, processors: 1, took: 14760 * time.Millisecond},
	} {
		p := resumeMany(test.children, test.processors)
		p.restartAll(t, noon)

		began := after(time.Hour)
		signaled := map[*child]time.Time{}
		var took time.Duration
		record := func(actions []childAction, now time.Time) {
			for _, a := range actions {
				at, wasSignaled := signaled[a.child]
				switch {
				case a.kind == terminate && !wasSignaled:
					signaled[a.child] = now
					took = now.Sub(began)
				case a.kind == kill && now.Sub(at) == p.stopGrace:
					p.fall(a.child, crash, now)
				default:
					t.Fatalf("%+v: verb %d after %v, and %v after the signal", test, a.kind, now.Sub(began), now.Sub(at))
				}
			}
		}

		record(p.stop(everything, began), began)
		record(p.stop(everything, began), began) // which changes nothing
		burst := len(signaled)
		for now := p.nextDueTime(); !now.IsZero(); now = p.nextDueTime() {
			record(p.popDueActions(now), now)
		}

		if burst != min(test.children, restartBurst) || took != test.took || len(p.children) > 0 {
			t.Errorf("%+v: %d stop at once, the last one after %v, and %d never", test, burst, took, len(p.children))
		}
	}
}
