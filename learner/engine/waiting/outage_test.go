package waiting

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// run lets time pass with heartbeats, and checks the lessons that are due then.
func (c *clocked) run(d time.Duration, ready bool, want ...string) {
	c.t.Helper()
	c.Heartbeat(ready)
	for range d / HeartbeatPeriod {
		time.Sleep(HeartbeatPeriod)
		c.Heartbeat(ready)
	}
	c.wantAfter(0, want...)
}

// kill continues after a pause with what a killed process leaves.
func (c *clocked) kill(pause time.Duration) {
	c.check(c.close())
	time.Sleep(pause)
	c.restart()
}

func TestOutagesDoNotCount(t *testing.T) {
	const outage = 2 * time.Hour
	for name, interrupt := range map[string]func(c *clocked){
		"frozen":    func(c *clocked) { c.wantAfter(outage) },
		"not ready": func(c *clocked) { c.run(outage, false) },
		"stopped": func(c *clocked) {
			c.check(c.Close())
			time.Sleep(outage)
			c.restart()
		},
		"killed in an outage": func(c *clocked) {
			c.run(outage, false)
			c.kill(outage)
		},
		"killed after being frozen": func(c *clocked) {
			c.wantAfter(outage)
			c.run(0, true)
			c.kill(outage)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newClocked(t, t.TempDir())
				began := time.Now().UnixNano()
				a := c.predict("a")
				c.predict("b")
				c.run(20*time.Minute, true)

				interrupt(c)
				c.run(0, true)
				c.predict("c")
				if e, _ := c.Peek(a); e.At > began {
					t.Errorf("the answer seems to be from %v later", time.Duration(e.At-began))
				}
				c.run(39*time.Minute, true)
				c.label(a)
				c.run(time.Minute, true, "a=yes", "b=no")
				c.run(19*time.Minute, true)
				c.run(time.Minute, true, "c=no")
			})
		})
	}
}

func TestPredictionsOfAnOutageWaitFromItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, dir := range []string{"", t.TempDir()} {
			c := newClocked(t, dir)
			c.predict("before")
			c.run(10*time.Minute, true)
			c.run(2*time.Hour, false)
			c.predict("during")
			c.run(2*time.Hour, false)

			c.run(50*time.Minute, true, "before=no")
			c.run(9*time.Minute, true)
			c.run(time.Minute, true, "during=no")
		}
	})
}

// After a crash, predictions may wait too long, but never too briefly.
func TestAgesAfterACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClocked(t, t.TempDir())
		c.predict("a")
		c.run(20*time.Minute, true)
		c.predict("b")
		c.kill(day)
		c.run(39*time.Minute, true)
		c.run(time.Minute, true, "a=no")

		c.predict("c")
		c.run(day/4, false)
		c.predict("d")
		c.kill(day)
		c.run(59*time.Minute, true, "b=no")
		c.run(time.Minute, true, "c=no", "d=no")

		c.predict("e")
		c.run(30*time.Minute, true)
		c.check(c.Close())
		c.check(os.WriteFile(filepath.Join(c.dir, "waiting", agesFile), []byte("{"), 0o600))
		c.restart()
		c.run(59*time.Minute, true)
		c.run(time.Minute, true, "e=no")
	})
}

func TestARefusedLabelBeginsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClocked(t, t.TempDir())
		a := c.predict("a")
		c.predict("b")
		c.run(59*time.Minute, true)

		c.late.labels.disk.dir = filepath.Join(c.dir, "missing", "labels")
		for range 100 {
			if _, err := c.Mark(nil, a, []byte("yes")); !errors.Is(err, errNoRoom) {
				t.Fatal(err)
			}
			c.run(refusalSpan/2, true)
		}
		c.run(2*time.Minute, true, "b=no")
	})
}

func TestAnHeirGetsTheAgesOfAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leaver, heir := newClocked(t, t.TempDir()), newClocked(t, t.TempDir())
		leaver.predict("a")
		leaver.run(20*time.Minute, true)
		leaver.run(2*time.Hour, false)
		heir.check(leaver.HandOver(heir.Inherit))
		heir.run(20*time.Minute, true)
		heir.check(heir.Close())

		time.Sleep(day)
		claimant := newClocked(t, t.TempDir())
		claimant.check(claimant.Claim([]string{filepath.Join(heir.dir, "waiting")}))
		claimant.run(19*time.Minute, true)
		claimant.run(time.Minute, true, "a=no")
	})
}

// A mirror ages neither while its owner refuses labels, nor after the owner's loss.
func TestAMirrorAgesWithItsOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner, holder := newClocked(t, t.TempDir()), newClocked(t, t.TempDir())
		holder.check(holder.mirrors.open(filepath.Join(holder.dir, "mirrors"), slog.Default()))
		holder.check(holder.Mirrors().Begin("owner", "first", ""))
		owner.BeginFeed()
		run := func(d time.Duration, ready bool) {
			owner.run(d, ready)
			changes, _, err := owner.NextChanges()
			holder.check(errors.Join(err, holder.Mirrors().Follow("owner", "first", changes)))
		}

		a := owner.predict("a")
		run(0, true)
		run(10*time.Minute, true)
		run(2*time.Hour, false)
		run(10*time.Minute, true)
		owner.predict("b")
		run(10*time.Minute, true)

		time.Sleep(day)
		holder.check(holder.Mirrors().All()[0].TakeOver(true))
		holder.run(29*time.Minute, true)
		holder.label(a)
		holder.run(time.Minute, true, "a=yes")
		holder.run(19*time.Minute, true)
		holder.run(time.Minute, true, "b=no")
	})
}
