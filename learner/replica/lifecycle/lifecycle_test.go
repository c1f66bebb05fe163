package lifecycle

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAdmits(t *testing.T) {
	// The calls are Status, Control, Query, Broadcast, Update and OwnedUpdate.
	for want, states := range map[string][]State{
		"------": {{Phase: Starting}},
		"x-----": {{Phase: Restoring}},
		"xx---x": {{Phase: Comparing}},
		"xx----": {{Phase: Joining}, {Phase: Stopping}},
		"xxxxxx": {{Phase: Serving}, {Phase: Serving, Cached: true}, {Phase: Draining}},
		"x-x---": {{Phase: Serving, Cached: true, ReadOnly: true}},
		"xxxx--": {{Phase: Leaving}},
	} {
		for _, s := range states {
			for c := range OwnedUpdate + 1 {
				if s.Admits(c) != (want[c] == 'x') {
					t.Errorf("%+v admits call %d: %t", s, c, s.Admits(c))
				}
			}
		}
	}
}

// A server without the cluster's model does not begin to answer because it is stopped.
func TestEnd(t *testing.T) {
	for from, want := range map[Phase]Phase{Starting: Starting, Comparing: Stopping, Joining: Stopping, Serving: Leaving} {
		l := New()
		l.Set(State{Phase: from})
		l.End(Draining)
		if from > Starting {
			l.Set(State{Phase: Serving})
		}
		l.End(Leaving)
		if l.State().Phase != want {
			t.Errorf("from %v: %v, want %v", from, l.State().Phase, want)
		}
	}
}

func TestModelIsLostWhileDraining(t *testing.T) {
	l := New()
	l.Set(State{Phase: Serving})
	l.End(Draining)
	l.Set(State{Phase: Joining})
	l.Set(State{Phase: Serving})
	if l.State().Admits(Query) {
		t.Errorf("%+v admits queries", l.State())
	}
}

func TestAwait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New()
		expect := func(what string, conn uint64, relayed bool, want time.Duration, admitted bool) {
			t.Helper()
			began := time.Now()
			if s := l.Await(t.Context(), Update, conn, relayed); time.Since(began) != want || s.Admits(Update) != admitted {
				t.Errorf("%s waits %v, want %v; state %+v", what, time.Since(began), want, s)
			}
		}
		expect("a proxy's call at the start", 1, true, 0, false)
		expect("a direct call", 2, false, Patience, false)
		expect("the next one of its connection", 2, false, 0, false)
		time.AfterFunc(time.Second, func() { l.Set(State{Phase: Serving}) })
		expect("one of another connection", 3, false, time.Second, true)
		l.Set(State{Phase: Joining})
		expect("a proxy's call later", 1, true, relayPatience, false)
		expect("the first connection again", 2, false, Patience, false)
		l.Hurry()
		expect("a call for an earlier process", 4, false, 0, false)
	})
}
