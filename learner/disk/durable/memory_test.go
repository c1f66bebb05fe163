package durable

import (
	"math"
	"testing"
)

func TestMemoryForCheckpoint(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		name                    string
		size, before            int64 // of the last checkpoint, and the heap at that time
		growth                  float64
		journal, used           int64
		fits, inChild, pressing bool
	}{
		{name: "small model, long journal", growth: 1, journal: 256, used: 3, fits: true, inChild: true, pressing: true},
		{name: "small model after a checkpoint", size: 1, before: 3, journal: 256, used: 3, fits: true, inChild: true},
		{name: "growing model", growth: 1, journal: 2, used: 40, fits: true, pressing: true},
		{name: "full model after an empty checkpoint", growth: 1, journal: 6, used: 86},
		{name: "full model after a small checkpoint", size: 5, before: 15, growth: 1, journal: 6, used: 86},
		{name: "large model that has not grown", size: 20, before: 60, growth: 1, journal: 256, used: 60, fits: true},
		{name: "the last copy was larger than the heap", size: 40, before: 10, used: 25},
		{name: "the journal shows long names", growth: 1, journal: 100, used: 20},
		{name: "cleared model", size: 30, before: 60, used: 3, fits: true, inChild: true},
	} {
		last := checkpointInfo{size: c.size * mb, heapBytes: c.before * mb, growthPerJournalByte: c.growth}
		m := memoryUsage{limit: 115 * mb, used: c.used * mb}
		size := last.estimateNextSize(c.journal*mb, m)
		if m.hasRoomForCheckpoint(size) != c.fits || m.hasRoomForChildProcess(size) != c.inChild || last.isNextCheckpointNearMemoryLimit(c.journal*mb, m) != c.pressing {
			t.Errorf("%s: %d MB: fits=%v, apart=%v, pressing=%v", c.name, size/mb, m.hasRoomForCheckpoint(size), m.hasRoomForChildProcess(size), last.isNextCheckpointNearMemoryLimit(c.journal*mb, m))
		}
		m.limit = math.MaxInt64
		if !m.hasRoomForCheckpoint(size) || last.isNextCheckpointNearMemoryLimit(c.journal*mb, m) {
			t.Errorf("%s: memory matters without a limit", c.name)
		}
	}
}

func TestGrowthOfCheckpoints(t *testing.T) {
	last := checkpointInfo{size: 100, journalBytes: 100, growthPerJournalByte: 3}
	for name, test := range map[string]struct {
		size, written int64
		want          float64
	}{
		"the model has grown":           {120, 110, 2},
		"it has grown out of all scale": {10_000, 110, maxGrowth},
		"it has shrunk":                 {50, 110, 0},
		"the journal has not grown":     {100, 100, last.growthPerJournalByte},
	} {
		next := checkpointInfo{size: test.size, journalBytes: test.written}
		next.updateGrowthPerJournalByte(&last)
		if next.growthPerJournalByte != test.want {
			t.Errorf("%s: got %v, want %v", name, next.growthPerJournalByte, test.want)
		}
	}
}
