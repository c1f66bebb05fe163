package files

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Set is a group of new private files in one directory that belong together. None replaces an earlier file before all
// are on disk. If several processes write the same set, all files are from the last one.
type Set struct{ staged []stagedFile }

// stagedFile is a replacement that may have no name yet.
type stagedFile struct {
	*Replacement
	link func() error // gives the file its temporary name; nil if it already has one
}

// Add writes the new content of a path, which may come in several parts.
func (s *Set) Add(path string, content ...[]byte) error {
	f, err := stage(path)
	if err != nil {
		return err
	}
	s.staged = append(s.staged, f)

	return f.store(content)
}

// Commit replaces the earlier files, in the order of Add. The set must not be empty.
func (s *Set) Commit() error {
	dir := filepath.Dir(s.staged[0].path)
	unlock := LockSets(dir)
	err := s.rename()
	unlock()

	if err != nil {
		return err
	}
	return SyncDir(dir)
}

// Discard removes the new files that have not been committed.
func (s *Set) Discard() {
	for _, f := range s.staged {
		f.Discard()
	}
}

// LockSets keeps sets from being committed in a directory until unlock is called. It gives up after two seconds, because
// the lock may be held for another purpose, as by the command flock.
func LockSets(dir string) (unlock func()) {
	const patience, pause = 2 * time.Second, 2 * time.Millisecond

	d, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	for waited := time.Duration(0); waited < patience && !tryLock(d); waited += pause {
		time.Sleep(pause)
	}
	return func() { d.Close() }
}

// stage creates the replacement for path. Where the file system allows, the file is unnamed, so a killed process leaves nothing.
func stage(path string) (stagedFile, error) {
	if err := Writable(path); err != nil {
		return stagedFile{}, err
	}
	RemoveRemains(path + ".") //nolint:errcheck // they only use space

	f, link, err := createUnnamed(path)
	if err != nil {
		f, err = createLocked(path)
	}
	if err != nil {
		return stagedFile{}, err
	}

	r, err := newReplacement(f, path, Private)
	return stagedFile{r, link}, err
}

// store writes the content of the file and syncs it to disk.
func (f stagedFile) store(content [][]byte) error {
	for _, part := range content {
		if _, err := f.Write(part); err != nil {
			return err
		}
	}
	return Sync(f.File)
}

// rename moves all files to their paths. It links them first, because that can fail on a full disk.
func (s *Set) rename() error {
	for _, f := range s.staged {
		if f.link == nil {
			continue
		}
		if err := f.link(); err != nil {
			return fmt.Errorf("create %s: %w", f.path, err)
		}
	}

	for _, f := range s.staged {
		if err := f.rename(); err != nil {
			return err
		}
	}
	return nil
}
