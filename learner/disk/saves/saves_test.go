package saves

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/packed"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// counter is a model that is the number of its updates.
type counter struct {
	mu      sync.RWMutex
	updates int
	packs   atomic.Int64
	packing func() // called while the model is packed, if not nil
}

func (c *counter) update() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.updates++
	return c.updates
}

func (c *counter) pack(b []byte) []byte {
	c.packs.Add(1)
	if c.packing != nil {
		c.packing()
	}
	return mpack.AppendInt(b, int64(c.updates))
}

func (c *counter) saver(dir string) *Saver {
	return &Saver{Copies: &packed.Copies{Model: &c.mu, Pack: c.pack}, Prefix: filepath.Join(dir, "server_"), Mode: files.Private}
}

func (s *Saver) path(id int) string { return s.Prefix + strconv.Itoa(id) + extension }

// saved returns the number in a file.
func saved(t *testing.T, path string) int {
	t.Helper()
	f, err := modelfile.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	r, err := f.Model()
	if err != nil {
		t.Fatal(err)
	}
	n, err := r.Int64()
	if err != nil {
		t.Fatal(err)
	}
	return int(n)
}

// While a model is packed, many calls save it, to one file or to several. They share the copy,
// except that those that wait for the same file need another one.
func TestParallelSaves(t *testing.T) {
	for count, packs := range map[int]int64{1: 2, 40: 1} {
		t.Run(fmt.Sprintf("%d files", count), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { parallelSaves(t, count, packs) })
		})
	}
}

func parallelSaves(t *testing.T, count int, packs int64) {
	var c counter
	release := make(chan struct{})
	c.packing = func() { <-release }
	s := c.saver(t.TempDir())
	var calls sync.WaitGroup
	save := func(id int) {
		calls.Go(func() {
			if err := s.Save(t.Context(), s.path(id), modelfile.System{}); err != nil {
				t.Error(err)
			}
		})
	}
	save(99)
	synctest.Wait()
	for i := range 40 {
		save(i % count)
		synctest.Wait()
	}
	close(release)
	calls.Wait()
	if n := c.packs.Load(); n != packs {
		t.Errorf("the model was packed %d times, want %d", n, packs)
	}
}

// A file contains all updates before the call, however many calls share it.
func TestNothingIsMissing(t *testing.T) {
	var c counter
	s := c.saver(t.TempDir())
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() {
			for range 50 {
				updates := c.update()
				if err := s.Save(t.Context(), s.path(0), modelfile.System{}); err != nil {
					t.Error(err)
					return
				}
				if n := saved(t, s.path(0)); n < updates {
					t.Errorf("the file has %d of %d updates", n, updates)
				}
			}
		})
	}
	calls.Wait()
	if n := c.packs.Load(); n >= 400 {
		t.Errorf("400 calls have packed the model %d times", n)
	}
	if len(s.waiting)+len(s.current) > 0 {
		t.Errorf("saves remain: %v, %v", s.waiting, s.current)
	}
}

// A call that others wait for continues if its client is gone. If it panics, they fail.
func TestSharedFailure(t *testing.T) {
	var c counter
	s := c.saver(t.TempDir())
	save := func(ctx context.Context) error { return s.Save(ctx, s.path(0), modelfile.System{}) }
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := save(gone); err != nil {
		t.Error(err)
	}

	release := make(chan struct{})
	c.packing = func() {
		if c.packs.Load() > 2 {
			panic("a bug")
		}
		<-release
	}
	var calls sync.WaitGroup
	defer calls.Wait()
	calls.Go(func() {
		if err := save(t.Context()); err != nil {
			t.Error(err)
		}
	})
	poll.Until(t, "packing", func() bool { return c.packs.Load() == 2 })
	calls.Go(func() {
		defer func() {
			if recover() == nil {
				t.Error("the panic was hidden")
			}
		}()
		t.Errorf("returned %v", save(t.Context()))
	})
	poll.Until(t, "a call that waits", func() bool { s.mu.Lock(); defer s.mu.Unlock(); return len(s.waiting) == 1 })
	if err := save(gone); !errors.Is(err, context.Canceled) {
		t.Errorf("without a client: %v", err)
	}
	joined, first, _ := s.join(s.path(0)) // as another call does
	close(release)
	<-joined.done
	if first || joined.err == nil {
		t.Errorf("first %v, %v", first, joined.err)
	}
}

func TestMax(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"server_old.jubatus": "x", "other_1.jubatus": "x", "server_1.txt": "x", ".server_3.jubatus.5.tmp": "x"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var c counter
	s := c.saver(dir)
	s.Max = 3
	save := func(id int) error { return s.Save(t.Context(), s.path(id), modelfile.System{}) }
	for range 2 {
		for id := range 2 {
			if err := save(id); err != nil {
				t.Error(err)
			}
		}
	}
	packs := c.packs.Load()
	var e *modelfile.Error
	if err := save(2); !errors.As(err, &e) || !strings.Contains(err.Error(), dir+" has 3 models of this server, and --max_models allows 3") {
		t.Errorf("a fourth file: %v", err)
	}
	if c.packs.Load() != packs {
		t.Error("the model was packed in vain")
	}
	if err := save(1); err != nil {
		t.Errorf("an existing file at the limit: %v", err)
	}
	if names, _ := filepath.Glob(filepath.Join(dir, "*")); len(names) != 5 {
		t.Errorf("files: %q", names)
	}
	if names, _ := filepath.Glob(filepath.Join(dir, ".*tmp")); len(names) > 0 {
		t.Errorf("remaining files: %q", names)
	}

	// Files that others delete and create count.
	if err := os.Remove(s.path(0)); err != nil {
		t.Fatal(err)
	}
	if err := save(2); err != nil {
		t.Errorf("after one was deleted: %v", err)
	}
	if err := save(0); err == nil {
		t.Error("no limit any more")
	}
	s.Max = -1
	if err := save(0); err != nil {
		t.Errorf("without a limit: %v", err)
	}
}

// At the limit, the directory is only read again when it has changed.
func TestRefusalReadsNothing(t *testing.T) {
	dir := t.TempDir()
	var c counter
	s := c.saver(dir)
	s.Max = 1
	if err := s.Save(t.Context(), s.path(0), modelfile.System{}); err != nil {
		t.Fatal(err)
	}
	past := time.Now().Add(-time.Hour)
	if err := os.Chtimes(dir, past, past); err != nil {
		t.Fatal(err)
	}
	if err := s.Save(t.Context(), s.path(1), modelfile.System{}); err == nil {
		t.Error("no limit")
	}
	if err := os.Remove(s.path(0)); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(dir, past, past); err != nil { // as if nothing had changed
		t.Fatal(err)
	}
	if err := s.Save(t.Context(), s.path(1), modelfile.System{}); err == nil {
		t.Error("the directory was read again")
	}
}

// A relative prefix without a directory is in the working directory.
func TestWorkingDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	s := &Saver{Copies: &packed.Copies{Model: new(sync.RWMutex), Pack: func(b []byte) []byte { return append(b, 0xc0) }}, Prefix: "server_"}
	if err := s.Save(t.Context(), "server_a.jubatus", modelfile.System{}); err != nil || s.number != 1 {
		t.Errorf("%v, %d files", err, s.number)
	}
}
