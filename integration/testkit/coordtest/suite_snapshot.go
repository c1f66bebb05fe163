package coordtest

import (
	"errors"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
)

// A snapshot must answer as its service did, whether or not the service can read whole subtrees.
func testSnapshot(t *testing.T, e *env) {
	c := e.client()
	dirs := []string{e.path("a"), e.path("a/dir"), e.path("a/dir/set"), e.path("a.sibling"), e.path("names")}
	e.check(coord.CreateDirs(e.ctx(), c, dirs...))
	_, err := c.Set(e.ctx(), e.path("a/dir/set"), []byte("set"))
	e.check(err)
	paths := append(dirs, e.path("a/missing"))
	for name, kind := range map[string]coord.Kind{"a/data": coord.Persistent, "a/dir/own": coord.Ephemeral, "names/x": coord.Persistent} {
		_, err := c.Create(e.ctx(), e.path(name), []byte(name), kind)
		e.check(err)
		paths = append(paths, e.path(name))
	}

	describe := func(c coord.Coordinator, path string) string {
		node, missing := c.Get(e.ctx(), path)
		names, err := c.Children(e.ctx(), path)
		e.check(err)
		children, err := c.List(e.ctx(), path, nil)
		e.check(err)
		return fmt.Sprint(node, errors.Is(missing, coord.ErrNoNode), names, children)
	}
	taken, err := coord.Snapshot(e.ctx(), c, []string{e.path("a")}, []string{e.path("names")})
	e.check(err)
	for _, path := range paths {
		if got, want := describe(taken, path), describe(c, path); got != want {
			t.Errorf("%s is %s, want %s", path, got, want)
		}
	}
}
