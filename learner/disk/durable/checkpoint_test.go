package durable

import (
	"testing"
	"time"
)

func TestDue(t *testing.T) {
	for _, c := range []struct {
		name        string
		age, paused time.Duration
		records     uint64
		grown, size int64
		mixed, want bool
	}{
		{name: "nothing has changed", age: time.Hour},
		{name: "too early", age: time.Minute, records: 1, grown: 50},
		{name: "by time", age: checkpointPeriod, records: 1, grown: 50, want: true},
		{name: "after a MIX", age: checkpointPeriod, mixed: true, want: true},
		{name: "by updates", records: checkpointRecords, grown: 50 << 20, want: true},
		{name: "by bytes", records: 5, grown: checkpointBytes, want: true},
		{name: "the model is larger", records: checkpointRecords, grown: checkpointBytes, size: 1 << 30},
		{name: "calls have just waited", age: time.Second, paused: time.Second, records: 5, grown: checkpointBytes},
	} {
		last := checkpointInfo{nextRecord: 7, journalBytes: 900, at: time.Unix(1000, 0), updatePause: c.paused, size: c.size}
		if got := last.isNextCheckpointDue(last.at.Add(c.age), checkpointPeriod, last.nextRecord+c.records, last.journalBytes+c.grown, c.mixed); got != c.want {
			t.Errorf("%s: due is %v", c.name, got)
		}
	}
}
