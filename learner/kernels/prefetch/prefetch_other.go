//go:build !amd64 && !arm64

package prefetch

// load does nothing on this platform. Lines are loaded when they are needed.
func load(addrs *uintptr, n int) {}
