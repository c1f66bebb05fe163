package learner_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// server is a standalone server in the test's process.
type server struct {
	client *rpc.Client
	dir    string       // of saved models
	log    bytes.Buffer // to be read after stop
	cancel context.CancelFunc
	result chan error
}

// begin and later are the times of servers. The models of some engines depend on the time at
// which data arrive, and answers on the hour and the day of the week.
var (
	begin = time.Date(2026, 1, 7, 12, 0, 0, 0, time.UTC)
	later = begin.Add(52 * 7 * 24 * time.Hour)
)

// serve starts a server with a state directory, unless that is empty.
func serve(t testing.TB, typ, config, state string, now time.Time, change ...func(*learner.Options)) *server {
	t.Helper()
	s, err := start(t, typ, config, state, now, change...)
	if err != nil {
		t.Fatalf("the server does not start: %v", err)
	}
	return s
}

// start is like serve, but returns the error of a server that does not start.
func start(t testing.TB, typ, config, state string, now time.Time, change ...func(*learner.Options)) (*server, error) {
	t.Helper()
	s := &server{dir: t.TempDir(), result: make(chan error, 1)}
	path := filepath.Join(s.dir, "config.json")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	serving := make(chan struct{})
	factory, _ := engines.Lookup(typ)
	o := learner.Options{
		Type: typ, Program: "juba" + typ, Addr: "127.0.0.1", Port: 9199, Threads: 2,
		DataDir: s.dir, ConfigPath: path, Listener: l, State: state, Log: slog.New(slog.NewTextHandler(&s.log, nil)),
		Now: func() time.Time { return now }, Serving: func() { close(serving) },
		CheckpointPeriod: math.MaxInt64, // with a clock in the past, a checkpoint would be overdue at once
	}
	for _, c := range change {
		c(&o)
	}
	srv, err := learner.New(o, factory)
	if err != nil {
		t.Fatal(err)
	}
	var ctx context.Context
	ctx, s.cancel = context.WithCancel(context.Background())
	go func() { s.result <- srv.Run(ctx) }()
	t.Cleanup(func() { s.stop(t) })
	select {
	case <-serving:
	case err := <-s.result:
		return nil, err
	}
	if s.client, err = rpc.Dial(t.Context(), l.Addr().String(), 20*time.Second); err != nil {
		t.Fatal(err)
	}
	return s, nil
}

func (s *server) stop(t testing.TB) {
	if s.client == nil {
		return
	}
	s.client.Close()
	s.client = nil
	s.cancel()
	if err := <-s.result; err != nil {
		t.Error(err)
	}
}

// do makes a call and returns the answer or the error.
func (s *server) do(t *testing.T, c calltest.Call) []byte {
	t.Helper()
	answer, err := s.client.Call(t.Context(), c.Method.Name, c.Params)
	if _, ok := errors.AsType[*rpc.RemoteError](err); ok {
		return mpack.AppendRaw(nil, err.Error())
	}
	if err != nil {
		t.Fatalf("%s: %v", c.Method.Name, err)
	}
	return bytes.Clone(answer)
}

