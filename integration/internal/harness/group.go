package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

// Group is a proxy and servers of a cluster of classifiers on 127.0.0.1.
type Group struct {
	Name     string
	Location []string
	Proxy    *Server
	Servers  []*Server
}

// StartGroup starts n servers and a proxy. The servers have their configuration
// in a file, and further options.
func StartGroup(t testing.TB, location []string, config string, n int, options ...string) *Group {
	t.Helper()
	g := &Group{Name: "test", Location: location}
	path := WriteFile(t, "config.json", config)
	for range n {
		g.Servers = append(g.Servers, g.Server(t, porttest.Addr(t), append([]string{"-f", path}, options...)...))
	}
	g.Proxy = g.Start(t, "jubaclassifier_proxy", porttest.Addr(t))
	for _, s := range g.Servers {
		s.Active(t)
	}
	return g
}

// Server starts a server of the group.
func (g *Group) Server(t testing.TB, addr string, options ...string) *Server {
	t.Helper()
	dir := t.TempDir()
	s := g.Start(t, "jubaclassifier", addr, append([]string{"-n", g.Name, "-d", dir}, options...)...)
	s.ModelDir = dir
	return s
}

// Start starts a process of the group.
func (g *Group) Start(t testing.TB, program, addr string, options ...string) *Server {
	t.Helper()
	host, port, _ := strings.Cut(addr, ":")
	args := append([]string{"-b", host, "-p", port}, g.Location...)
	if strings.HasSuffix(program, "_proxy") {
		// The default of 10 s would limit the CPU time of a call, such as one with many images.
		args = append(args, "-I", Seconds(Timeout))
	}
	s := &Server{Program: Launch(t, program, LongTimeout(append(args, options...))...), Addr: addr}
	s.Await(t)
	return s
}

// Seconds formats a duration as the value of an option.
func Seconds(d time.Duration) string { return fmt.Sprint(int(d.Seconds())) }

// Owners returns the sessions of the servers' nodes, empty for missing nodes.
func (g *Group) Owners(t testing.TB, c coord.Coordinator) []string {
	t.Helper()
	owners := make([]string, len(g.Servers))
	for i, s := range g.Servers {
		node, err := c.Get(t.Context(), coord.NodePath("classifier", g.Name, s.ID(t)))
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			t.Fatal(err)
		}
		owners[i] = node.Owner
	}
	return owners
}

// AwaitExpiry waits until the session of a killed server has ended.
func (g *Group) AwaitExpiry(t testing.TB, c coord.Coordinator, killed *Server) {
	t.Helper()
	i := slices.Index(g.Servers, killed)
	poll.Until(t, "the killed server's node is deleted", func() bool { return g.Owners(t, c)[i] == "" })
}

// Complete waits until all servers are active in the tree, and their
// configuration is locked by each.
func (g *Group) Complete(t testing.TB, c coord.Coordinator) {
	t.Helper()
	poll.Until(t, "all servers are in the tree", func() bool {
		for _, path := range []string{
			coord.NodesPath("classifier", g.Name), coord.ActivesPath("classifier", g.Name), coord.ConfigLockPath("classifier", g.Name),
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			names, err := c.Children(ctx, path)
			cancel()
			if err != nil || len(names) != len(g.Servers) {
				return false
			}
		}
		return true
	})
}

// Alive fails the test if any process has exited.
func (g *Group) Alive(t testing.TB) {
	t.Helper()
	for _, s := range append([]*Server{g.Proxy}, g.Servers...) {
		select {
		case <-s.Done:
			t.Fatalf("%s has ended", s.Addr)
		default:
		}
	}
}

// Same fails the test unless all servers have learned the same.
func (g *Group) Same(t testing.TB) {
	t.Helper()
	var first int64
	for i, s := range g.Servers {
		c, err := rpc.Dial(t.Context(), s.Addr, Timeout)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		sum, err := LabelSum(t.Context(), c, g.Name)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = sum
		}
		if sum != first || sum == 0 {
			t.Errorf("server %d has learned %d data, the first %d", i, sum, first)
		}
	}
}

// StartEngines starts n servers of a type and a proxy, which mix only on
// request, and waits until all of them are active and, if the type uses it, on
// the ring.
func StartEngines(t *testing.T, s *Service, typ, config string, n int, ring bool, options ...string) *Group {
	t.Helper()
	g := &Group{Name: typ + "s", Location: s.Location}
	path := WriteFile(t, "config.json", config)
	for range n {
		g.Servers = append(g.Servers, g.Start(t, "juba"+typ, porttest.Addr(t), append([]string{"-n", g.Name, "-d", t.TempDir(),
			"-f", path, "-s", "0", "-i", "0"}, options...)...))
	}
	for _, s := range g.Servers {
		s.Active(t)
	}
	tree := s.Tree(t)
	const points = 8 // ring points per server
	poll.Until(t, fmt.Sprintf("%d servers are found", n), func() bool {
		actives, err := tree.Children(t.Context(), coord.ActivesPath(typ, g.Name))
		if err != nil || len(actives) != n {
			return false
		}
		if !ring {
			return true
		}
		on, err := tree.Children(t.Context(), coord.RingPath(typ, g.Name))
		return err == nil && len(on) == points*n
	})
	g.Proxy = g.Start(t, "juba"+typ+"_proxy", porttest.Addr(t))
	return g
}
