package disktest

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// MountSmall mounts an empty file system of a few megabytes on a directory, until the test ends.
func MountSmall(t testing.TB, dir string, megabytes int) {
	t.Helper()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", megabytes)); err != nil {
		need.Missing(t, "needs the right to mount file systems: "+err.Error())
	}

	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}
