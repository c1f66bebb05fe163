package waiting

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file makes the entries on disk survive a power failure.
//
// A call that adds a prediction does not wait for the disk. One that marks, inherits or ends an entry makes a revision,
// and is answered after Commit: without its change, the entry would get the wrong label, or count again.

// durability tracks how much of a store is synced to disk.
type durability struct {
	revision atomic.Uint64
	hasty    bool // whether ending an entry leaves the revision unchanged

	dirtied chan struct{} // receives a value when there is something to sync

	syncing sync.Mutex // taken before the store's lock
	synced  atomic.Uint64
	failure atomic.Pointer[error] // error of the last failed sync
}

// ending notes that an entry has been passed to the model.
func (d *durability) ending() {
	if !d.hasty {
		d.revision.Add(1)
	}
}

// SetHasty is for a model whose journal is not synced before answers. Commit then does not wait for the end of an entry,
// either. It must be called before Open.
func (s *Store) SetHasty() { s.hasty = true }

// Revision counts the changes that must be safe before their calls are answered.
func (s *Store) Revision() uint64 { return s.revision.Load() }

// Committed reports whether Commit has nothing to do.
func (s *Store) Committed() bool { return s.synced.Load() >= s.Revision() }

// Commit returns when the present revision is on disk. Calls at the same time share the work.
func (s *Store) Commit() error {
	revision, earlier := s.Revision(), s.failure.Load()
	if s.synced.Load() >= revision {
		return nil
	}

	s.syncing.Lock()
	defer s.syncing.Unlock()
	// Calls that have waited for a failed sync share its error, too.
	if failure := s.failure.Load(); failure != earlier {
		return *failure
	}
	if s.synced.Load() >= revision {
		return nil
	}
	return s.sync()
}

// AwaitUnsynced waits until Sync may have something to do, and returns false if ctx ends first. Only one goroutine may use it.
func (s *Store) AwaitUnsynced(ctx context.Context) bool { return wait.For(ctx, s.dirtied) }

// Sync returns when all changes so far are on disk. The store can be used meanwhile.
func (s *Store) Sync() error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	return s.sync()
}

func (s *Store) sync() error {
	var tasks []func() error
	s.mu.Lock()
	revision := s.Revision()
	for _, x := range s.shelves() {
		tasks = append(tasks, x.disk.syncTasks()...)
	}
	s.mu.Unlock()

	if err := atOnce(tasks); err != nil {
		err = fmt.Errorf("the predictions that wait for labels cannot be synced: %w", err)
		s.failure.Store(&err)
		s.prepareRetry()
		return err
	}
	s.synced.Store(revision)
	return nil
}

// prepareRetry lets the next sync store all that a failed one should have stored.
func (s *Store) prepareRetry() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.shelves() {
		x.disk.prepareRetry()
	}
}

// prepareRetry writes the files of the failed sync again at once, because the kernel may otherwise drop their changes from
// its cache.
func (d *disk) prepareRetry() {
	if d.dir == "" {
		return
	}
	d.touchDirectory()
	for _, s := range d.segments {
		if s.inSync {
			s.abandoned = true
			d.touch(s)
			_ = s.rewrite() // the next sync tries again, and reports it
		}
	}

	// If the kernel has dropped records already, a restart would find none after them.
	if d.active != nil && d.active.hasHole() {
		d.seal()
	}
}

// rewrite writes the file of an abandoned segment again. The store is locked.
func (s *segment) rewrite() error {
	if !s.abandoned {
		return nil
	}
	err := files.Writable(s.file.Name())
	if err == nil {
		err = files.Rewrite(s.file, 0, s.end-s.start)
	}
	s.abandoned = err != nil
	return err
}

// atOnce runs tasks concurrently, so that a call waits for the disk only once.
func atOnce(tasks []func() error) error {
	errs := make([]error, len(tasks))
	var running sync.WaitGroup
	for i, task := range tasks {
		running.Go(func() { errs[i] = task() })
	}
	running.Wait()
	return errors.Join(errs...)
}

// touch notes that the file of a segment has changed.
func (d *disk) touch(s *segment) {
	if !s.dirty {
		s.dirty = true
		wait.Wake(d.dirtied)
	}
}

// touchDirectory notes that a file was created or removed.
func (d *disk) touchDirectory() {
	d.dirty = true
	wait.Wake(d.dirtied)
}

// syncTasks returns the tasks that make all changes since its last call durable. The tasks need no lock.
func (d *disk) syncTasks() (tasks []func() error) {
	dir := d.dir
	for _, s := range d.segments {
		s.inSync = s.dirty
		if s.dirty {
			s.dirty = false
			rewritten := s.rewrite()
			tasks = append(tasks, func() error { return errors.Join(rewritten, syncSegment(s.file, dir)) })
		}
	}

	if d.dirty {
		d.dirty = false
		tasks = append(tasks,
			func() error { return syncDirectory(dir) },
			func() error { return syncDirectory(filepath.Dir(dir)) }, // the directory itself may be new
		)
	}
	return tasks
}

// syncSegment syncs a segment's file or, if the file has been removed meanwhile, its directory.
func syncSegment(f *os.File, dir string) error {
	if err := files.Sync(f); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return syncDirectory(dir)
}

// syncDirectory syncs a directory, unless the directory has been deleted.
func syncDirectory(dir string) error {
	if err := files.SyncDir(dir); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
