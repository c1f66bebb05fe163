package mix

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// table is a mixable of rows that are never removed. Its messages are lists of
// their names.
type table struct {
	engine.Mixable
	rows map[string]bool
}

func (t *table) PullArgument(b []byte) []byte { return appendNames(b, t.rows) }

func (t *table) Pull(argument *mpack.Reader, b []byte) ([]byte, error) {
	has, err := readNames(argument)
	if err != nil {
		return nil, err
	}
	lacks := maps.Clone(t.rows)
	maps.DeleteFunc(lacks, func(name string, _ bool) bool { return has[name] })
	return appendNames(b, lacks), nil
}

func (t *table) Push(diff *mpack.Reader) error {
	rows, err := readNames(diff)
	maps.Copy(t.rows, rows)
	return err
}

func appendNames(b []byte, names map[string]bool) []byte {
	b = mpack.AppendArrayHeader(b, len(names))
	for _, name := range slices.Sorted(maps.Keys(names)) {
		b = mpack.AppendRaw(b, name)
	}
	return b
}

func readNames(r *mpack.Reader) (map[string]bool, error) {
	names := map[string]bool{}
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, errors.New("bad diff_object")
	}
	for range n {
		name, err := r.String()
		if err != nil {
			return nil, err
		}
		names[name] = true
	}
	return names, nil
}

// testNode is a server with nothing but an engine and a mixer.
type testNode struct {
	Server
	mixer Mixer
}

// tableNode is a server whose model is one table, and something that cannot be
// pushed.
type tableNode struct {
	*testNode
	table *table
}

func (n *tableNode) add(rows ...string) {
	n.Model.Lock()
	defer n.Model.Unlock()
	for _, r := range rows {
		n.table.rows[r] = true
	}
}

func (n *tableNode) has(rows string) bool {
	n.Model.RLock()
	defer n.Model.RUnlock()
	return strings.Join(slices.Sorted(maps.Keys(n.table.rows)), " ") == rows
}

// mixes is an engine with only the methods that mixers use.
type mixes struct {
	engine.Engine
	parts []engine.Mixable
}

func (m mixes) Mixables() []engine.Mixable { return m.parts }

// startTable runs a server with a table of these rows until the test ends.
func startTable(t testing.TB, service *coordtest.Fake, mixer string, rows ...string) *tableNode {
	t.Helper()
	x := &table{rows: map[string]bool{}}
	for _, r := range rows {
		x.rows[r] = true
	}
	return &tableNode{startNode(t, service, mixer, mixes{parts: []engine.Mixable{struct{ engine.Mixable }{}, x}}), x}
}

// startNode runs a server, which sends tiny parts, until the test ends.
func startNode(t testing.TB, service *coordtest.Fake, mixer string, e engine.Engine) *testNode {
	t.Helper()
	return startServing(t, service, mixer, e, 16, direct)
}

// direct is for startServing: other servers reach the mixer's server.
func direct(s *rpc.Server) *rpc.Server { return s }

// startServing is like startNode, with the size of the parts. Other servers reach a server that
// serving returns, given the one with the mixer's methods.
func startServing(t testing.TB, service *coordtest.Fake, mixer string, e engine.Engine, size int, serving func(*rpc.Server) *rpc.Server) *testNode {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	id := coord.Identity{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port}
	log := slog.New(slog.DiscardHandler)
	look := service.Open()
	n := &testNode{Server: Server{
		Type: "t", Name: "n", Self: id,
		Coordinator: look, Presence: coord.NewPresence(look, log), View: coord.NewView(look, log),
		Engine: e, Model: new(sync.RWMutex), RPC: rpc.NewServer(rpc.Options{}), Log: log,
		FinishUpdates: func(context.Context) {},
	}}
	if n.mixer, err = New(Settings{Mixer: mixer, InterconnectTimeout: int(poll.Limit.Seconds())}, n.Server); err != nil {
		t.Fatal(err)
	}
	switch m := n.mixer.(type) {
	case *linearMixer:
		m.transfers.partSize = size
	case *pushMixer:
		m.transfers.partSize = size
	}
	server := serving(n.RPC)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	if err := n.Presence.Add(t.Context(), coord.NodePath("t", "n", id), nil); err != nil {
		t.Fatal(err)
	}
	if err := coord.CreateDirs(t.Context(), look, coord.MasterLockPath("t", "n")); err != nil {
		t.Fatal(err)
	}
	if err := n.mixer.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		n.mixer.Stop()
		n.mixer.Stop() // twice is fine
		n.Presence.Close(context.Background())
		n.View.Close()
		look.Close()
		server.Close()
		<-served
	})
	poll.Until(t, "the node is active", func() bool { return n.active(t) })
	return n
}

func (n *testNode) active(t testing.TB) bool {
	actives, err := n.Coordinator.Children(t.Context(), coord.ActivesPath("t", "n"))
	return err == nil && slices.Contains(actives, n.Self.String())
}

