// Package prefetch loads cache lines that will be needed soon, without waiting
// for them. Many random accesses to a large table then overlap with each other
// and with other work.
package prefetch

import "unsafe"

// LineBytes is the size of a cache line on amd64 and most arm64 processors.
const LineBytes = 64

// Lines is a list of cache lines to load. The zero value is empty. Lines does
// not keep the memory reachable; the caller must. Reuse it if possible, because
// its size is 800 bytes.
type Lines struct {
	addrs [Most]uintptr
	n     int
}

// Most is the maximum number of lines to load at once.
const Most = 96

// Add adds the line at an address. If there are more than Most lines, only the
// last ones are loaded.
func (l *Lines) Add(p unsafe.Pointer) {
	l.addrs[l.n%Most] = uintptr(p)
	l.n++
}

// Load starts loading the lines and empties the list.
func (l *Lines) Load() {
	load(&l.addrs[0], min(l.n, Most))
	l.n = 0
}