// model returns the packed model.
func (s *server) model(t *testing.T) []byte {
	t.Helper()
	if _, err := s.client.CallArgs(t.Context(), "save", "", "test"); err != nil {
		t.Fatal(err)
	}
	paths := goldentest.Glob(t, filepath.Join(s.dir, "*_test.jubatus"))
	f, err := modelfile.Read(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	return f.User
}

// crash returns a copy of a state directory: what a server leaves that is killed now. It also
// has the beginning of a record.
func crash(t *testing.T, state string) string {
	t.Helper()
	dir := learner.CopyState(t, state)
	segments := goldentest.Glob(t, filepath.Join(dir, "journal-*"))
	f, err := os.OpenFile(slices.Max(segments), os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		_, err = f.Write([]byte{100, 0, 0, 0, 1, 2, 3})
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// A server that is killed and restarted has the model of one that was given exactly the calls
// that were answered, whichever engine it runs.
func TestKilledServersRememberAll(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for _, path := range goldentest.Sample(t, "../docs/examples/*/*.json") {
		typ, name := filepath.Base(filepath.Dir(path)), strings.TrimSuffix(filepath.Base(path), ".json")
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		config := strings.NewReplacer(`"bucket_size": 1000`, `"bucket_size": 60`, `"bucket_size": 100`, `"bucket_size": 60`,
			`"compressed_bucket_size": 100`, `"compressed_bucket_size": 5`, `"bicriteria_base_size": 10`, `"bicriteria_base_size": 2`,
		).Replace(string(text))
		t.Run(typ+"/"+name, func(t *testing.T) {
			t.Parallel()
			remembers(t, typ, config, slices.Contains([]string{"cosine", "euclid"}, name))
		})
	}
}

func remembers(t *testing.T, typ, config string, rounded bool) {
	order, tolerance := goldentest.AsIs, 0.0
	if rounded { // loading a checkpoint changes the order in which features are added up
		order, tolerance = goldentest.Set, 1e-9
	}
	state := filepath.Join(t.TempDir(), "state")
	plain, durable := serve(t, typ, config, "", begin), serve(t, typ, config, state, begin)
	calls := calltest.New(typ, 3)
	others := calltest.New(typ, 4)
	both := func(n int) {
		for i := range n {
			c := calls.Update()
			goldentest.SameObject(t, c.Method.Name, plain.do(t, c), durable.do(t, c), order, tolerance)
			for _, c := range others.Reads() { // which change nothing, and are not recorded
				if i%8 == 0 {
					durable.do(t, c)
				}
			}
		}
	}
	same := func(what string, restored *server) {
		for _, c := range calls.Reads() {
			goldentest.SameObject(t, what+", "+c.Method.Name, plain.do(t, c), restored.do(t, c), order, tolerance)
		}
		if !rounded {
			goldentest.SameObject(t, what+", model", goldentest.Listed(t, plain.model(t)), goldentest.Listed(t, restored.model(t)), order, tolerance)
		}
	}
	both(30)
	same("from the first checkpoint", serve(t, typ, config, crash(t, state), later))
	durable.stop(t)
	durable = serve(t, typ, config, state, begin)
	both(30)
	same("from the second checkpoint", serve(t, typ, config, crash(t, state), later))
}

// A call that fails in the middle of a long list has learned what precedes, once.
func TestFailedCallsAreRememberedInPart(t *testing.T) {
	t.Parallel()
	config := `{"method":"PA","converter":{"string_rules":[{"key":"*","type":"space","sample_weight":"bin","global_weight":"idf"}]}}`
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "classifier", config, state, begin)
	for _, n := range []int{0, 5, 32, 40, 64} {
		data := make([]any, 0, n+2)
		for i := range n {
			data = append(data, []any{"label" + string(rune('a'+i%3)), []any{[]any{[]any{"k", "word" + string(rune('a'+i%7))}}}})
		}
		bad := []any{"label", []any{[]any{[]any{"a$b", "a key must not contain $"}}}}
		if _, err := s.client.CallArgs(t.Context(), "train", "", append(data, bad)); err == nil {
			t.Fatal("no error")
		}
	}
	restored := serve(t, "classifier", config, crash(t, state), later)
	if want, got := s.model(t), restored.model(t); !bytes.Equal(want, got) {
		t.Errorf("the model was\n%q, and is\n%q", want, got)
	}
}

// Without any option, each update of a client that waits for its answers is synced before that answer.
func TestUpdatesAreSyncedByDefault(t *testing.T) {
	s := serve(t, "stat", statConfig, filepath.Join(t.TempDir(), "state"), begin)
	before := s.journalSyncs(t)
	for pushes := 1; pushes <= 3; pushes++ {
		if _, err := s.client.CallArgs(t.Context(), "push", "", "key", 1.0); err != nil {
			t.Fatal(err)
		}
		if syncs := s.journalSyncs(t) - before; syncs < pushes {
			t.Errorf("%d updates are answered after %d syncs", pushes, syncs)
		}
	}
}
