package durable

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// notes is an engine whose model is a text. The method push appends to it.
type notes struct{ text string }

// unreplayable is the argument of push that succeeds when it is recorded, but fails when it is replayed.
const unreplayable = "!"

// fatal is the argument of push that succeeds when it is recorded, but panics when it is replayed.
const fatal = "!!"

func (n *notes) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{"push": n.push, "clear": n.clear, "sum": n.sum}
}

// sum is a method that only reads.
func (*notes) sum(*engine.Call) error { return nil }

func (n *notes) push(c *engine.Call) error {
	more, err := c.Args.String()
	switch more {
	case unreplayable:
		return errors.New("the call fails")
	case fatal:
		panic("the call panics")
	}

	c.Acquire()
	n.text += more
	return err
}

func (n *notes) clear(c *engine.Call) error {
	c.Acquire()
	n.text = ""
	return nil
}

func (n *notes) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	text, err := r.String()
	return func() { n.text = text }, err
}

func (n *notes) Pack(b []byte) []byte       { return mpack.AppendRaw(b, n.text) }
func (n *notes) Status(func(key, v string)) {}
func (n *notes) Mixables() []engine.Mixable { return nil }

// server is a store for notes.
type server struct {
	*Store
	t     *testing.T
	notes *notes
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newDir(t *testing.T) string { return filepath.Join(t.TempDir(), "state") }

// configured returns the option that sets the configuration.
func configured(t *testing.T, text string) func(*Options) {
	parsed, err := config.Parse([]byte(text))
	succeed(t, err)
	return func(o *Options) { o.Text, o.Config = text, parsed }
}

func inCluster(o *Options) { o.Cluster = "cluster" }

// newServer returns a store that is not open yet. It is closed when the test ends.
func newServer(t *testing.T, dir string, change ...func(*Options)) *server {
	table, _ := service.Lookup("stat")
	n := new(notes)
	o := Options{Dir: dir, Sync: Process, Service: table, Engine: n, Model: new(sync.RWMutex), Now: time.Now, Log: slog.New(slog.DiscardHandler)}
	configured(t, `{"window_size": 1}`)(&o)
	for _, c := range change {
		c(&o)
	}

	s := &server{New(o), t, n}
	t.Cleanup(s.shutDown)
	return s
}

func openServer(t *testing.T, dir string, change ...func(*Options)) *server {
	t.Helper()
	s := newServer(t, dir, change...)
	succeed(t, s.Open(t.Context()))
	return s
}

// shutDown closes the store, unless that has been done.
func (s *server) shutDown() {
	succeed(s.t, s.Close())
	s.restored.Store(false)
}

// push executes and commits a call for each text.
func (s *server) push(texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		succeed(s.t, s.tryPush(text, 0))
	}
}

// tryPush executes and commits a whole call, or a part of the call with a number.
func (s *server) tryPush(text string, call uint64) error {
	if err := s.Begin(paused{}); err != nil {
		return err
	}

	s.Model.Lock()
	s.notes.text += text
	s.Changed(engine.Change{Method: "push", N: 1, Args: mpack.AppendRaw(nil, text), Call: call})
	s.Model.Unlock()

	s.End()
	return s.Commit()
}

// locked calls change while the model is locked.
func (s *server) locked(change func()) {
	s.Model.Lock()
	defer s.Model.Unlock()
	change()
}

// snapshot writes a checkpoint, and returns the path of its model.
func (s *server) snapshot() string {
	s.t.Helper()
	path, err := s.Snapshot(s.t.Context())
	succeed(s.t, err)
	return path
}

// crash returns a copy of the state directory, as the end of the process would leave it now.
func (s *server) crash() (dir string) {
	s.t.Helper()
	s.writeLock.Lock()
	defer s.writeLock.Unlock()

	dir = newDir(s.t)
	succeed(s.t, os.CopyFS(dir, os.DirFS(s.Dir)))
	return dir
}

// expectModel checks the text that a state directory restores.
func expectModel(t *testing.T, dir, want string, change ...func(*Options)) {
	t.Helper()
	s := newServer(t, dir, change...)
	if err := s.Restore(context.Background()); err != nil || s.notes.text != want {
		t.Errorf("the restored model is %q, want %q: %v", s.notes.text, want, err)
	}
}

// simulate runs a subtest in simulated time.
func simulate(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// pass lets simulated time pass, and waits until the store has done what is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// background calls do in a goroutine until it returns or blocks. The channel receives its result.
func background(do func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- do() }()
	synctest.Wait()
	return result
}

// openSupervised opens a store in a new directory of an agent, which is used on a best-effort basis.
func openSupervised(t *testing.T, change ...func(*Options)) *server {
	t.Helper()
	s := newServer(t, newDir(t), append(change, func(o *Options) { o.BestEffort = true })...)
	succeed(t, s.Open(t.Context()))
	return s
}

// The prefixes of the files in a state directory.
const (
	allFiles        = ""
	journalFiles    = "journal-"
	checkpointFiles = "checkpoint-"
)

// fill makes writes of the files with a prefix fail, until free is called or the test ends.
func (s *server) fill(prefix string) (free func()) {
	free = disktest.Fill(filepath.Join(s.Dir, prefix))
	s.t.Cleanup(free)
	return free
}

// beyondAnyDisk is the size of a model for which no machine has room.
const beyondAnyDisk = 1 << 60

// pretend changes what the store knows about its last checkpoint.
func (s *server) pretend(change func(*checkpointInfo)) {
	last := *s.last.Load()
	change(&last)
	s.last.Store(&last)
}

// load replaces the model, as the method load does.
func (s *server) load(text string) error {
	return s.Replace(s.t.Context(), 0, func() { s.notes.text = text })
}

// expectText checks the model in memory.
func (s *server) expectText(want string) {
	s.t.Helper()
	s.Model.RLock()
	defer s.Model.RUnlock()

	if s.notes.text != want {
		s.t.Errorf("the model is %q, want %q", s.notes.text, want)
	}
}

// expectError checks the kind of an error, which may be nil.
func expectError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s returns %v, want %v", what, got, want)
	}
}
