//go:build !linux

package disktest

import "testing"

// MountSmall skips the test, because only Linux can mount a small file system in memory with a system call.
func MountSmall(t testing.TB, _ string, _ int) {
	t.Helper()
	t.Skip("needs the tmpfs of Linux")
}
