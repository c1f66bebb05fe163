// Package disktest simulates full, slow and hung disks, failed syncs and power failures for the files of a state directory.
package disktest

import (
	"io/fs"
	"strings"
	"sync"
	"syscall"
	"time"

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

// hung has a channel for each prefix of the paths on a hung disk. It is closed when the disk continues.
var hung sync.Map

// Hang makes commits of the journal and probes wait for all paths with a prefix, until resume is called.
func Hang(prefix string) (resume func()) {
	hook := await
	files.Hang.Store(&hook)

	resumed := make(chan struct{})
	hung.Store(prefix, resumed)
	return func() {
		hung.Delete(prefix)
		close(resumed)
	}
}

// slow has the delay for each prefix of the paths on a slow disk.
var slow sync.Map

// Slow delays commits of the journal and probes for all paths with a prefix, until restore is called.
func Slow(prefix string, delay time.Duration) (restore func()) {
	hook := await
	files.Hang.Store(&hook)

	slow.Store(prefix, delay)
	return func() { slow.Delete(prefix) }
}

func await(path string) {
	for prefix, delay := range slow.Range {
		if strings.HasPrefix(path, prefix.(string)) {
			time.Sleep(delay.(time.Duration))
		}
	}
	for prefix, resumed := range hung.Range {
		if strings.HasPrefix(path, prefix.(string)) {
			<-resumed.(chan struct{})
		}
	}
}
