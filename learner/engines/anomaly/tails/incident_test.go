package tails

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// faults return the i-th row, which is healthy if the size is 0.
var faults = map[string]func(i int, size float64, r *rand.Rand) *datum.Datum{
	"outlier": func(_ int, size float64, r *rand.Rand) *datum.Datum {
		return shapes["noisy row"](10*size+r.NormFloat64(), r)
	},
	"constant": func(_ int, size float64, r *rand.Rand) *datum.Datum { return shapes["noisy row"](50*size, r) },
	"relation": func(_ int, size float64, r *rand.Rand) *datum.Datum { return motor(r, size) },
	"times": func(i int, size float64, r *rand.Rand) *datum.Datum {
		return of("at", stamp(i), "a", r.Float64(), "v", 15*size+r.NormFloat64())
	},
	"category": func(_ int, size float64, r *rand.Rand) *datum.Datum {
		return of("shift", fmt.Sprint("s", r.IntN(5)), "a", r.Float64(), "v", 15*size+r.NormFloat64())
	},
}

func TestIncidentsDoNotHideLaterOnes(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for name, row := range faults {
		m, r, next := third(t, "node"), seeded(1), 0
		run := func(n int, size float64) int {
			next += n
			return m.alarmsIn(next-n, next, func(i int) *datum.Datum { return row(i, size, r) })
		}

		run(2500, 0)
		for k, length := range []int{500, 30, 200} {
			found := run(5, 1)
			m = m.reloaded()
			run(length, 1)
			if wrong := run(700, 0); found == 0 || wrong > 4 {
				t.Errorf("%s: incident %d begins with %d alarms, and %d false ones follow", name, k, found, wrong)
			}
		}
	}
}

func TestLastingChangesBecomeUsual(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for name, row := range faults {
		m, r := third(t, "node"), seeded(1)
		changed := func(i int) *datum.Datum { return row(i, 1, r) }
		m.alarmsIn(0, 1500, func(i int) *datum.Datum { return row(i, 0, r) })
		early, late := m.alarmsIn(1500, 1700, changed), m.alarmsIn(1700, 4000, changed)

		mean := 0.0
		for i := range 100 {
			mean += m.add(changed(4000+i)) / 100
		}
		if worse := m.score(row(4100, 20, r)); early == 0 || late > 7 || mean > 1.5 || worse < Alarm {
			t.Errorf("%s: %d and then %d alarms; the mean score is %.1f, and that of a new fault %.1f", name, early, late, mean, worse)
		}
	}
}

// Rows of a rare kind stop raising alarms once they have proved too frequent for that, but a gross fault does not.
func TestCountsTemperAlarms(t *testing.T) {
	m, odd := third(t, "node"), newOddness(50, 0)
	for _, c := range []struct {
		earlier int
		score   float64
		alarm   bool
	}{{2, 3.1, true}, {9, 3.5, false}, {9, 5, true}} {
		recorded := tail{n: 2000}
		for range c.earlier {
			recorded.record(newOddness(70, 0))
		}
		if got := m.temper(c.score, odd, [3]*tail{&noTail, &noTail, &recorded}, &m.s); got >= Alarm != c.alarm {
			t.Errorf("after %d odder rows, the score %v becomes %.2f", c.earlier, c.score, got)
		}
	}
}

func TestRepeatedAlarms(t *testing.T) {
	running := incident{began: 1000, alarms: 1, peak: 10}
	for name, c := range map[string]struct {
		score, oddness float64
		alarm          bool
	}{
		"slight":     {4.5, 10, false},
		"gross":      {7, 10, true},
		"escalating": {4.5, 25, true},
		"subsiding":  {7, 4, false},
	} {
		if _, got := running.next(c.score, c.oddness, 1001, mostAlarms(false)); got < subdued || got >= Alarm != c.alarm {
			t.Errorf("%s: the second row scores %v", name, got)
		}
	}
}

// With a category, the relation and the whole row add no alarms to the few of a series.
func TestAlarmsOfNamedRows(t *testing.T) {
	m, r := third(t, "node"), seeded(1)
	rows := func(off float64) func(int) *datum.Datum {
		return func(int) *datum.Datum {
			d := motor(r, off)
			d.AddString("machine", "press")
			return d
		}
	}

	m.alarmsIn(0, 1500, rows(0))
	if n := m.alarmsIn(0, 60, rows(1.5)); n != 3 {
		t.Errorf("an incident raises %d alarms, want 3", n)
	}
}

func TestExpectedPeaksExcuseSlightAlarms(t *testing.T) {
	m := third(t, "node")
	m.s.observation.scheduled = []id{hash(numberKey, []byte("disk"), nil)}
	for score, alarm := range map[float64]bool{3.5: false, 4.5: true} {
		if got, _ := m.assess(allRows, score, 10, 1000, mostAlarms(true), &m.s); got >= Alarm != alarm {
			t.Errorf("the score %v is reported as %v", score, got)
		}
	}
}
