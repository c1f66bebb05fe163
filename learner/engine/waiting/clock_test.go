package waiting

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
)

const day = 24 * time.Hour

// clocked is a store with a default label and the timeout of an hour, on a machine whose clock can be set.
type clocked struct {
	*Store
	t    *testing.T
	wall clocktest.Clock
	dir  string // empty for a store in memory
}

func newClocked(t *testing.T, dir string) *clocked {
	c := &clocked{t: t, dir: dir}
	c.restart()
	t.Cleanup(func() { c.Close() })
	return c
}

func (c *clocked) restart() {
	if c.Store != nil {
		c.check(c.Close())
	}
	c.Store = New("server", c.wall.Now, time.Hour, false)
	c.SetDefault(Default{Label: []byte("no"), Judge: func(out, _, _ []byte) ([]byte, error) { return out, nil }})
	if c.dir != "" {
		c.check(c.Open(filepath.Join(c.dir, "waiting"), slog.Default()))
	}
}

func (c *clocked) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *clocked) predict(datum string) (id string) { return c.Add([]byte(datum), nil) }

func (c *clocked) label(id string) {
	c.t.Helper()
	_, err := c.Mark(nil, id, []byte("yes"))
	c.check(err)
}

// wantAfter waits, and checks the lessons that are due then.
func (c *clocked) wantAfter(pause time.Duration, want ...string) {
	c.t.Helper()
	time.Sleep(pause)
	if got := lessons(c.t, c.Store); !slices.Equal(got, want) {
		c.t.Errorf("got the lessons %q, want %q", got, want)
	}
}

// withEachOffset runs f for a clock that is ahead, and for one that is behind.
func withEachOffset(t *testing.T, f func(t *testing.T, offset time.Duration)) {
	for _, offset := range []time.Duration{day, -day} {
		t.Run(offset.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, offset) })
		})
	}
}

func TestJumpsChangeNoAge(t *testing.T) {
	withEachOffset(t, func(t *testing.T, offset time.Duration) {
		for _, dir := range []string{"", t.TempDir()} {
			c := newClocked(t, dir)
			a := c.predict("a")
			c.wantAfter(10 * time.Minute)

			c.wall.Set(offset)
			c.wantAfter(0)
			c.label(a)
			b := c.predict("b")
			c.wantAfter(10 * time.Minute)

			c.wall.Set(0)
			c.label(b)
			c.predict("c")
			c.wantAfter(39 * time.Minute)
			c.wantAfter(time.Minute, "a=yes")
			c.wantAfter(10*time.Minute, "b=yes")
			c.wantAfter(10*time.Minute, "c=no")
		}
	})
}

// The process has started with the wrong clock, and the next one has only the records.
func TestPredictionsAfterACorrectionSurviveARestart(t *testing.T) {
	withEachOffset(t, func(t *testing.T, offset time.Duration) {
		c := newClocked(t, t.TempDir())
		c.wall.Set(offset)
		c.restart()
		c.label(c.predict("wrong"))

		c.wall.Set(0)
		right := c.predict("right")
		time.Sleep(30 * time.Minute)
		c.restart()
		c.label(right)

		got := lessons(t, c.Store) // the other one may look overdue
		time.Sleep(30 * time.Minute)
		got = append(got, lessons(t, c.Store)...)
		if want := []string{"wrong=yes", "right=yes"}; !slices.Equal(got, want) {
			t.Errorf("got the lessons %q, want %q", got, want)
		}
	})
}

func TestARestartBringsPredictionsBackFromTheFuture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClocked(t, t.TempDir())
		c.wall.Set(day)
		a := c.predict("a")
		c.wall.Set(0)
		c.restart()

		c.predict("b")
		c.wantAfter(59 * time.Minute)
		c.label(a)
		c.wantAfter(time.Minute, "a=yes", "b=no")
	})
}

func TestALabelFromASlowClockOutlastsARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClocked(t, t.TempDir())
		a := c.predict("a")
		c.wall.Set(-day)
		c.label(a)
		c.wall.Set(0)
		c.restart()

		c.wantAfter(0)
		c.wantAfter(time.Hour, "a=yes")
	})
}

// A server of an earlier release does not adapt the times to the clock of its heir.
func TestInheritedPredictionsAreNotFromTheFuture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leaver, heir := newClocked(t, ""), newClocked(t, t.TempDir())
		leaver.wall.Set(day)
		leaver.predict("a")
		heir.check(leaver.HandOver(heir.Inherit))
		heir.wantAfter(time.Hour, "a=no")
	})
}
