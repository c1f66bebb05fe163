package compat

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// The servers of a cluster are upgraded one by one. At each step, the last save loads through either release, and
// a backup works.
func TestSavesDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	const converter = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`
	for _, s := range []sample{
		{"classifier", "labels", `{"method": "perceptron", ` + converter + `}`},
		{"recommender", "rows", `{"method": "inverted_index", ` + converter + `}`},
	} {
		t.Run(s.engine, func(t *testing.T) {
			t.Parallel()
			saveDuringUpgrade(t, s)
		})
	}
}

func saveDuringUpgrade(t *testing.T, s sample) {
	old := latest.program(t).startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	old.configure(t, s, t.TempDir())
	now := current(t)
	upgraded := *old
	upgraded.program = now

	var servers [3]*process
	var restart [3]func(e *ensemble)
	for i := range servers {
		port, state, data := porttest.Reserve(t, 1), t.TempDir(), t.TempDir()
		restart[i] = func(e *ensemble) {
			servers[i] = e.server(t, s.engine, clusterName, port, "--state", state, "-d", data).ready(t)
		}
		restart[i](old)
	}
	proxies := []*process{old.proxy(t, s.engine).ready(t), upgraded.proxy(t, s.engine).ready(t)}
	m := &names{t: t, engine: s.engine, proxy: proxies[1]}
	m.awaitServers(proxies)

	m.add()
	mix(t, servers[:]...)
	saved := m.save(proxies[0])
	for i := range servers {
		servers[i].stop(t, syscall.SIGINT)
		restart[i](&upgraded)
		m.awaitServers(proxies)
		m.load(servers[i], saved) // which servers of other releases have written

		m.add()
		mix(t, servers[:]...)
		saved = m.save(proxies[(i+1)%2])
		for _, through := range []*process{proxies[0], proxies[1], servers[2]} {
			m.load(through, saved)
		}

		archive := filepath.Join(t.TempDir(), "backup.tar")
		now.run(t, "cluster", "backup", old.list, archive)
		m.add()
		now.run(t, "cluster", "load", old.list, archive)
		m.expect(saved)
	}
}

// names is a model whose labels or rows show which updates it has.
type names struct {
	t      *testing.T
	engine string
	proxy  *process
	added  int
	want   []string
}

func (m *names) add() {
	c := dial(m.t, m.proxy.addr)
	for range 6 {
		m.added++
		name, data := fmt.Sprintf("n%03d", m.added), datum(map[string]any{"x": 1.0})
		if m.engine == "classifier" {
			call[int](m.t, c, "train", clusterName, []any{[]any{name, data}})
		} else {
			call[bool](m.t, c, "update_row", clusterName, name, data)
		}
		m.want = append(m.want, name)
	}
}

// save returns the names that the save has.
func (m *names) save(through *process) []string {
	if paths := call[map[string]string](m.t, dial(m.t, through.addr), "save", clusterName, "nightly"); len(paths) != 3 {
		m.t.Fatalf("the files are %v", paths)
	}
	return slices.Clone(m.want)
}

// load changes the model, and loads a save that has some names.
func (m *names) load(through *process, saved []string) {
	m.t.Helper()
	m.add()
	call[bool](m.t, dial(m.t, through.addr), "load", clusterName, "nightly")
	m.expect(saved)
}

func (m *names) expect(want []string) {
	m.t.Helper()
	c := dial(m.t, m.proxy.addr)
	var got []string
	if m.engine == "classifier" {
		got = slices.Sorted(maps.Keys(call[map[string]int](m.t, c, "get_labels", clusterName)))
	}
	for i := 1; i <= m.added && m.engine == "recommender"; i++ {
		name := fmt.Sprintf("n%03d", i)
		if row := call[[][]any](m.t, c, "decode_row", clusterName, name); len(row[1]) > 0 {
			got = append(got, name)
		}
	}

	if !slices.Equal(got, want) {
		m.t.Fatalf("the model has %v, want %v", got, want)
	}
	m.want = slices.Clone(want)
}

// awaitServers waits until the proxies call all three servers.
func (m *names) awaitServers(proxies []*process) {
	for _, p := range proxies {
		awaitServerCount(m.t, p, 3)
	}
}
