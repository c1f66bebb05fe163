package preload

import "unsafe"

// load loads the cache lines of a range of bytes.
//
//go:noescape
func load(start unsafe.Pointer, size int)
