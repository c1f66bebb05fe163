package wanted

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

// The last part of an upload is acknowledged only when the file is synced. Linux cannot sync the null device.
func TestLastPartIsSynced(t *testing.T) {
	f := Files(t.TempDir())
	succeed(t, os.Symlink(os.DevNull, f.Path("F")))
	succeed(t, f.Append("F", 0, nil, false))

	if err := f.Append("F", 0, []byte("the end"), true); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("got %v, want the error of the sync", err)
	}
	if names := f.names(); len(names) > 0 {
		t.Errorf("the files %v remain", names)
	}
}
