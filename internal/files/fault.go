package files

import (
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

// Syncing is called with each file before it is synced. Only tests set it, through package disktest.
var Syncing atomic.Pointer[func(f *os.File)]

// Sync makes the content of a file durable. A simulated power failure keeps only what was synced with this function.
func Sync(f *os.File) error {
	if observe := Syncing.Load(); observe != nil {
		(*observe)(f)
	}
	return f.Sync()
}
