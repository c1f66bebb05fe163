package workload

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTraffic(t *testing.T) {
	type call struct {
		source uint64
		size   int
	}
	for name, test := range map[string]struct {
		rounds  [][]call // the calls of a round are unanswered at the same time
		several bool
	}{
		"one call after another":          {[][]call{{{1, 100}}}, false},
		"the same with new connections":   {[][]call{{{1, 100}}, {{2, 100}}}, false},
		"a stream":                        {[][]call{{{1, 100}, {1, 100}, {1, 100}}}, false},
		"an import beside small updates":  {[][]call{{{2, 10}, {1, 1000}, {3, 10}}}, false},
		"a stream beside a few updates":   {[][]call{{{2, 10}, {1, 100}, {1, 100}, {1, 100}}}, false},
		"concurrent queries":              {[][]call{{{NoSource, 100}, {NoSource, 100}}}, true},
		"two clients":                     {[][]call{{{1, 100}, {2, 100}}}, true},
		"two streams, which send in runs": {[][]call{{{1, 100}, {1, 100}, {2, 100}, {2, 100}}}, true},
	} {
		var traffic Traffic
		for range 10 {
			for _, round := range test.rounds {
				for _, c := range round {
					traffic.Begin(c.source, c.size)
				}
				for _, c := range round {
					traffic.End(c.size)
				}
			}
		}
		if got := traffic.Sample(time.Now()).FromSeveralSources(); got != test.several {
			t.Errorf("%s: got %t, want %t", name, got, test.several)
		}
	}
}

func TestProcessor(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		updateSize, querySize      int
		duration, running, starved time.Duration // within a second
		learning, querying         time.Duration
	}{
		"a long update":                {1000, 0, 1000 * ms, 1000 * ms, 0, 1000 * ms, 0},
		"an update that waits":         {1000, 0, 1000 * ms, 10 * ms, 0, 10 * ms, 0},
		"an update behind a query":     {250, 750, 1000 * ms, 1000 * ms, 0, 250 * ms, 750 * ms},
		"a short update beside a MIX":  {1000, 0, ms, 1000 * ms, 0, 10 * ms, 0},
		"half a processor":             {1000, 0, 1000 * ms, 500 * ms, 500 * ms, 1000 * ms, 0},
		"little work, busy neighbors":  {1000, 0, 1000 * ms, 10 * ms, 900 * ms, 40 * ms, 0},
		"a thread that waited is gone": {1000, 0, 1000 * ms, 500 * ms, -900 * ms, 500 * ms, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var running, starved time.Duration
			p := NewProcessor(func() (time.Duration, time.Duration) { return running, starved })
			p.Begin(Update, 1, test.updateSize)
			p.Begin(Prediction, 2, test.querySize)
			time.Sleep(test.duration)
			p.End(Update, test.updateSize)
			p.End(Prediction, test.querySize)
			time.Sleep(time.Second - test.duration)

			running, starved = test.running, test.starved
			want := Report{Learning: test.learning, Querying: test.querying}
			if got := p.Report(); got != want {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		})
	}
}
