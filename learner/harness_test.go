package learner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/learner/engines/clustering"
	"github.com/jubatus/jubatus-go/learner/engines/graph"
	"github.com/jubatus/jubatus-go/learner/engines/nearestneighbor"
	"github.com/jubatus/jubatus-go/learner/engines/recommender"
	"github.com/jubatus/jubatus-go/learner/engines/regression"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestMain(m *testing.M) {
	need.Waiting()
	goleak.VerifyTestMain(m)
}

const (
	nodesDir   = "/jubatus/actors/classifier/test/nodes"
	activesDir = "/jubatus/actors/classifier/test/actives"
	configPath = "/jubatus/config/classifier/test"
	perceptron = `{"method":"perceptron","converter":{"num_rules":[{"key":"*","type":"num"}]}}`
	configText = "{ \"window_size\": 128 }\ntrailing junk\n" // of a stat server
)

// factories are the engines of test servers. That of type stat is a fake.
var factories = map[string]engine.Factory{
	"regression": regression.New,
	"classifier": classifier.New, "clustering": clustering.New,
	"graph": graph.New, "nearest_neighbor": nearestneighbor.New, "recommender": recommender.New, "stat": newSums,
}

// journal is a log that tests look into.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

func (j *journal) count(line string) int { return strings.Count(j.String(), line) }

// logger writes "LEVEL message" lines, attributes left out.
func (j *journal) logger() *slog.Logger { return slog.New(&plain{w: j}) }

type plain struct{ w io.Writer }

func (p *plain) Enabled(context.Context, slog.Level) bool { return true }
func (p *plain) WithAttrs([]slog.Attr) slog.Handler       { return p }
func (p *plain) WithGroup(string) slog.Handler            { return p }
func (p *plain) Handle(_ context.Context, r slog.Record) error {
	level := r.Level.String()
	if r.Level == daemon.LevelFatal {
		level = "FATAL"
	}
	_, err := fmt.Fprintf(p.w, "%s %s\n", level, r.Message)
	return err
}

// inOrder makes sure that the log has these texts, in this order.
func (j *journal) inOrder(t *testing.T, texts ...string) {
	t.Helper()
	all := j.String()
	rest := all
	for _, text := range texts {
		_, after, found := strings.Cut(rest, text)
		if !found {
			t.Fatalf("the log lacks %q, or has it in another place:\n%s", text, all)
		}
		rest = after
	}
}

// running is a server that is running or starting.
type running struct {
	*Server
	coordinator *coordtest.FakeClient // nil: standalone
	log         *journal
	client      *rpc.Client
	cancel      context.CancelFunc
	result      chan error
}

// prepare makes a standalone server of type stat, on a free port, that does not run
// yet.
func prepare(t testing.TB, change ...func(*Options)) *running {
	t.Helper()
	l := nettest.Listen(t, 0)
	r := &running{log: &journal{}, result: make(chan error, 1)}
	o := Options{
		Type: "stat", Program: "/usr/bin/jubastat", Version: "1.1.1",
		Addr: "127.0.0.1", Bind: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port,
		Threads: 2, Timeout: 10 * poll.Limit, // connections of tests may be idle for long
		DataDir:  t.TempDir(),
		Log:      r.log.logger(),
		Listener: l, Dial: nettest.Dialer(t),
	}
	configFile(t, configText)(&o)
	for _, c := range change {
		c(&o)
	}
	var err error
	if r.Server, err = New(o, factories[o.Type]); err != nil {
		t.Fatal(err)
	}
	return r
}

// start runs a standalone server until the test ends.
func start(t *testing.T, change ...func(*Options)) *running {
	t.Helper()
	r := prepare(t, change...)
	r.run(t)
	return r
}

// prepareMember makes a server of the cluster classifier/test that does not run
// yet. MIX does not start by itself.
func prepareMember(t testing.TB, service *coordtest.Fake, change ...func(*Options)) *running {
	t.Helper()
	var coordinator *coordtest.FakeClient
	r := prepare(t, append([]func(*Options){func(o *Options) {
		o.Type, o.Program, o.ConfigPath, o.Threads = "classifier", "jubaclassifier", "", 1
		o.Connect = func(context.Context) (coord.Coordinator, error) { return coordinator, nil }
		o.Coordinator, o.ZooKeeperTimeout, o.Name = "fake", 10, "test"
		o.Settings = mix.Settings{Mixer: mix.LinearMixer, InterconnectTimeout: 10}
	}}, change...)...)
	coordinator = service.Open()
	t.Cleanup(func() { coordinator.Close() })
	r.coordinator = coordinator
	return r
}

// startMember runs a server of a cluster until the test ends and waits until it is
// active.
func startMember(t testing.TB, service *coordtest.Fake, change ...func(*Options)) *running {
	t.Helper()
	r := prepareMember(t, service, change...)
	r.run(t)
	r.waitActive(t, service)
	return r
}

// run runs a server until the test ends.
func (r *running) run(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	go func() { r.result <- r.Run(ctx) }()
	t.Cleanup(func() { r.stop(t) })
	poll.Until(t, "RPC server startup", func() bool { return r.log.count("RPC server startup") > 0 })
	r.client = r.dial(t)
}

// fails runs a server that must not start.
func (r *running) fails(t *testing.T) {
	t.Helper()
	var exit *daemon.ExitError
	if err := r.Run(t.Context()); !errors.As(err, &exit) || exit.Code != 1 || exit.Message == "" {
		t.Errorf("Run = %v, want a *daemon.ExitError with code 1", err)
	}
	if r.log.count("startup") > 0 {
		t.Errorf("it started:\n%s", r.log)
	}
}

