package files

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	open := func() *os.File {
		f, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return f
	}
	if Locked(path) {
		t.Error("a missing file is locked")
	}

	holder, other := open(), open()
	if err := Lock(holder, Exclusive); err != nil {
		t.Fatal(err)
	}
	if err := Lock(other, TryExclusive); !errors.Is(err, ErrLocked) || !Locked(path) {
		t.Errorf("while the lock is held: got %v, and Locked = %v", err, Locked(path))
	}

	holder.Close()
	if err := Lock(other, TryShared); err != nil || Locked(path) {
		t.Errorf("with only a shared lock: got %v, and Locked = %v", err, Locked(path))
	}
}
