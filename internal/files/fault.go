package files

import (
	"io"
	"os"
	"sync/atomic"
)

// Fault returns the error for a write to a path. Only tests set it, through package disktest.
var Fault atomic.Pointer[func(path string) error]

// Writable returns the error that a test injects for a path, or nil.
func Writable(path string) error {
	if f := Fault.Load(); f != nil {
		return (*f)(path)
	}
	return nil
}

// Hang waits while the disk of a path hangs. Only tests set it, through package disktest.
var Hang atomic.Pointer[func(path string)]

// Await waits while a test lets the disk of a path hang. The caller must hold no sync.Mutex, because the clock of
// testing/synctest stands still while a goroutine waits for one.
func Await(path string) {
	if f := Hang.Load(); f != nil {
		(*f)(path)
	}
}

// Syncing is called with each file before it is synced, and can make the sync fail. Only tests set it, through package disktest.
var Syncing atomic.Pointer[func(f *os.File) error]

// Sync makes the content of a file durable. A simulated power failure keeps only what was synced with this function.
// After an error, the caller must give up the file, or call Rewrite.
func Sync(f *os.File) error {
	if observe := Syncing.Load(); observe != nil {
		if err := (*observe)(f); err != nil {
			return err
		}
	}
	return f.Sync()
}

// Rewritten is called with each range that Rewrite has written. Only tests set it, through package disktest.
var Rewritten atomic.Pointer[func(f *os.File, from, to int64)]

// Rewrite writes a range of a file again, with the same content. Nothing else may change the range meanwhile.
//
// After a failed sync, Linux still returns the unwritten data to readers, but no later sync stores them, not even that of
// another process. Rewrite makes the next sync store them.
func Rewrite(f *os.File, from, to int64) error {
	if _, err := io.Copy(io.NewOffsetWriter(f, from), io.NewSectionReader(f, from, to-from)); err != nil {
		return err
	}
	if observe := Rewritten.Load(); observe != nil {
		(*observe)(f, from, to)
	}
	return nil
}
