//go:build !amd64

package preload

import "unsafe"

// load does nothing on this platform. Memory is loaded when it is needed.
func load(unsafe.Pointer, int) {}
