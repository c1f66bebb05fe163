package mix

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

func TestDue(t *testing.T) {
	const sec = time.Second
	tests := []struct {
		count    uint64
		interval time.Duration
		idle     bool
		updates  uint64
		since    time.Duration
		want     bool
	}{
		{512, 16 * sec, false, 511, 16 * sec, false},
		{512, 16 * sec, false, 512, 0, true},
		{512, 16 * sec, false, 1, 16*sec + time.Microsecond, true},
		{512, 16 * sec, false, 0, time.Hour, false},
		{0, 16 * sec, false, 1 << 40, 16 * sec, false},
		{0, 16 * sec, false, 1, 17 * sec, true},
		{512, 0, false, 511, time.Hour, false},
		{512, 0, false, 600, 0, true},
		{0, 0, false, 1 << 40, time.Hour, false},
		{512, 16 * sec, true, 0, 17 * sec, true},
		{512, 16 * sec, true, 0, 16 * sec, false},
		{0, 0, true, 0, time.Hour, false},
	}
	for _, tt := range tests {
		if got := (mixThresholds{tt.count, tt.interval, tt.idle}).isDue(tt.updates, tt.since); got != tt.want {
			t.Errorf("%+v: %v", tt, got)
		}
	}
}

func TestPace(t *testing.T) {
	now := time.Now()
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	for _, test := range []struct {
		name string
		pace roundPacer
		want time.Duration
	}{
		{"no round yet", roundPacer{}, 0},
		{"at most once a second", roundPacer{ago(300 * time.Millisecond), 10 * time.Millisecond, true}, 700 * time.Millisecond},
		{"others wait a little longer", roundPacer{ago(300 * time.Millisecond), 10 * time.Millisecond, false}, 800 * time.Millisecond},
		{"a fifth of the time", roundPacer{ago(2 * time.Second), time.Second, true}, 3 * time.Second},
		{"overdue", roundPacer{ago(time.Minute), time.Second, true}, -55 * time.Second},
		{"in time for the next round to end", roundPacer{ago(5 * time.Second), 2 * time.Second, true}, 1500 * time.Millisecond},
		{"a pause after a round that is too slow", roundPacer{ago(20 * time.Second), 20 * time.Second, true}, 10 * time.Second},
	} {
		if got := test.pace.timeUntilRound(now, false); got != test.want {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

// An update that just misses a round is shared in time, unless rounds take four seconds or more.
func TestPaceBoundsDelay(t *testing.T) {
	now := time.Now()
	for took := time.Millisecond; took < 3900*time.Millisecond; took += 10 * time.Millisecond {
		if delay := (roundPacer{began: now, took: took}).timeUntilRound(now, false) + took; delay > maxShareDelay {
			t.Errorf("rounds of %v delay an update by %v", took, delay)
		}
	}
}

// The first update after a MIX wakes the mixer; without updates nothing is due.
func TestPromptCounter(t *testing.T) {
	c := newMixScheduler(mixThresholds{minUpdates: 1, interval: time.Nanosecond})
	c.sharesPromptly = true
	if c.isDue() || c.timeUntilCheck() != checkInterval {
		t.Error("due without an update")
	}
	c.noteUpdate(1)
	if len(c.wakeups) != 1 || !c.isDue() {
		t.Error("not due at the first update")
	}
	c.noteDiffSent(time.Now())
	c.noteMixEnded(true)
	<-c.wakeups
	c.noteUpdate(1)
	if len(c.wakeups) != 1 || c.isDue() || c.timeUntilCheck() <= 0 {
		t.Error("due right after a MIX, or the mixer is not to look again")
	}
}

// While a model is young, only the time that rounds take limits their rate.
func TestYoungModelsMixSooner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newMixScheduler(mixThresholds{})
		c.sharesPromptly = true
		// rounds counts those in ten seconds with 1,000 examples each. A round takes 10 ms.
		rounds := func() (n int) {
			for range 1000 {
				c.noteUpdate(10)
				began, due := time.Now(), c.isDue()
				time.Sleep(10 * time.Millisecond)
				if due {
					c.noteDiffSent(began)
					c.noteMixEnded(true)
					c.noteLedRound(began)
					n++
				}
			}
			return n
		}
		young, old := rounds(), rounds()
		c.markUpdatesShared()
		if young < 20 || young > 30 || old != 10 || rounds() < 20 {
			t.Errorf("%d rounds at first and %d later, or a new model is not young", young, old)
		}
	})
}

// Updates between get_diff and put_diff are mixed later.
func TestCounter(t *testing.T) {
	c := newMixScheduler(mixThresholds{minUpdates: 3})
	expect := func(step string, want uint64) {
		t.Helper()
		if got, _ := c.unsharedUpdates(); got != want {
			t.Errorf("after %s: %d updates, want %d", step, got, want)
		}
	}
	c.noteUpdate(1)
	if !wait.Woken(c.wakeups) {
		t.Error("the first update does not wake a resting mixer")
	}
	c.noteUpdate(1)
	expect("two updates", 2)
	if len(c.wakeups) != 0 || c.isDue() {
		t.Error("two updates are enough")
	}
	c.noteDiffSent(time.Now())
	c.noteUpdate(1)
	if len(c.wakeups) != 1 || !c.isDue() {
		t.Error("three updates are not enough")
	}
	c.noteMixEnded(false)
	expect("a MIX without them", 3)
	c.noteMixEnded(true)
	expect("a MIX with two", 1)
	c.noteMixEnded(true)
	expect("it has come again", 1)
	c.markUpdatesShared()
	expect("a transfer", 0)
	c.noteMixEnded(true)
	expect("a MIX after that", 0)
}