func (n *testNode) call(t testing.TB, method string, args ...any) ([]byte, error) {
	t.Helper()
	c, err := rpc.Dial(t.Context(), n.Self.Addr(), poll.Limit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.CallArgs(t.Context(), method, args...)
}

func (n *testNode) mix(t testing.TB) {
	t.Helper()
	if b, err := n.call(t, "do_mix"); err != nil || string(b) != "\xc3" {
		t.Fatalf("do_mix = %x, %v", b, err)
	}
}

func TestPushMixers(t *testing.T) {
	for _, mixer := range []string{RandomMixer, BroadcastMixer, SkipMixer} {
		t.Run(mixer, func(t *testing.T) {
			service := coordtest.NewFake()
			a := startTable(t, service, mixer, "a")
			b := startTable(t, service, mixer, "b") // exchanges as it starts
			if !a.has("a b") || !b.has("a b") {
				t.Errorf("a has %v, b has %v", a.table.rows, b.table.rows)
			}
			a.add("c")
			a.mixer.Updated(1)
			b.mix(t)
			if !b.has("a b c") {
				t.Errorf("b has %v", b.table.rows)
			}
			status := map[string]string{}
			a.mixer.Status(func(k, v string) { status[k] = v })
			if len(status) != 2 || status["push_mixer.count"] != "0" || status["push_mixer.ticktime"] == "" {
				t.Errorf("status %v", status)
			}
		})
	}
}

// The recorded conversation of one exchange, except for the content of rows.
func TestPushMethods(t *testing.T) {
	service := coordtest.NewFake()
	a := startTable(t, service, BroadcastMixer, "x", "y")
	tests := []struct {
		name, method string
		args         []any
		want         string // the answer, or the error's text
	}{
		{"argument", "get_pull_argument", []any{0}, "\xa6\x91\x92\xa1x\xa1y"},
		{"argument of nothing", "get_pull_argument", nil, "argument error"},
		{"argument of text", "get_pull_argument", []any{"x"}, "argument error"},
		{"pull all", "pull", []any{"\x91\x90"}, "\xa6\x91\x92\xa1x\xa1y"},
		{"pull some", "pull", []any{"\x91\x91\xa1x"}, "\xa4\x91\x91\xa1y"},
		{"pull nothing", "pull", nil, "argument error"},
		{"pull a number", "pull", []any{1}, "argument mismatch"},
		{"pull another length", "pull", []any{"\x90"}, "pull array failed"},
		{"pull garbage", "pull", []any{"\xc1"}, "parse error"},
		{"pull other types", "pull", []any{"\x91\x91\x01"}, "argument error"},
		{"push", "push", []any{"\x91\x91\xa1z"}, "\x00"},
		{"push a number", "push", []any{1}, "argument mismatch"},
		{"push another length", "push", []any{"\x92\x90\x90"}, "push failed"},
		{"push nothing", "push", []any{"\x91\x90"}, "\x00"},
		{"push what is no list", "push", []any{"\x91\x01"}, "bad diff_object"},
		{"linear", "get_diff", []any{0}, "no method error"},
	}
	for _, tt := range tests {
		b, err := a.call(t, tt.method, tt.args...)
		got := string(b)
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
	if !a.has("x y z") {
		t.Errorf("it has %v", a.table.rows)
	}
}

// A peer that does not answer does not affect exchanges with others, and a server
// that shuts down shares its rows.
func TestPushFaultsAndDrain(t *testing.T) {
	service := coordtest.NewFake()
	a := startTable(t, service, BroadcastMixer, "a")
	b := startTable(t, service, BroadcastMixer, "b")
	closed, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	id := coord.Identity{Host: "127.0.0.1", Port: closed.Addr().(*net.TCPAddr).Port}
	closed.Close()
	if _, err := a.Coordinator.Create(t.Context(), coord.NodePath("t", "n", id), nil, coord.Ephemeral); err != nil {
		t.Fatal(err)
	}
	a.add("c")
	a.mixer.Updated(1)
	a.mix(t)
	if delay := a.mixer.Stats().Delay; !b.has("a b c") || delay != 0 {
		t.Errorf("b has %v, and a reports a delay of %v", b.table.rows, delay)
	}
	a.add("d")
	a.mixer.Updated(1)
	poll.Until(t, "the update ages", func() bool { return a.mixer.Stats().Delay > 0 })
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	a.mixer.Drain(ctx)
	if !b.has("a b c d") {
		t.Errorf("b has %v", b.table.rows)
	}
	actives, err := b.Coordinator.Children(t.Context(), coord.ActivesPath("t", "n"))
	if err != nil || len(actives) != 1 {
		t.Errorf("active are %v, %v", actives, err)
	}
}

// Only mixers that support the methods register them.
func TestPushRefusesOtherModels(t *testing.T) {
	for _, mixer := range []string{RandomMixer, BroadcastMixer, SkipMixer} {
		n := Server{Engine: mixes{parts: newModel("a").mixables()}, RPC: rpc.NewServer(rpc.Options{})}
		want := mixer + " does not support this configuration"
		if m, err := New(Settings{Mixer: mixer}, n); m != nil || fmt.Sprint(err) != want {
			t.Errorf("New = %v, %v", m, err)
		}
		if _, err := n.RPC.Call(t.Context(), "push", nil); !errors.Is(err, rpc.ErrMethodNotFound) {
			t.Error("it has taken the method push")
		}
	}
	if err := Known("mixer"); fmt.Sprint(err) != "unsupported mix type (mixer)" {
		t.Errorf("Known = %v", err)
	}
	if m, err := New(Settings{Mixer: "mixer"}, Server{}); m != nil || err == nil {
		t.Errorf("New = %v, %v", m, err)
	}
}
