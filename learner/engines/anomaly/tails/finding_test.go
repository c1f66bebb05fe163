package tails

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func TestReasons(t *testing.T) {
	const n = 1500
	m, r := third(t, "node"), seeded(1)
	m.alarmsIn(0, n, func(i int) *datum.Datum {
		d := motor(r, 0)
		d.AddString("at", stamp(i))
		d.AddString("state", "on")
		return d
	})
	reading := func(i int, state string, current, room float64) *datum.Datum {
		return of("at", stamp(i), "state", state, "load", 40, "current", current, "room", room)
	}

	for _, c := range []struct {
		d        *datum.Datum
		kind     kind
		expected float64
		sentence string
	}{
		{reading(n, "on", 10, 90), outlier, 20, "room is 90, far from its mean of "},
		{reading(n, "on", 90, 20), outlier, 10, "current is 90, far from its mean of "},
		{reading(n, "on", 12, 20), brokenRelation, 10, "current is 12, but the other numbers imply "},
		{reading(n+9, "on", 10, 20), longGap, 300, "at is 3000 seconds after the last point, instead of 300"},
		{reading(n, "\x1b", 10, 20), rareString, n, `state is "\x1b", which has occurred 0 times, against 1500 for an average value`},
		{of("other", 1), newKey, 0, "other is a new key, and the row has no known one"},
	} {
		reloaded := m.reloaded()
		if reloaded.alarmsIn(0, 1, func(int) *datum.Datum { return c.d }) != 1 {
			t.Fatalf("%s: no alarm", c.sentence)
		}
		got := reloaded.s.observation.reasons()[0]
		if got.kind != c.kind || math.Abs(got.expected-c.expected) > 0.2 || !strings.HasPrefix(got.sentence(), c.sentence) {
			t.Errorf("the reason is %q, want %q with %v", got.sentence(), c.sentence, c.expected)
		}
	}

	m.score(reading(n, "on", 10, 20))
	if got := m.s.observation.reasons(); len(got) > 0 {
		t.Errorf("a usual row has the reasons %v", got)
	}
}

func TestLinesAreComparedByTheirPatterns(t *testing.T) {
	need.Sequential(t)
	for name, more := range map[string]func(i int) []any{
		"alone":   func(int) []any { return nil },
		"records": func(i int) []any { return []any{"at", stamp(i), "level", "info", "ms", i * i % 17} },
	} {
		m, r := third(t, "node"), seeded(1)
		line := func(i int, format string) *datum.Datum {
			user := strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, fmt.Sprint(r.IntN(1e5)))
			text := strings.NewReplacer("N", fmt.Sprint(r.IntN(1e6)), "U", user).Replace(format)
			return of(append(more(i), "line", text)...)
		}
		usual := func(i int) *datum.Datum {
			formats := []string{"login of U from 10.0.0.N accepted", "read /home/U in N ms", "tick N", "cache is warm again", "op=put user=U size=N"}
			return line(i, formats[r.IntN(len(formats))])
		}

		m.alarmsIn(0, 500, usual)
		if wrong := m.alarmsIn(500, 2500, usual); wrong > 6 {
			t.Errorf("%s: %d false alarms in 2,000 lines", name, wrong)
		}
		m = m.reloaded()
		for _, format := range []string{"login of U from 10.0.0.N refused", "disk N has failed", "panic", "op=drop user=U size=N"} {
			if got := m.score(line(2500, format)); got < Alarm || m.s.observation.reasons()[0].kind != rarePattern {
				t.Errorf("%s: %q scores %.1f", name, format, got)
			}
		}
	}
}

// A few words do not make their position variable because several servers have found them.
func TestWordsCountOnceInMix(t *testing.T) {
	nodes := []*tested{third(t, "a"), third(t, "b"), third(t, "c")}
	states := []string{"queued", "started", "paused", "resumed", "done"}
	for round := range 2 {
		for k, m := range nodes {
			m.alarmsIn(0, 400, func(i int) *datum.Datum {
				return of("line", fmt.Sprintf("job %d-%d-%d is now %s", round, k, i, states[i%len(states)]))
			})
		}
		mix(t, nodes...)
	}

	if got := nodes[0].score(of("line", "job 7 is now corrupt")); got < Alarm {
		t.Errorf("a new state scores %.1f", got)
	}
}

// The lines of a log do not all become new at midnight.
func TestDatesAreNoPartOfPatterns(t *testing.T) {
	m := third(t, "node")
	m.alarmsIn(0, 1000, func(i int) *datum.Datum { return of("line", fmt.Sprint("[Sun Dec 31 23:59:59] started child ", i)) })
	usual := m.score(of("line", "[Mon Jan  1 00:00:00] started child 7"))
	odd := m.score(of("line", "[Mon Jan  1 00:00:00] lost child 7"))
	if usual >= suspicious || odd < Alarm {
		t.Errorf("on the next day, a usual line scores %.1f, and a new one %.1f", usual, odd)
	}
}
