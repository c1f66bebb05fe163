// Package disktest simulates full disks for the journal and for files that are replaced atomically.
package disktest

import (
	"io/fs"
	"strings"
	"sync"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/files"
)

// full has the prefixes of the paths on full disks.
var full sync.Map

// Fill makes writes fail for all paths with a prefix, until free is called.
func Fill(prefix string) (free func()) {
	fault := check
	files.Fault.Store(&fault)
	full.Store(prefix, nil)
	return func() { full.Delete(prefix) }
}

func check(path string) (err error) {
	full.Range(func(prefix, _ any) bool {
		if strings.HasPrefix(path, prefix.(string)) {
			err = &fs.PathError{Op: "write", Path: path, Err: syscall.ENOSPC}
		}
		return err == nil
	})
	return err
}
