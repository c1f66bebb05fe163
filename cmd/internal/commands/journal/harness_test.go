package journal

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"
	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// server is a standalone server in the test's process.
type server struct {
	*rpc.Client
	typ    string
	dir    string // of saved models
	cancel context.CancelFunc
	result chan error
}

// serve starts a server with a state directory.
func serve(t *testing.T, typ, config, state string, change ...func(*learner.Options)) *server {
	t.Helper()
	s := &server{typ: typ, dir: t.TempDir(), result: make(chan error, 1)}
	path := filepath.Join(s.dir, "config.json")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	serving := make(chan struct{})
	factory, _ := engines.Lookup(typ)
	o := learner.Options{
		Type: typ, Program: "juba" + typ, Addr: "127.0.0.1", Port: 9199, Threads: 2, DataDir: s.dir,
		ConfigPath: path, Listener: l, State: state, Serving: func() { close(serving) },
	}
	for _, c := range change {
		c(&o)
	}
	n, err := learner.New(o, factory)
	if err != nil {
		t.Fatal(err)
	}
	var ctx context.Context
	ctx, s.cancel = context.WithCancel(context.Background())
	go func() { s.result <- n.Run(ctx) }()
	select {
	case <-serving:
	case err := <-s.result:
		t.Fatalf("the server does not start: %v", err)
	}
	if s.Client, err = rpc.Dial(t.Context(), l.Addr().String(), 20*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.stop(t) })
	return s
}

func (s *server) stop(t *testing.T) {
	if s.cancel == nil {
		return
	}
	s.Close()
	s.cancel()
	s.cancel = nil
	if err := <-s.result; err != nil {
		t.Error(err)
	}
}

// update makes random calls, some of which fail.
func (s *server) update(t *testing.T, calls *calltest.Source, n int) {
	t.Helper()
	for range n {
		c := calls.Update()
		var failed *rpc.RemoteError
		if _, err := s.Call(t.Context(), c.Method.Name, c.Params); err != nil && !errors.As(err, &failed) {
			t.Fatal(err)
		}
	}
}

// add adds a number to a key of a stat server.
func (s *server) add(t *testing.T, key string, value float64) {
	t.Helper()
	if _, err := s.CallArgs(t.Context(), "push", "", key, value); err != nil {
		t.Fatal(err)
	}
}

// sum returns the sum for a key of a stat server, or -1 if there is none.
func (s *server) sum(t *testing.T, key string) float64 {
	t.Helper()
	answer, err := s.CallArgs(t.Context(), "sum", "", key)
	if _, ok := errors.AsType[*rpc.RemoteError](err); ok {
		return -1
	}
	r := mpack.NewReader(answer)
	sum, invalid := r.Float64()
	if err := errors.Join(err, invalid); err != nil {
		t.Fatal(err)
	}
	return sum
}

// model returns the packed model.
func (s *server) model(t *testing.T) []byte {
	t.Helper()
	if _, err := s.CallArgs(t.Context(), "save", "", "test"); err != nil {
		t.Fatal(err)
	}
	f, err := modelfile.Read(filepath.Join(s.dir, "127.0.0.1_9199_"+s.typ+"_test.jubatus"))
	if err != nil {
		t.Fatal(err)
	}
	return f.User
}

// run runs the command for a state directory, and checks that it does not change that. The
// error is that of the command.
func run(t *testing.T, dir string, options ...string) (string, error) {
	t.Helper()
	before := contents(t, dir)
	out, err := execute(append(options, dir)...)
	if after := contents(t, dir); after != before {
		t.Errorf("%q has changed the state directory", options)
	}
	var exit cli.ExitCoder
	if err != nil && (!errors.As(err, &exit) || exit.ExitCode() != 1) {
		t.Errorf("%q: %v", options, err)
	}
	return out, err
}

func execute(args ...string) (string, error) {
	var out bytes.Buffer
	app := &cli.App{Writer: &out, Commands: []*cli.Command{Command()}, ExitErrHandler: func(*cli.Context, error) {}}
	err := app.Run(append([]string{"jubatus", "journal"}, args...))
	return out.String(), err
}

// must is like run for a command that succeeds.
func must(t *testing.T, dir string, options ...string) string {
	t.Helper()
	out, err := run(t, dir, options...)
	if err != nil {
		t.Fatalf("%q: %v", options, err)
	}
	return out
}

// contents returns the names and the content of all files in a directory.
func contents(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		all.WriteString(name + "\x00" + string(content) + "\x00")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}
