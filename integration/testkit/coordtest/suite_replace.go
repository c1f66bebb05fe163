package coordtest

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

func testReplace(t *testing.T, e *env) {
	c, other := e.client(), e.client()
	_, err := c.Replace(e.ctx(), e.path("missing"), nil, 0)
	e.is(err, coord.ErrNoNode, "Replace of a missing node")
	e.mkdir(c, e.path("directory"))
	e.create(c, e.path("persistent"), "x", coord.Persistent)
	e.create(c, e.path("ephemeral"), "x", coord.Ephemeral)
	for _, name := range []string{"directory", "persistent", "ephemeral"} {
		path := e.path(name)
		created, err := c.Get(e.ctx(), path)
		e.check(err)
		for version, data := range []string{"first", "", "third"} {
			version := int64(version)
			for _, wrong := range []int64{-1, version - 1, version + 1, version + 1<<32} {
				_, err := other.Replace(e.ctx(), path, []byte("wrong"), wrong)
				e.is(err, coord.ErrChanged, fmt.Sprintf("Replace of version %d of %s, which has version %d", wrong, name, version))
			}
			next, err := other.Replace(e.ctx(), path, []byte(data), version)
			e.check(err)
			n, err := c.Get(e.ctx(), path)
			e.check(err)
			if next != version+1 || n.Version != next || string(n.Data) != data || n.Owner != created.Owner {
				t.Errorf("%s is %+v after version %d with %q", name, n, next, data)
			}
		}
		_, err = c.Set(e.ctx(), path, []byte("set"))
		e.check(err)
		_, err = other.Replace(e.ctx(), path, nil, 3)
		e.is(err, coord.ErrChanged, "Replace after Set")
		e.check(c.Delete(e.ctx(), path))
		_, err = other.Replace(e.ctx(), path, nil, 4)
		e.is(err, coord.ErrNoNode, "Replace after Delete")
	}
}

// testReplaceRace: of several clients that replace the same version, exactly one
// succeeds.
func testReplaceRace(t *testing.T, e *env) {
	clients := []coord.Coordinator{e.client(), e.client(), e.client(), e.client()}
	path := e.path("node")
	e.mkdir(clients[0], path)
	for version := range int64(20) {
		var wg sync.WaitGroup
		errs := make([]error, len(clients))
		for i, c := range clients {
			wg.Go(func() { _, errs[i] = c.Replace(e.ctx(), path, fmt.Append(nil, i), version) })
		}
		wg.Wait()
		n, err := clients[0].Get(e.ctx(), path)
		e.check(err)
		for i, err := range errs {
			if string(n.Data) == fmt.Sprint(i) {
				e.check(err)
			} else {
				e.is(err, coord.ErrChanged, "Replace of a version that another client has replaced")
			}
		}
		if n.Version != version+1 {
			t.Fatalf("version %d became %d", version, n.Version)
		}
	}
}

// testReplaceInterrupted: clients that replace a node while the service stops
// know which versions are theirs, except for calls that return ErrUncertain.
func testReplaceInterrupted(t *testing.T, e *env) {
	c := e.client()
	path := e.path("node")
	e.mkdir(c, path)
	var mine sync.Map // the versions that successful calls have returned
	var replaced, uncertain atomic.Int64
	var stop atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop.Store(true)
	for range 4 {
		c, ctx := e.client(), e.ctx()
		wg.Go(func() {
			for !stop.Load() {
				n, err := c.Get(ctx, path)
				if err != nil {
					t.Error(err)
					return
				}
				version, err := c.Replace(ctx, path, []byte("x"), n.Version)
				switch {
				case err == nil:
					replaced.Add(1)
					if _, taken := mine.LoadOrStore(version, true); taken {
						t.Errorf("two clients have made version %d", version)
					}
				case errors.Is(err, coord.ErrUncertain):
					uncertain.Add(1)
				case !errors.Is(err, coord.ErrChanged):
					t.Error(err)
					return
				}
			}
		})
	}
	progress := func() {
		before := replaced.Load()
		poll.Until(t, "more versions", func() bool { return replaced.Load() > before+20 })
	}
	progress()
	e.Interrupt(t)
	e.Resume(t)
	progress()
	stop.Store(true)
	wg.Wait()
	n, err := c.Get(e.ctx(), path)
	e.check(err)
	if least, most := replaced.Load(), replaced.Load()+uncertain.Load(); n.Version < least || n.Version > most {
		t.Errorf("version %d, want %d to %d", n.Version, least, most)
	}
}
