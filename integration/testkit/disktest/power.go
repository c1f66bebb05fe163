package disktest

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Volatile is a folder whose files can lose what has not been synced. As in a file system that journals its
// directories, their names survive. Its methods must not be called while files are written.
type Volatile struct {
	t    testing.TB
	root string

	mu        sync.Mutex
	synced    map[uint64][]byte         // by inode, so that a file may be renamed or linked
	abandoned map[uint64]map[int64]byte // by inode and offset, what failed syncs have left only in the cache
	failing   string                    // the prefix of the paths whose syncs fail, or empty
}

// watched is the set of all Volatile folders.
var watched sync.Map

// Watch records what is synced in a folder, until the test ends.
func Watch(t testing.TB, root string) *Volatile {
	files.Syncing.Store(new(recordSync))
	files.Rewritten.Store(new(recordRewrite))

	v := &Volatile{t: t, root: root + string(filepath.Separator), synced: map[uint64][]byte{}, abandoned: map[uint64]map[int64]byte{}}
	watched.Store(v, nil)
	t.Cleanup(func() { watched.Delete(v) })
	return v
}

// CutPower reverts all files below dir to the content of their last sync. Files that were never synced become empty.
func (v *Volatile) CutPower(dir string) {
	v.eachFile(dir, func(path string, inode uint64) error {
		delete(v.abandoned, inode)
		return os.WriteFile(path, v.synced[inode], files.Private)
	})
}

// Copy copies a directory to another one in the folder. What has not been synced remains so in the copy.
func (v *Volatile) Copy(from, to string) {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		v.t.Fatal(err)
	}

	v.eachFile(from, func(path string, inode uint64) error {
		copied, err := os.Stat(filepath.Join(to, strings.TrimPrefix(path, from)))
		if err != nil {
			return err
		}
		v.synced[inodeOf(copied)] = v.synced[inode]
		v.abandoned[inodeOf(copied)] = maps.Clone(v.abandoned[inode])
		return nil
	})
}

// eachFile calls visit for each file below dir, while holding the lock.
func (v *Volatile) eachFile(dir string, visit func(path string, inode uint64) error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		return visit(path, inodeOf(info))
	})
	if err != nil {
		v.t.Fatal(err)
	}
}

// watching returns the folders that contain a file.
func watching(f *os.File) (folders []*Volatile) {
	for key := range watched.Range {
		if v := key.(*Volatile); strings.HasPrefix(f.Name(), v.root) {
			folders = append(folders, v)
		}
	}
	return folders
}

// recordSync is the hook files.Syncing.
func recordSync(f *os.File) (err error) {
	for _, v := range watching(f) {
		err = errors.Join(err, v.record(f))
	}
	return err
}

// record saves the synced content of f. It ignores a file that cannot be read because it was closed or deleted.
func (v *Volatile) record(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	content, err := contentOf(f)
	if err != nil {
		return nil
	}

	v.mu.Lock()
	defer v.mu.Unlock()
	if v.fails(f) {
		return v.abandon(f, inodeOf(info), content)
	}
	v.store(inodeOf(info), content)
	return nil
}

// contentOf reads a file that either has no name or is only open for writing.
func contentOf(f *os.File) ([]byte, error) {
	content, err := io.ReadAll(io.NewSectionReader(f, 0, math.MaxInt64))
	if errors.Is(err, syscall.EBADF) {
		return os.ReadFile(f.Name())
	}
	return content, err
}

func inodeOf(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }
