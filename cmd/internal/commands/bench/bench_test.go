package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/urfave/cli/v2"
	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(envtest.Isolate(m)) }

// execute runs the command and returns its exit code and output. The package cli
// has global variables, so it must not run in parallel.
func execute(args ...string) (code int, stdout, stderr string) {
	var out, diag bytes.Buffer
	app := &cli.App{
		Name: "jubatus", Writer: &out, ErrWriter: &diag,
		Commands: []*cli.Command{Command()}, ExitErrHandler: func(*cli.Context, error) {},
	}
	err := app.Run(append([]string{"jubatus", "bench"}, args...))
	if exit, ok := errors.AsType[cli.ExitCoder](err); ok {
		code = exit.ExitCode()
		diag.WriteString(exit.Error())
	} else if err != nil {
		code = -1
		diag.WriteString(err.Error())
	}
	return code, out.String(), diag.String()
}

// measure runs the command successfully and returns its report.
func measure(t *testing.T, args ...string) *report {
	t.Helper()
	code, stdout, stderr := execute(append([]string{"--format", "json", "--warmup", "0"}, args...)...)
	if code != 0 {
		t.Fatalf("%q: code %d, %s", args, code, stderr)
	}
	p := new(report)
	if err := json.Unmarshal([]byte(stdout), p); err != nil {
		t.Fatalf("%v\n%s", err, stdout)
	}
	return p
}

// fake answers like a classifier without learning anything.
type fake struct {
	addr   string
	calls  atomic.Int64
	stall  atomic.Int64 // the number of the call at which all calls begin to wait
	mu     sync.RWMutex
	status map[string]string

	unsupported atomic.Bool // whether classify fails
}

const stalled = 200 * time.Millisecond

func serveFake(t *testing.T) *fake {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &fake{addr: l.Addr().String(), status: map[string]string{"type": "classifier", "is_standalone": "1", "update_count": "0"}}
	s := rpc.NewServer(rpc.Options{})
	s.Handle("get_status", func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
		args := mpack.NewReader(r.Params)
		if err := args.Tuple(1); err != nil {
			return out, err
		}
		if name, err := args.String(); err != nil || name != "" {
			return out, errors.New("no server found: /jubatus/actors/classifier/" + name)
		}
		out = mpack.AppendRaw(mpack.AppendMapHeader(out, 1), "here")
		out = mpack.AppendMapHeader(out, len(f.status))
		for key, value := range f.status {
			out = mpack.AppendRaw(mpack.AppendRaw(out, key), value)
		}
		return out, nil
	})
	answer := func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		if f.calls.Add(1) == f.stall.Load() {
			f.mu.Lock()
			time.Sleep(stalled)
			f.mu.Unlock()
		}
		f.mu.RLock()
		defer f.mu.RUnlock()
		return mpack.AppendNil(out), nil
	}
	s.Handle("train", answer)
	s.Handle("classify", func(ctx context.Context, r *rpc.Request, out []byte) ([]byte, error) {
		if f.unsupported.Load() {
			return out, errors.New("unsupported method")
		}
		return answer(ctx, r, out)
	})
	s.Handle("get_labels", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		if f.calls.Add(1) > 1 {
			return out, errors.New("on purpose")
		}
		return mpack.AppendNil(out), nil
	})
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-served; !errors.Is(err, rpc.ErrServerClosed) {
			t.Error(err)
		}
	})
	return f
}

// A closed loop counts every call that the server answers.
func TestClosedLoop(t *testing.T) {
	f := serveFake(t)
	p := measure(t, "--duration", "100ms", "--connections", "3", "--pipeline", "2", f.addr)
	before := examples + int64(len(p.Methods)) // training, and one call of each method
	if served := f.calls.Load() - before; p.Calls != served || p.Calls < 10 || p.Failed != 0 || !p.KeptUp {
		t.Errorf("%d calls, but the server answered %d; %d errors", p.Calls, served, p.Failed)
	}
	var inBuckets, ofMethods int64
	for _, b := range p.Buckets {
		inBuckets += b.Calls
	}
	for _, m := range p.Methods {
		ofMethods += m.Calls
	}
	if inBuckets != p.Calls || ofMethods != p.Calls || len(p.Methods) != 2 {
		t.Errorf("%d calls, %d in buckets, %d of the methods %+v", p.Calls, inBuckets, ofMethods, p.Methods)
	}
	if !(0 < p.P50 && p.P50 <= p.P99 && p.P99 <= p.Max && p.Max < 10) {
		t.Errorf("p50 %v, p99 %v, max %v", p.P50, p.P99, p.Max)
	}
}

// The measured time can pass before the first call is sent, as on a busy machine. That call still counts.
func TestTimePassesBeforeTheFirstCall(t *testing.T) {
	f := serveFake(t)
	p := measure(t, "--duration", "10ns", f.addr)
	before := examples + int64(len(p.Methods))
	if served := f.calls.Load() - before; p.Calls == 0 || p.Calls != served {
		t.Errorf("%d calls, and the server answered %d", p.Calls, served)
	}
}

// While a server stalls, the calls of an open loop continue to be due, and their
// latencies include the wait.
func TestOpenLoop(t *testing.T) {
	need.Long(t)
	f := serveFake(t)
	f.stall.Store(examples + 100)
	p := measure(t, "--duration", "600ms", "--rate", "500", "--connections", "2", f.addr)
	if int(p.Calls)+p.Unsent != 300 { // on a busy machine, the time can end before the last ones are sent
		t.Errorf("%d calls, %d not sent; want 300", p.Calls, p.Unsent)
	}
	// A third of the calls were due while the server did not answer.
	if p.P99 < 0.8*stalled.Seconds() || p.P90 < 0.4*stalled.Seconds() {
		t.Errorf("p90 %v, p99 %v, although the server stalled", p.P90, p.P99)
	}
}

// A server that is too slow is reported.
func TestTooSlow(t *testing.T) {
	need.Long(t)
	f := serveFake(t)
	f.stall.Store(examples + 10)
	code, stdout, stderr := execute("--duration", "50ms", "--warmup", "0", "--rate", "1000", f.addr)
	if code != 0 || !strings.Contains(stdout, "did not keep up with 1000 calls a second") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

// A model that may be in use is only read.
func TestModelInUse(t *testing.T) {
	f := serveFake(t)
	f.status["update_count"] = "5"
	if p := measure(t, "--duration", "10ms", f.addr); len(p.Methods) != 1 || p.Methods[0].Method != "classify" || p.Settings.Write {
		t.Errorf("%+v", p)
	}
	if code, _, stderr := execute("--method", "train", f.addr); code != outcome.ExitUsage || !strings.Contains(stderr, "add --write") {
		t.Errorf("train: code %d, %s", code, stderr)
	}
	if p := measure(t, "--duration", "10ms", "--write", "--method", "train", f.addr); p.Methods[0].Method != "train" {
		t.Errorf("%+v", p)
	}
}

// Methods that a configuration does not support are left out.
func TestUnsupportedMethod(t *testing.T) {
	need.Long(t)
	f := serveFake(t)
	f.unsupported.Store(true)
	if p := measure(t, "--duration", "10ms", f.addr); len(p.Methods) != 1 || p.Methods[0].Method != "train" || p.Failed != 0 {
		t.Errorf("%+v", p)
	}
	code, _, stderr := execute("--method", "classify", f.addr)
	if code != outcome.ExitRemote || !strings.Contains(stderr, "classify: unsupported method") {
		t.Errorf("classify: code %d, %s", code, stderr)
	}
}

func TestErrors(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	unreachable := closed.Addr().String()
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	f := serveFake(t)
	data := filepath.Join(t.TempDir(), "data")
	if err := os.WriteFile(data, []byte(`{"text": "a"}`+"\n\n[5]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		args string
		code int
		want string
	}{
		{"", outcome.ExitUsage, "ADDR"},
		{f.addr + " --wirte", outcome.ExitUsage, "there is no option --wirte"},
		{f.addr + " -r 0", outcome.ExitUsage, "rate must be"},
		{unreachable + " --write", outcome.ExitNoAnswer, "connection refused"},
		{unreachable, outcome.ExitNoAnswer, "connection refused"},
		{f.addr + " news", outcome.ExitUsage, `no running server of a cluster named "news"`},
		{"--method classif " + f.addr, outcome.ExitUsage, "did you mean classify?"},
		{"--method set_label " + f.addr, outcome.ExitUsage, "give them with --data"},
		{"--method classify --data none " + f.addr, outcome.ExitUsage, "no such file"},
		{"--method classify --data " + data + " " + f.addr, outcome.ExitUsage, data + ":3: "},
		{"--data " + data + " " + f.addr, outcome.ExitUsage, "data needs a method"},
		{"--rate 0 " + f.addr, outcome.ExitUsage, "rate must be"},
		{"--rate NaN " + f.addr, outcome.ExitUsage, "rate must be"},
		{"--connections 0 " + f.addr, outcome.ExitUsage, "must be at least 1"},
		{"--format xml " + f.addr, outcome.ExitUsage, "text or json"},
	} {
		code, stdout, stderr := execute(strings.Fields(test.args)...)
		if code != test.code || stdout != "" || !strings.Contains(stderr, test.want) {
			t.Errorf("%s: code %d, stdout %q, stderr %q", test.args, code, stdout, stderr)
		}
	}
}

// Errors of the server during the measurement are counted by their text.
func TestFailures(t *testing.T) {
	f := serveFake(t)
	data := filepath.Join(t.TempDir(), "data")
	if err := os.WriteFile(data, []byte("[]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := execute("--duration", "10ms", "--warmup", "0", "--method", "get_labels", "--data", data, f.addr)
	if code != outcome.ExitRemote || !strings.Contains(stdout, "on purpose") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

// The generated calls suit every type of server.
func TestEngines(t *testing.T) {
	need.Long(t)
	for _, s := range service.Services() {
		t.Run(s.Type, func(t *testing.T) {
			pattern := "*.json"
			if s.Type == "clustering" {
				pattern = "kmeans.json" // others are slow or have no centers
			}
			configs, err := filepath.Glob("../../../../docs/examples/" + s.Type + "/" + pattern)
			if err != nil || len(configs) == 0 {
				t.Fatalf("%d configurations, %v", len(configs), err)
			}
			config, err := os.ReadFile(configs[0])
			if err != nil {
				t.Fatal(err)
			}
			server, err := servertest.Start(s.Type, string(config), t.TempDir(), "")
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := server.Stop(); err != nil {
					t.Error(err)
				}
			}()
			p := measure(t, "--duration", "50ms", "--words", "3", server.Addr)
			if p.Calls == 0 || p.Failed > 0 || !p.Settings.Write || len(p.Methods) < 2 {
				t.Errorf("%d calls of %d methods, %v", p.Calls, len(p.Methods), p.Errors)
			}
			for _, o := range engines[s.Type].operations {
				if _, ok := s.Method(o.method); !ok {
					t.Errorf("there is no method %s", o.method)
				}
			}
			// Now the server has data.
			if s.Type == "graph" || s.Type == "stat" {
				return
			}
			if p := measure(t, "--duration", "10ms", "--words", "3", server.Addr); p.Settings.Write {
				t.Error("the server seems to be empty")
			}
		})
	}
}
