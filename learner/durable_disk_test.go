package learner_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// While the disk is full, a server answers queries, and learns again as soon as there is space.
func TestFullDisk(t *testing.T) {
	disk := t.TempDir()
	disktest.MountSmall(t, disk, 2)
	config := `{"method":"PA","converter":"auto"}`
	state := filepath.Join(disk, "state")
	s := serve(t, "classifier", config, state, begin)
	train := func() error {
		example := []any{"a", []any{[]any{[]any{"text", strings.Repeat("red ", 1000)}}}}
		_, err := s.client.CallArgs(t.Context(), "train", "", []any{example})
		return err
	}
	if err := train(); err != nil {
		t.Fatal(err)
	}
	saved := s.model(t) // as "test"

	ballast := filepath.Join(disk, "ballast")
	f, err := os.Create(ballast)
	for err == nil {
		_, err = f.Write(make([]byte, 4096))
	}
	f.Close()
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	for err = nil; err == nil; err = train() { // until the last page is full
	}
	for range 3 {
		if !strings.Contains(err.Error(), "no space left on device") {
			t.Errorf("train: %v", err)
		}
		err = train()
	}
	if status, err := s.client.CallArgs(t.Context(), "get_status", ""); err != nil || !bytes.Contains(status, []byte("no space left")) {
		t.Errorf("get_status: %q, %v", status, err)
	}
	if _, err := s.client.CallArgs(t.Context(), "get_labels", ""); err != nil {
		t.Errorf("a query: %v", err)
	}
	if _, err := s.client.CallArgs(t.Context(), "load", "", "test"); err == nil || !strings.Contains(err.Error(), "not enough disk space") {
		t.Errorf("load: %v", err)
	}
	if bytes.Equal(s.model(t), saved) {
		t.Error("load has failed, but the model was replaced")
	}

	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the server learns again", func() bool { return train() == nil })
	if got := serve(t, "classifier", config, crash(t, state), later).model(t); !bytes.Equal(got, s.model(t)) {
		t.Error("the model that was restored differs")
	}
}
