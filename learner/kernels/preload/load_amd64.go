package preload

import "unsafe"

// load loads the cache lines of some bytes.
//
//go:noescape
func load(start unsafe.Pointer, size int)
