package files

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// createUnnamed is like createLocked, but the file only gets its name from link. Until then, it disappears with its process.
func createUnnamed(path string) (f *os.File, link func() error, err error) {
	fd, err := unix.Open(filepath.Dir(path), unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, uint32(Private))
	if err != nil {
		return nil, nil, err
	}
	f = os.NewFile(uintptr(fd), temporaryName(path))

	source := fmt.Sprintf("/proc/self/fd/%d", fd)
	if !exists(source) || !tryLock(f) {
		f.Close()
		return nil, nil, errors.ErrUnsupported
	}

	link = func() error {
		return unix.Linkat(unix.AT_FDCWD, source, unix.AT_FDCWD, f.Name(), unix.AT_SYMLINK_FOLLOW)
	}
	return f, link, nil
}
