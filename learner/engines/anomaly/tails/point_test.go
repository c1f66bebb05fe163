package tails

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func TestPointsWithoutPredecessors(t *testing.T) {
	const perDay, learned = 288, 288 * 8
	m, r := third(t, "node"), seeded(1)
	wave := func(i int, more float64) *datum.Datum {
		return of("at", stamp(i), "v", 40*math.Cos(2*math.Pi*float64(i)/perDay)+r.NormFloat64()+more)
	}
	m.alarmsIn(0, learned, func(i int) *datum.Datum { return wave(i, 0) })

	const trough = learned + perDay/2
	for i := learned; i < learned+perDay; i++ {
		alone, err := m.ScoreAlone(wave(i, map[int]float64{trough: 40}[i]), start, &m.s)
		if earlier := m.score(wave(i-7*perDay, 0)); err != nil || alone >= Alarm != (i == trough) || earlier >= Alarm {
			t.Errorf("point %d scores %.1f alone, and %.1f a week earlier: %v", i, alone, earlier, err)
		}
	}

	since := float64(minutes(trough).Unix())
	for _, i := range []int{trough, trough + 1, trough + 2, trough + 20} {
		if got, err := m.Resume(wave(i, 0), start, since, &m.s); err != nil || got >= Alarm != (i == trough+20) {
			t.Errorf("after a break, point %d scores %.1f: %v", i, got, err)
		}
	}
}

func TestRecurringPeaks(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	const perDay, usual = 144, 40 // points, and the first of the peak
	for name, c := range map[string]struct {
		every, length, jitter int
		height, cycle         float64
		row                   bool
	}{
		"short":  {every: 1, length: 1, height: 50},
		"long":   {every: 1, length: 5, height: 50},
		"jitter": {every: 1, length: 1, height: 50, jitter: 4},
		"dip":    {every: 1, length: 2, height: -20},
		"cycle":  {every: 1, length: 1, height: 60, cycle: 15},
		"weekly": {every: 7, length: 2, height: 50},
		"in row": {every: 1, length: 2, height: 50, row: true},
	} {
		m, r := third(t, "node"), seeded(1)
		reading := func(i int, size float64) *datum.Datum {
			x := size*c.height*(0.9+r.Float64()/5) + c.cycle*math.Sin(2*math.Pi*float64(i)/perDay) + r.NormFloat64()
			d := of("at", stamp(2*i), "v", x)
			if c.row {
				d.AddNum("w", 2*x+r.NormFloat64())
			}
			return d
		}

		for day := range 29 {
			begin := usual + r.IntN(1+c.jitter)
			for k := range perDay {
				i, size := day*perDay+k, 0.0
				if day%c.every == 0 && k >= begin && k < begin+c.length {
					size = 1
				}
				if odd := map[int]float64{begin - 12: 1, begin: 3}[k]; day == 28 && odd > 0 {
					m = m.reloaded()
					if got := m.score(reading(i, odd)); got < Alarm {
						t.Errorf("%s: %v times the peak scores %.1f at point %d of the day", name, odd, got, k)
					}
				}
				if got := m.add(reading(i, size)); got >= subdued && size > 0 && day >= 4*c.every {
					t.Errorf("%s: the peak scores %.1f on day %d", name, got, day)
				}
			}
		}
	}
}

// A category or an irregular time adds hardly any false alarms to unrelated events.
func TestEventsAreNoSeries(t *testing.T) {
	need.Sequential(t)
	need.Extra(t)
	t.Parallel()
	falseAlarms := func(categories int, timed bool) int {
		m, now := third(t, "node"), start
		r, labels := seeded(1), seeded(2)
		return m.alarmsIn(0, 2500, func(int) *datum.Datum {
			d := of("bytes", math.Exp(r.NormFloat64()))
			for k := range 10 {
				d.AddNum(fmt.Sprint("retries", k), float64(r.IntN(40)/39)*r.Float64())
			}
			if categories > 0 {
				d.AddString("region", fmt.Sprint("r", labels.IntN(categories)))
			}
			if timed {
				now = now.Add(time.Duration(labels.ExpFloat64() * float64(time.Minute)))
				d.AddString("at", now.Format(time.RFC3339))
			}
			return d
		})
	}

	plain := falseAlarms(0, false)
	for categories, timed := range map[int]bool{0: true, 1: false, 4: true, 6: false} {
		if got := falseAlarms(categories, timed); got > plain*5/4 {
			t.Errorf("%d categories, times %t: %d false alarms, and %d without either", categories, timed, got, plain)
		}
	}
}

func TestHostsWithoutTimesAreSeries(t *testing.T) {
	need.Sequential(t)
	for _, hosts := range [][]int{{0, 1}, {0, 1, 2, 3, 4}, append(make([]int, 14), 1)} {
		m, r := third(t, "node"), seeded(1)
		reading := func(host, like int) *datum.Datum {
			return of("host", fmt.Sprint("h", host), "cpu", 30*float64(like)+r.NormFloat64(), "disk", r.Float64())
		}
		m.alarmsIn(0, 300*len(hosts), func(i int) *datum.Datum { return reading(hosts[i%len(hosts)], hosts[i%len(hosts)]) })

		for host := range 2 {
			if got := m.score(reading(host, 1-host)); got < Alarm {
				t.Errorf("%v: host %d scores %.1f with the number of another", hosts, host, got)
			}
		}
	}
}
