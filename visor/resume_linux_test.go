package visor

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// Servers return with their own options and the agent's current ones.
func TestResumeWithOtherOptions(t *testing.T) {
	s := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir(), Resume: true}
	first := newMachine(t, s, func(a *Agent) { a.Where = []string{"--tls", "/dir", "--cluster", "a:1"} })
	o := DefaultStartOptions()
	o.Threads = 7
	if code := first.call(MethodStart, AppendStart(nil, "jubastat/a", 1, o)); code != 0 {
		t.Fatal(code)
	}
	port := first.child().Port
	served(t, port)
	first.end()

	where := []string{"--tls", "/link", "--cluster", "a:1", "--plain", "127.0.0.0/8=read"}
	newMachine(t, s, func(a *Agent) { a.Where = where })
	want := o.buildServerCommandLine("jubastat", "a", port, where, []string{"-b", "127.0.0.1"})
	if got := served(t, port).Args; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestServersOfAnotherClusterAreSetAside(t *testing.T) {
	s := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir(), Resume: true}
	first := newMachine(t, s)
	first.start("a", 1)
	served(t, first.child().Port)
	first.end()
	before := readText(t, first.state.path)

	second := newMachine(t, s, func(a *Agent) { a.Where = []string{"-z", "elsewhere:2181"} })
	if list := second.list(); len(list) > 0 || !second.log.has("it belongs to another cluster, at nowhere:2181") {
		t.Errorf("no warning, or children: %+v", list)
	}
	if got := readText(t, first.state.path+".old"); got != before {
		t.Errorf("the copy is %s", got)
	}
}

func TestStateFileOfLaterVersion(t *testing.T) {
	o := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir()}.options()
	o.Log = slog.New(slog.DiscardHandler)
	a := New(o)
	const text = `{"version": 3, "children": {}}`
	if err := os.WriteFile(a.state.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := a.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "version 3") {
		t.Errorf("got %v", err)
	}
	if got := readText(t, a.state.path); got != text {
		t.Errorf("the file has changed: %s", got)
	}
}
