package compat

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// ensemble is a coordination service with one slot, which an agent hosts.
type ensemble struct {
	program
	agent *process
	list  []string // the option --cluster
	dir   string   // of the coordination data and of the servers' state directories
}

func (p program) startEnsemble(t testing.TB, slot int, dir string) *ensemble {
	t.Helper()
	e := &ensemble{program: p, list: []string{"--cluster", address(slot)}, dir: dir}
	e.agent = p.listen(t, "jubavisor", porttest.Reserve(t, 1), e.list, "--coord_dir", dir, "--state_dir", t.TempDir())
	waitForCommand(t, "the coordination service answers", func() bool {
		_, err := p.try("jubaconfig", "-c", "list", e.list)
		return err == nil
	})
	return e
}

// server starts a server that runs a MIX only on request, and keeps idle connections.
func (e *ensemble) server(t testing.TB, engine, name string, port int, args ...any) *process {
	t.Helper()
	common := []any{
		e.list, "--coord_dir", e.dir, "--coord_slot", "none", "-n", name, "-d", e.home,
		"--interval_sec", 3600, "--interval_count", 1 << 30, "--timeout", 600, "--zookeeper_timeout", 60,
	}
	return e.listen(t, "juba"+engine, port, append(common, args...)...)
}

func (e *ensemble) proxy(t testing.TB, engine string, args ...string) *process {
	t.Helper()
	return e.listen(t, "juba"+engine+"_proxy", porttest.Reserve(t, 1), e.list, "--coord_slot", "none", "--timeout", 600, args)
}

// tree connects to the coordination service.
func (e *ensemble) tree(t testing.TB) coord.Coordinator {
	t.Helper()
	tree, err := etcd.Open(t.Context(), etcd.Config{Endpoints: strings.Split(e.list[1], ",")})
	check(t, err)
	t.Cleanup(func() { tree.Close() })
	return tree
}

// mix waits until the servers of a cluster have completed a MIX together, and are ready.
func mix(t testing.TB, servers ...*process) {
	t.Helper()
	first := dial(t, servers[0].ready(t).addr)
	doMix := func() bool { return call[bool](t, first, "do_mix", []any{}...) }
	for _, s := range servers[1:] {
		s.await(t, s.addr+" is active", func() bool { return doMix() && isReady(s.addr) })
	}
	waitUntil(t, "a MIX succeeds", doMix)
}

// expectConfig compares the configuration of a cluster with the one in dir.
func (e *ensemble) expectConfig(t testing.TB, engine, name, dir string) {
	t.Helper()
	got := e.run(t, "jubaconfig", "-c", "read", "-t", engine, "-n", name, e.list)
	if want := string(readFile(t, dir, configFile)); got != want {
		t.Errorf("the configuration of %s/%s is %q, want %q", engine, name, got, want)
	}
}
