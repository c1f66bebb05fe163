package stream

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// pipe returns a named pipe, and checks at the end that no temporary file is left.
func pipe(t *testing.T) string {
	name, temporary := filepath.Join(t.TempDir(), "pipe"), t.TempDir()
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", temporary)
	t.Cleanup(func() {
		if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
			t.Errorf("temporary files %v, %v", left, err)
		}
	})
	return name
}

func TestPipe(t *testing.T) {
	for _, failure := range []error{nil, errors.New("failed")} {
		name, want := pipe(t), strings.Repeat("model", 100000)
		written := make(chan error)
		go func() {
			written <- Write(t.Context(), name, func(path string) error { return errors.Join(os.WriteFile(path, []byte(want), 0o600), failure) })
		}()
		var got []byte
		err := Read(t.Context(), name, func(path string) error {
			got, _ = os.ReadFile(path)
			return fmt.Errorf("%s was read", path)
		})
		if fmt.Sprint(err) != name+" was read" {
			t.Errorf("Read: %v", err)
		}
		if err := <-written; !errors.Is(err, failure) || failure == nil && string(got) != want || failure != nil && len(got) > 0 {
			t.Errorf("with %v: %d bytes, %v", failure, len(got), err)
		}
		if !Is(name) {
			t.Error("the pipe was replaced")
		}
	}
}

func TestInterruptedWrite(t *testing.T) {
	name := pipe(t)
	reader, err := os.OpenFile(name, os.O_RDWR, 0) // which never reads
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	ctx, stop := Interruptible(t.Context())
	defer stop()
	err = Write(ctx, name, func(path string) error {
		return errors.Join(os.WriteFile(path, make([]byte, 4<<20), 0o600), syscall.Kill(os.Getpid(), syscall.SIGTERM))
	})
	if !strings.Contains(fmt.Sprint(err), "is incomplete") || !errors.Is(ctx.Err(), context.Canceled) {
		t.Error(err)
	}
}

func TestFilesAndDevices(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	same := func(path string) error {
		if path != name {
			t.Errorf("got %s", path)
		}
		return os.WriteFile(path, nil, 0o600)
	}
	if err := errors.Join(Write(t.Context(), name, same), Read(t.Context(), name, same)); err != nil {
		t.Error(err)
	}
	if err := Read(t.Context(), "/dev/zero", same); !strings.Contains(fmt.Sprint(err), "neither a file nor a pipe") {
		t.Error(err)
	}
}
