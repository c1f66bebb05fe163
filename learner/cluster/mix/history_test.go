package mix

import (
	"errors"
	"testing"
	"time"
)

func TestHistory(t *testing.T) {
	t.Parallel()
	var h roundHistory
	const rounds = recentRounds + 2
	for i := range rounds {
		h.addReceivedRound(Round{Version: uint64(i), Took: time.Second, Bytes: 10})
	}
	h.countLedRound(nil)
	h.countLedRound(errors.New("no"))
	h.countMissingDiff()
	s := h.stats()
	if s.Rounds != rounds || s.Took != rounds*time.Second || s.Bytes != 10*rounds || s.Led != 1 || s.Failed != 1 || s.LeftOut != 1 {
		t.Errorf("%+v", s)
	}
	if n := len(s.Recent); n != recentRounds || s.Recent[0].Version != 2 || s.Recent[n-1].Version != rounds-1 {
		t.Errorf("%d recent rounds from %d to %d", n, s.Recent[0].Version, s.Recent[n-1].Version)
	}
}

// Examples are counted separately from updates, which can have several.
func TestUnshared(t *testing.T) {
	t.Parallel()
	c := newMixScheduler(mixThresholds{})
	check := func(step string, want uint64) {
		t.Helper()
		if got := c.unsharedExamples(); got != want {
			t.Errorf("%s: %d examples are not shared, want %d", step, got, want)
		}
	}
	c.noteUpdate(30)
	c.noteDiffSent(time.Now())
	c.noteUpdate(5)
	check("during a MIX", 35)
	if n, _ := c.noteMixEnded(false); n != 0 {
		t.Errorf("a MIX without this node covers %d examples", n)
	}
	check("after a MIX without this node", 35)
	if n, _ := c.noteMixEnded(true); n != 30 {
		t.Errorf("the MIX covers %d examples", n)
	}
	check("after the MIX", 5)
	c.markUpdatesShared()
	check("after the model was replaced", 0)
}
