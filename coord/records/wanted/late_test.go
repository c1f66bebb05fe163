package wanted

import (
	"testing"
	"time"
)

func TestASuspectedMachineStartsLate(t *testing.T) {
	shared, own := Model{Machines: counts{"a": 1, "b": 1}}, Model{Machines: counts{"a": 2}}
	for name, test := range map[string]struct {
		repaired time.Duration // ago
		model    Model
		active   int
		want     time.Duration
	}{
		"no server is active":        {time.Second, shared, 0, suspectStartDelay},
		"another server is active":   {time.Second, shared, 1, 0},
		"no other machine has one":   {time.Second, own, 0, 0},
		"the fault has ended before": {suspicionPeriod, shared, 0, 0},
	} {
		began := time.Unix(1000, 0)
		s := recentlyDegraded{}
		s.observe([]Machine{{Name: "a", Degraded: true}}, began.Add(-test.repaired))
		s.observe([]Machine{{Name: "a"}}, began)

		var waited time.Duration
		for l := (startDelayedSinceByModel{}); l.shouldDelay("a", s.names()["a"], test.model, test.active, began.Add(waited)); {
			waited += time.Second
		}
		if waited != test.want {
			t.Errorf("%s: the machine waits for %v, want %v", name, waited, test.want)
		}
	}
}
