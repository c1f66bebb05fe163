package durable

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// notes is an engine whose model is a text. The method push appends to it.
type notes struct{ text string }

// unreplayable is the argument of push that succeeds when it is recorded, but fails when it is replayed.
const unreplayable = "!"

func (n *notes) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{"push": n.push, "clear": n.clear}
}

func (n *notes) push(c *engine.Call) error {
	more, err := c.Args.String()
	if more == unreplayable {
		return errors.New("the call fails")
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
	s.writing.Lock()
	defer s.writing.Unlock()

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
