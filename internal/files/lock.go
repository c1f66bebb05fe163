package files

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// LockMode says how Lock locks a file.
type LockMode int

// The modes of Lock. Those that only try fail with ErrLocked instead of waiting.
const (
	Exclusive    LockMode = unix.LOCK_EX
	TryExclusive LockMode = unix.LOCK_EX | unix.LOCK_NB
	TryShared    LockMode = unix.LOCK_SH | unix.LOCK_NB
	Unlock       LockMode = unix.LOCK_UN
)

// ErrLocked means that another open file holds the lock.
var ErrLocked error = unix.EWOULDBLOCK

// Lock locks a file or folder until f is closed, or its process ends.
func Lock(f *os.File, mode LockMode) error {
	for {
		if err := unix.Flock(int(f.Fd()), int(mode)); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// Locked reports whether the file at path has an exclusive lock. A file that cannot be opened has none.
func Locked(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(Lock(f, TryShared), ErrLocked)
}
