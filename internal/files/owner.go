package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// When root writes files for a service, the functions in this file make the service's user their owner, so that it can use them.

// Owner is a user and a group.
type Owner struct{ UID, GID int }

// OwnerOf returns the owner of the first of the paths that exists and does not belong to root. ok is false
// if there is none, or if this process is not root's. Paths that all users can write do not count.
func OwnerOf(paths ...string) (_ Owner, ok bool) {
	for _, path := range paths {
		if info, err := os.Stat(path); os.Geteuid() == 0 && err == nil && info.Mode()&othersWrite == 0 && owner(info).UID != 0 {
			return owner(info), true
		}
	}
	return Owner{}, false
}

func owner(info fs.FileInfo) Owner {
	s := info.Sys().(*syscall.Stat_t)
	return Owner{int(s.Uid), int(s.Gid)}
}

// inherit sets the owner of f to that of the file at path or, failing that, of its directory. Root remains the owner
// where ownership cannot be changed, as on some network file systems.
func inherit(f *os.File, path string) {
	if os.Geteuid() != 0 {
		return
	}
	dir := filepath.Dir(path)
	if info, err := os.Stat(dir); err != nil || info.Mode()&0o002 != 0 { // any user may have put a file there
		return
	}
	if o, ok := OwnerOf(path, dir); ok {
		_ = f.Chown(o.UID, o.GID)
	}
}

// MkdirAll creates a private directory and its parents. Each that root creates belongs to the owner of its parent.
func MkdirAll(dir string) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return os.MkdirAll(dir, 0o700)
	}
	err := MkdirAll(parent)
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if o, ok := OwnerOf(parent); ok && err == nil {
		_ = os.Lchown(dir, o.UID, o.GID) // root remains the owner where ownership cannot be changed
	}
	return err
}

// Give recursively changes the owner of a new directory to OwnerOf(like...), if there is such an owner.
func Give(dir string, like ...string) error {
	o, ok := OwnerOf(like...)
	if !ok {
		return nil
	}
	root, err := os.OpenRoot(dir) // keeps symbolic links from escaping dir
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return root.Lchown(path, o.UID, o.GID)
	})
}
