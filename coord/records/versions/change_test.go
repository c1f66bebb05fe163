package versions

import "testing"

func TestQualityBesideIdleServers(t *testing.T) {
	report := func(run string, examples uint64, accuracy float64) Report {
		return Report{Incarnation: run, Tally: Tally{Single: examples}, Quality: map[string]float64{"accuracy": accuracy}}
	}
	last := &Entry{State: stateOf([]Report{report("a", 300, 0), report("b", 100, 0)})}

	for name, c := range map[string]struct {
		reports []Report
		last    *Entry
		want    float64
	}{
		"one learns":       {[]Report{report("a", 300, 1), report("b", 110, 0.5)}, last, 0.5},
		"both learn":       {[]Report{report("a", 310, 1), report("b", 130, 0.5)}, last, 0.625},
		"none has learned": {[]Report{report("a", 300, 1), report("b", 100, 0.5)}, last, 0.875},
		"first version":    {[]Report{report("a", 0, 1), report("b", 100, 0.5)}, nil, 0.5},
		"only replays":     {[]Report{report("c", 0, 1), report("d", 0, 0.5)}, last, 0.75},
	} {
		if got := quality(c.reports, c.last)["accuracy"]; got != c.want {
			t.Errorf("%s: the accuracy is %v, want %v", name, got, c.want)
		}
	}
}
