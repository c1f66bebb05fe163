package learner_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
)

const statConfig = `{"window_size":1000}`

// push adds a value to each of some keys.
func (s *server) push(t *testing.T, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		if _, err := s.client.CallArgs(t.Context(), "push", "", fmt.Sprintf("key%d", i), float64(i)); err != nil {
			t.Fatal(err)
		}
	}
}

// damage changes a byte in the middle of a file.
func damage(t *testing.T, path string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err == nil {
		content[len(content)/2] ^= 1
		err = os.WriteFile(path, content, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A server that stops writes a checkpoint. If it is damaged later, the one before and the journal
// are used.
func TestDamagedCheckpoint(t *testing.T) {
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statConfig, state, begin)
	s.push(t, 0, 10)
	s.stop(t)
	s = serve(t, "stat", statConfig, state, begin)
	s.push(t, 10, 20)
	want := s.model(t)
	s.stop(t)
	if !strings.Contains(s.log.String(), "and 0 later changes") {
		t.Errorf("after a regular end, calls were repeated:\n%s", &s.log)
	}
	newest := slices.Max(goldentest.Glob(t, filepath.Join(state, "*.jubatus")))
	damage(t, newest)
	for _, warnings := range []int{1, 0} {
		s = serve(t, "stat", statConfig, state, begin)
		if got := s.model(t); !bytes.Equal(got, want) {
			t.Errorf("the model is\n%q, want\n%q", got, want)
		}
		s.stop(t)
		if got := strings.Count(s.log.String(), "level=WARN"); got != warnings {
			t.Errorf("%d warnings, want %d:\n%s", got, warnings, &s.log)
		}
	}
}

// A journal that is damaged where it was synced stops the server, until the command in the message
// is executed.
func TestDamagedJournal(t *testing.T) {
	need.Tools(t, "sh", "truncate")
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statConfig, state, begin, func(o *learner.Options) { o.Sync = journal.Always })
	s.push(t, 0, 100)
	dir := crash(t, state)
	damage(t, slices.Max(goldentest.Glob(t, filepath.Join(dir, "journal-*"))))
	_, err := start(t, "stat", statConfig, dir, begin)
	var damaged *journal.DamagedError
	if !errors.As(err, &damaged) {
		t.Fatalf("the server has started: %v", err)
	}
	command := regexp.MustCompile(`truncate [^)]*`).FindString(err.Error())
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput(); err != nil || command == "" {
		t.Fatalf("%s: %v, %s", command, err, out)
	}
	s = serve(t, "stat", statConfig, dir, begin)
	for key, want := range map[string]bool{"key0": true, fmt.Sprint("key", damaged.Number-2): true, fmt.Sprint("key", damaged.Number-1): false} {
		if _, err := s.client.CallArgs(t.Context(), "sum", "", key); (err == nil) != want {
			t.Errorf("%s, when record %d was damaged: %v", key, damaged.Number, err)
		}
	}
}
