package files

import (
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

// full has the prefixes of the paths on simulated full disks. Outside tests it is empty.
var full struct {
	count    atomic.Int64
	prefixes sync.Map
}

// SimulateFull makes Writable fail for all paths with a prefix, until free is called.
func SimulateFull(prefix string) (free func()) {
	full.prefixes.Store(prefix, nil)
	full.count.Add(1)
	return sync.OnceFunc(func() {
		full.count.Add(-1)
		full.prefixes.Delete(prefix)
	})
}

// Writable returns the error of a full disk if a test simulates one for a path.
func Writable(path string) error {
	if full.count.Load() == 0 {
		return nil
	}
	return simulated(path)
}

func simulated(path string) (err error) {
	full.prefixes.Range(func(prefix, _ any) bool {
		if strings.HasPrefix(path, prefix.(string)) {
			err = &fs.PathError{Op: "write", Path: path, Err: syscall.ENOSPC}
		}
		return err == nil
	})
	return err
}
