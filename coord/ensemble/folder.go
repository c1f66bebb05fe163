package ensemble

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/internal/files"
)

// DefaultDir returns the default directory for the data of this machine's etcd members: $XDG_STATE_HOME/jubatus/coord,
// or ~/.local/state/jubatus/coord.
func DefaultDir() (string, error) {
	state, err := files.StateDir()
	if err != nil {
		return "", fmt.Errorf("directory for coordination data: %w", err)
	}
	return filepath.Join(state, "coord"), nil
}

// memberFolder is the directory of one etcd member, which all processes on the machine share. It contains a lock file,
// the membership file (a Record), etcd's data, and old data that was moved aside.
type memberFolder string

func folderOf(dir string, s Slot) memberFolder {
	return memberFolder(filepath.Join(dir, s.memberFolderName()))
}

func (f memberFolder) path(name string) string { return filepath.Join(string(f), name) }

func (f memberFolder) dataDir() string { return f.path("etcd") }

// hasData reports whether a member was ever started from this folder, that is, whether the folder contains a
// write-ahead log.
func (f memberFolder) hasData() bool { return hasWAL(f.dataDir()) }

// moveDataAside renames the directory of etcd's data and returns its new name, or "" if there is no data. It deletes
// all but the two newest directories that were set aside.
func (f memberFolder) moveDataAside(now time.Time) (string, error) {
	to := f.path("aside-" + now.UTC().Format("20060102T150405.000"))
	err := os.Rename(f.dataDir(), to)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err == nil {
		err = files.SyncDir(string(f))
	}
	if err != nil {
		return "", fmt.Errorf("set data aside: %w", err)
	}

	old := files.Glob(string(f), "aside-*")
	for _, dir := range old[:max(0, len(old)-2)] {
		if err := os.RemoveAll(dir); err != nil {
			return to, fmt.Errorf("remove old data: %w", err)
		}
	}
	return to, nil
}

// resetToNeverJoined moves the data aside and deletes the membership file, so that the slot counts as one that never
// joined an ensemble. That file is deleted last, so that the slot still counts as having joined after a crash in
// between.
func (f memberFolder) resetToNeverJoined(now time.Time) error {
	if _, err := f.moveDataAside(now); err != nil {
		return err
	}
	if err := os.Remove(f.path(recordFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("forget the ensemble: %w", err)
	}
	return files.SyncDir(string(f))
}

// memberFolderLock is the file lock that decides which process of a machine runs an etcd member. The kernel releases it
// when no process has the file open any more, neither this one nor the member that it has started. So it is never
// unlocked, only closed.
type memberFolderLock struct{ file *os.File }

// checkLockFileAccess creates the folder if necessary, and checks that this process can open the folder's lock file. If
// the process lacks the permission, the error wraps fs.ErrPermission.
func (f memberFolder) checkLockFileAccess() error {
	l, err := f.openLockFile()
	if err != nil {
		return err
	}
	return l.file.Close()
}

// openLockFile opens the file to lock, and creates the folder if necessary. The
// error wraps fs.ErrPermission if this process lacks the permission.
func (f memberFolder) openLockFile() (*memberFolderLock, error) {
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return nil, fmt.Errorf("create the slot's directory: %w", asPermissionError(err))
	}
	file, err := os.OpenFile(f.path("lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the slot's lock: %w", asPermissionError(err))
	}
	return &memberFolderLock{file}, nil
}

// asPermissionError wraps err in fs.ErrPermission if it reports a read-only file system.
func asPermissionError(err error) error {
	if errors.Is(err, unix.EROFS) {
		return fmt.Errorf("%w: %w", fs.ErrPermission, err)
	}
	return err
}

// acquireLock returns the lock once no other process has it.
func (f memberFolder) acquireLock(ctx context.Context) (*memberFolderLock, error) {
	for {
		l, err := f.openLockFile()
		if err != nil {
			return nil, err
		}
		if err := l.acquire(ctx); err != nil {
			return nil, err
		}

		// The folder may have been deleted since the file was opened. A lock on a deleted file would exclude no other
		// process.
		if l.isLockFileOf(f) {
			return l, nil
		}
		if err := l.file.Close(); err != nil {
			return nil, err
		}
	}
}

// acquire locks the file as soon as it is free. If acquire returns an error, it has closed the file, or will close it
// in the background.
//
// All Jubatus servers on a machine wait for this lock, in order to take over the machine's etcd member. Because there
// may be many, they block in the kernel instead of polling. That wait cannot be canceled. If ctx ends first, the
// waiting goroutine stays until it gets the lock, and then releases it at once.
func (l *memberFolderLock) acquire(ctx context.Context) error {
	free, err := l.tryLock()
	if err != nil {
		return errors.Join(err, l.file.Close())
	}
	if free {
		return nil
	}

	locked := make(chan error)
	go func() {
		_, err := l.lock(files.Exclusive)
		select {
		case locked <- err:
		case <-ctx.Done():
			l.file.Close()
		}
	}()

	select {
	case err := <-locked:
		if err != nil {
			return errors.Join(err, l.file.Close())
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// tryLock locks the file if it is free, and reports whether it was.
func (l *memberFolderLock) tryLock() (bool, error) { return l.lock(files.TryExclusive) }

func (l *memberFolderLock) lock(mode files.LockMode) (locked bool, err error) {
	err = files.Lock(l.file, mode)
	if err != nil && !errors.Is(err, files.ErrLocked) {
		return false, fmt.Errorf("lock %s: %w", l.file.Name(), err)
	}
	return err == nil, nil
}

// isLockFileOf reports whether the locked file is still the lock file in f, and has not been deleted or replaced.
func (l *memberFolderLock) isLockFileOf(f memberFolder) bool {
	own, err := l.file.Stat()
	if err != nil {
		return false
	}
	there, err := os.Stat(f.path("lock"))
	return err == nil && os.SameFile(own, there)
}

// createOrAdoptFolder makes sure that dir has a folder for the member at s. If that folder is missing, but dir has one
// for an address that this machine no longer has, createOrAdoptFolder renames the old folder and returns its old name.
// If there is neither, it creates the folder. The function ours reports whether the machine still has a slot's address.
// All processes on a machine may call createOrAdoptFolder at once.
func createOrAdoptFolder(ctx context.Context, dir string, s Slot, ours func(Slot) bool) (from string, err error) {
	l, err := memberFolder(dir).acquireLock(ctx)
	if err != nil {
		return "", err
	}
	defer l.file.Close()
	to := folderOf(dir, s)
	if _, err := os.Stat(string(to)); !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	old, err := findFolderOfFormerAddress(dir, ours)
	if err != nil {
		return "", err
	}
	if old == "" {
		return "", os.Mkdir(string(to), 0o700)
	}

	// Take the old folder's lock before renaming it, because a process with the old address may still be stopping.
	unused, err := old.acquireLock(ctx)
	if err != nil {
		return "", err
	}
	defer unused.file.Close()
	if err := os.Rename(string(old), string(to)); err != nil {
		return "", fmt.Errorf("move the slot's directory to its new address: %w", err)
	}
	return filepath.Base(string(old)), files.SyncDir(dir)
}

// findFolderOfFormerAddress returns the newest folder in dir whose slot has an address that this machine has lost, or
// "". The function ours reports whether the machine still has a slot's address.
func findFolderOfFormerAddress(dir string, ours func(Slot) bool) (found memberFolder, err error) {
	names, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	var newest time.Time
	for _, name := range names {
		f := memberFolder(filepath.Join(dir, name.Name()))
		r, err := readMembershipRecord(string(f))
		if r == nil || err != nil {
			continue
		}
		// Take the host from the folder's name, not from its membership file. After a change of address, that file
		// keeps the old address until the ensemble has learned the new one.
		host, _, _ := strings.Cut(name.Name(), "_")
		info, err := os.Stat(f.path(recordFile))
		if err == nil && !ours(Slot{Host: strings.ReplaceAll(host, "-", ":")}) && info.ModTime().After(newest) {
			found, newest = f, info.ModTime()
		}
	}
	return found, nil
}
