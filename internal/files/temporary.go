package files

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// This file creates and removes temporary files. A writer locks its file, so a file without a lock has been abandoned.

const temporary = ".tmp"

// RemoveRemains removes the replacements that processes have left when they were killed, for all paths with a prefix.
// It keeps those that are being written, unless the file system has no locks.
func RemoveRemains(prefix string) error {
	dir, name := filepath.Split(prefix)
	entries, err := os.ReadDir(filepath.Clean(dir))
	for _, e := range entries {
		rest, complete := strings.CutSuffix(e.Name(), temporary)
		random := rest[strings.LastIndexByte(rest, '.')+1:]
		if complete && strings.HasPrefix(rest, "."+name) && random != "" && strings.Trim(random, "0123456789") == "" {
			err = errors.Join(err, removeUnlocked(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// removeUnlocked removes a file unless its writer is alive.
func removeUnlocked(path string) error {
	if f, err := os.OpenFile(path, os.O_RDWR|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0); err == nil {
		defer f.Close()
		if !tryLock(f) {
			return nil
		}
	}

	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// temporaryName returns a hidden, random name beside a path.
func temporaryName(path string) string {
	dir, name := filepath.Split(path)
	return fmt.Sprintf("%s.%s.%d%s", dir, name, rand.Uint32(), temporary)
}

// createLocked creates and locks a temporary file beside a path.
func createLocked(path string) (*os.File, error) {
	const attempts = 100
	for range attempts {
		f, err := os.OpenFile(temporaryName(path), os.O_RDWR|os.O_CREATE|os.O_EXCL, Private)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if claim(f) {
			return f, nil
		}
		f.Close()
	}
	return nil, fmt.Errorf("create a temporary file for %s: %w", path, fs.ErrExist)
}

// claim locks a new temporary file. It returns false if RemoveRemains has found the file before it was locked.
func claim(f *os.File) bool { return tryLock(f) && exists(f.Name()) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// tryLock locks a file until it is closed. It returns false only if the file is locked already, so that file systems
// without locks remain usable.
func tryLock(f *os.File) bool { return !errors.Is(Lock(f, TryExclusive), ErrLocked) }