func (r *running) waitActive(t testing.TB, service *coordtest.Fake) {
	t.Helper()
	look := service.Open()
	defer look.Close()
	poll.Until(t, r.opts.serverID()+" is active and current", func() bool {
		_, err := look.Get(t.Context(), coord.ActivePath(r.opts.Type, r.opts.Name, r.cluster.self))
		// The entry exists before the server has received the answer that says so.
		return err == nil && r.status(t)["linear_mixer.is_obsolete"] == "0" && r.cluster.mixer.Active()
	})
	// Its first MIX could include some of the next updates.
	poll.Until(t, r.opts.serverID()+" has mixed", func() bool { return r.log.count(".... mix done") > 0 })
}

// stop stops the server gracefully. A second stop does nothing.
func (r *running) stop(t testing.TB) {
	t.Helper()
	r.cancel()
	r.wait(t)
}

// wait waits for the end of the server, which must be a graceful one.
func (r *running) wait(t testing.TB) {
	t.Helper()
	select {
	case err, ok := <-r.result:
		if ok {
			close(r.result)
			if err != nil {
				t.Errorf("Run = %v", err)
			}
		}
	case <-time.After(poll.Limit):
		t.Errorf("the node does not stop:\n%s", r.log)
	}
}

func (r *running) addr() string { return fmt.Sprintf("127.0.0.1:%d", r.opts.Port) }

func (r *running) dial(t testing.TB) *rpc.Client {
	t.Helper()
	return nettest.Client(t, r.addr())
}

// call calls a method and returns its result or the text of its error.
func (r *running) call(t testing.TB, method string, args ...any) (v goldentest.Value, failure string) {
	t.Helper()
	b, err := r.client.CallArgs(t.Context(), method, args...)
	if err != nil {
		return nil, err.Error()
	}
	if v, err = goldentest.Decode(b); err != nil {
		t.Fatal(err)
	}
	return v, ""
}

// must calls a method that must succeed.
func (r *running) must(t testing.TB, method string, args ...any) goldentest.Value {
	t.Helper()
	v, failure := r.call(t, method, args...)
	if failure != "" {
		t.Fatalf("%s: %s", method, failure)
	}
	return v
}

// train trains one label with one number.
func (r *running) train(t testing.TB, label, key string, x float64) {
	t.Helper()
	r.must(t, "train", "", []any{[]any{label, []any{[]any{}, []any{[]any{key, x}}, []any{}}}})
}

func (r *running) labels(t testing.TB) string {
	t.Helper()
	return goldentest.Show(r.must(t, "get_labels", ""))
}

func (r *running) mix(t testing.TB) {
	t.Helper()
	if v := r.must(t, "do_mix"); v != true {
		t.Fatalf("do_mix = %v\n%s", v, r.log)
	}
}

// status is the inner map of get_status, whose keys are sorted.
func (r *running) status(t testing.TB) map[string]string {
	t.Helper()
	all := r.must(t, "get_status", "").(goldentest.Map)
	if len(all) != 1 || all[0].Key != r.opts.serverID() {
		t.Fatalf("get_status = %v", all)
	}
	status := map[string]string{}
	var keys []string
	for _, e := range all[0].Value.(goldentest.Map) {
		keys = append(keys, e.Key.(string))
		status[e.Key.(string)] = e.Value.(string)
	}
	if !slices.IsSorted(keys) || len(status) != len(keys) {
		t.Fatalf("keys of get_status: %v", keys)
	}
	return status
}

// caller returns the server as a goldentest.Caller.
func (r *running) caller(t testing.TB) goldentest.Caller {
	return func(method string, params []byte) ([]byte, error) {
		args := mpack.NewReader(params)
		n, err := args.ArrayHeader()
		if err != nil {
			return nil, err
		}
		b := mpack.AppendArrayHeader(nil, n+1)
		b = mpack.AppendRaw(b, "test")
		b = append(b, args.Rest()...)
		result, err := r.client.Call(t.Context(), method, b)
		if remote, ok := errors.AsType[*rpc.RemoteError](err); ok {
			v, err := goldentest.Decode(remote.Object)
			if err != nil {
				return nil, err
			}
			return nil, &goldentest.CallError{Object: v}
		}
		return result, err
	}
}

// newService returns a coordination service with a configuration for the cluster
// classifier/test, unless that is empty.
func newService(t testing.TB, cfg string) *coordtest.Fake {
	t.Helper()
	service := coordtest.NewFake()
	c := service.Open()
	defer c.Close()
	if err := coord.Prepare(t.Context(), c, "classifier", "test"); err != nil {
		t.Fatal(err)
	}
	if cfg != "" {
		if err := coord.WriteConfig(t.Context(), c, "classifier", "test", []byte(cfg)); err != nil {
			t.Fatal(err)
		}
	}
	return service
}

// configFile gives a server its own configuration.
func configFile(t testing.TB, text string) func(*Options) {
	path := filepath.Join(t.TempDir(), "own.json")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(o *Options) { o.ConfigPath = path }
}

func children(t testing.TB, service *coordtest.Fake, path string) string {
	t.Helper()
	c := service.Open()
	defer c.Close()
	names, err := c.Children(context.Background(), path)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(names)
}
