package files

import "sync/atomic"

// Fault returns the error for a write to a path. Only tests set it, through package disktest.
var Fault atomic.Pointer[func(path string) error]

// Writable returns the error that a test injects for a path, or nil.
func Writable(path string) error {
	if f := Fault.Load(); f != nil {
		return (*f)(path)
	}
	return nil
}
