package disktest

import (
	"io/fs"
	"maps"
	"os"
	"strings"
	"syscall"
)

// This file imitates what Linux does when a sync fails. It keeps the data in its cache, so readers still see them. But it
// takes them for written, so no later sync stores them.

// FailSyncs makes the syncs of all files below dir fail, until repair is called. What such a sync should have stored
// never reaches the disk, unless it is changed or passed to files.Rewrite.
func (v *Volatile) FailSyncs(dir string) (repair func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.failing = dir + string(os.PathSeparator)

	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.failing = ""
	}
}

// Remount syncs all files below dir, and empties the cache. The files then lack what failed syncs have abandoned.
func (v *Volatile) Remount(dir string) {
	v.eachFile(dir, func(path string, inode uint64) error {
		cached, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		v.store(inode, cached)
		return nil
	})
	v.CutPower(dir)
}

// fails reports whether the sync of a file fails.
func (v *Volatile) fails(f *os.File) bool {
	return v.failing != "" && strings.HasPrefix(f.Name(), v.failing)
}

// abandon notes the bytes that a failed sync leaves unwritten, and returns its error.
func (v *Volatile) abandon(f *os.File, inode uint64, cached []byte) error {
	if v.abandoned[inode] == nil {
		v.abandoned[inode] = map[int64]byte{}
		v.reserveInode(f.Name())
	}
	for offset, b := range cached {
		if b != byteAt(v.synced[inode], int64(offset)) {
			v.abandoned[inode][int64(offset)] = b
		}
	}
	return &fs.PathError{Op: "sync", Path: f.Name(), Err: syscall.EIO}
}

// reserveInode keeps a file open until the test ends, so that no new file inherits its abandoned bytes.
func (v *Volatile) reserveInode(path string) {
	if f, err := os.Open(path); err == nil {
		v.t.Cleanup(func() { f.Close() })
	}
}

// store records a successful sync. It takes ownership of cached.
func (v *Volatile) store(inode uint64, cached []byte) {
	for offset, b := range v.abandoned[inode] {
		if unchanged := offset < int64(len(cached)) && cached[offset] == b; unchanged {
			cached[offset] = byteAt(v.synced[inode], offset)
		} else {
			delete(v.abandoned[inode], offset)
		}
	}
	v.synced[inode] = cached
}

// byteAt returns a byte of a file. After its end, that is the zero of a hole.
func byteAt(content []byte, offset int64) byte {
	if offset >= int64(len(content)) {
		return 0
	}
	return content[offset]
}

// recordRewrite is the hook files.Rewritten.
func recordRewrite(f *os.File, from, to int64) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	for _, v := range watching(f) {
		v.mu.Lock()
		maps.DeleteFunc(v.abandoned[inodeOf(info)], func(offset int64, _ byte) bool { return from <= offset && offset < to })
		v.mu.Unlock()
	}
}
