// Package files provides the default state directory, and writes files so that
// other users cannot read or exchange them.
package files

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// SystemStateDir is the state directory of the system service. Only tests change it.
var SystemStateDir = "/var/lib/jubatus"

// StateDir returns where programs keep their state by default:
// $XDG_STATE_HOME/jubatus, or ~/.local/state/jubatus.
func StateDir() (string, error) {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "jubatus"), nil
}

// Private is the mode of files that only their owner can read.
const Private os.FileMode = 0o600

// Replace writes a private file atomically: after a crash it has either the old
// content or the new.
func Replace(path string, content []byte) error {
	r, err := Create(path, Private)
	if err != nil {
		return err
	}
	defer r.Discard()
	if _, err := r.Write(content); err != nil {
		return err
	}
	return r.Commit()
}

// Update is like Replace, but does not rewrite a file that already has this content, so that case succeeds on a full disk.
func Update(path string, content []byte) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
		return nil
	}
	return Replace(path, content)
}

// Replacement is a new file that will replace the one at a path. Until then it has
// a hidden, random name in the same directory.
type Replacement struct {
	*os.File
	path string
	done bool
}

// Create creates a replacement with exactly this mode. It never opens a file that
// exists.
func Create(path string, mode os.FileMode) (*Replacement, error) {
	if err := Writable(path); err != nil {
		return nil, err
	}
	f, err := createLocked(path)
	if err != nil {
		return nil, err
	}
	return newReplacement(f, path, mode)
}

// newReplacement gives a new file its owner and mode.
func newReplacement(f *os.File, path string, mode os.FileMode) (*Replacement, error) {
	inherit(f, path)
	r := &Replacement{File: f, path: path}
	if err := f.Chmod(mode); err != nil {
		r.Discard()
		return nil, err
	}
	return r, nil
}

// Commit atomically replaces the file at the path, and returns when the change is durable.
func (r *Replacement) Commit() error {
	if err := Sync(r.File); err != nil {
		return err
	}
	if err := r.rename(); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(r.path))
}

// rename moves the file to its path. It closes the file only afterwards, because that releases its lock.
func (r *Replacement) rename() error {
	if err := os.Rename(r.Name(), r.path); err != nil {
		return err
	}
	r.done = true
	return r.Close()
}

// CommitAs is like Commit for another path in the same directory. The file at the first path stays as it is.
func (r *Replacement) CommitAs(path string) error {
	if err := Writable(path); err != nil {
		return err
	}
	r.path = path
	return r.Commit()
}

// Discard removes the new file unless it has replaced the old one.
func (r *Replacement) Discard() {
	if !r.done {
		r.Close()
		os.Remove(r.Name()) //nolint:errcheck // RemoveRemains does it later
	}
}

// LinkOrCopy gives a file that never changes a second path. Some file systems have no links.
func LinkOrCopy(from, to string) error {
	if os.Link(from, to) == nil {
		return SyncDir(filepath.Dir(to))
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := Create(to, Private)
	if err != nil {
		return err
	}
	defer out.Discard()
	if _, err := io.Copy(out, in); err != nil {
		return err
	}
	return out.Commit()
}

// Space returns the free and total bytes of the disk that holds dir. Some file systems report no total.
func Space(dir string) (free, total int64, err error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(dir, &disk); err != nil {
		return 0, 0, fmt.Errorf("disk space of %s: %w", dir, err)
	}
	return int64(disk.Bavail) * int64(disk.Bsize), int64(disk.Blocks) * int64(disk.Bsize), nil
}

// Read reads a regular file of at most max bytes. It does not wait for pipes.
func Read(path string, max int64) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return read(f, max, 0)
}

// Map returns the content of a file that is not empty and never changes. It is valid until release is called.
func Map(path string) (content []byte, release func(), err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil {
		content, err = unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("map %s: %w", path, err)
	}
	return content, func() { _ = unix.Munmap(content) }, nil // Munmap fails only for invalid addresses
}

// ReadPublic is like Read, but only for files that all users of the machine can read.
func ReadPublic(path string, max int64) ([]byte, error) {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return nil, err
	}
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err != nil {
			return nil, err
		}
		if info.Mode()&0o001 == 0 {
			return nil, fmt.Errorf("not all users can read files in %s", dir)
		}
		if dir == filepath.Dir(dir) {
			break
		}
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return read(f, max, 0o004)
}

// read reads a regular file that has at least these permissions.
func read(f *os.File, max int64, permissions os.FileMode) ([]byte, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", f.Name())
	}
	if info.Mode()&permissions != permissions {
		return nil, fmt.Errorf("not all users can read %s", f.Name())
	}
	text, err := io.ReadAll(io.LimitReader(f, max+1))
	if err == nil && int64(len(text)) > max {
		err = fmt.Errorf("%s is larger than %d bytes", f.Name(), max)
	}
	return text, err
}

// Append opens a file for appending. If it does not exist, it is created with
// exactly this mode.
func Append(path string, mode os.FileMode) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, mode)
	if errors.Is(err, fs.ErrExist) {
		return os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, mode)
	}
	if err != nil {
		return nil, err
	}
	inherit(f, path)
	if err := f.Chmod(mode); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// SyncDir makes changes of a directory's entries durable. It does nothing on a file system that cannot sync directories, such
// as a shared folder of VirtualBox.
func SyncDir(path string) error {
	d, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	err = d.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, d.Close())
}
