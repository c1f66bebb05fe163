package server

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// After a server has learned wrong examples, its operator finds them in the journal, and goes back
// to the model before them: at once, or by starting the server with a new state directory.
func TestUndoWrongExamples(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	state := filepath.Join(dir, "state")
	const config = `{"method": "adaptive"}`
	s := harness.Serve(t, "jubaclassifier", config, "--state", state)
	run := func(stdin string, args ...string) string {
		t.Helper()
		code, stdout, stderr := harness.RunProgram(t, stdin, "jubatus", args...)
		if code != 0 {
			t.Fatalf("%q: code %d, %s", args, code, stderr)
		}
		return stdout
	}
	train := func(times int, examples string) {
		t.Helper()
		run(strings.Repeat("["+examples+"]\n", times), "call", s.Addr, "", "train", "-")
	}
	ask := func(s *harness.Server) string {
		t.Helper()
		return run("", "call", s.Addr, "", "classify", `{"text": "cheap pills"}`)
	}
	train(20, `[["ham", {"text": "see you at lunch"}], ["spam", {"text": "cheap pills"}]]`)
	good := ask(s)
	began := time.Now()
	train(1000, `[["ham", {"text": "cheap pills"}]]`)
	if ask(s) == good {
		t.Fatal("the wrong examples have no effect")
	}

	first := run("", "journal", "--from", began.Format(time.RFC3339Nano), "--method", "train", state)
	number, rest, _ := strings.Cut(strings.TrimSpace(first), "  ")
	if number != "21" || !strings.Contains(rest, `train  [{"label":"ham","data":{"text":"cheap pills"}}]`+"\n") {
		t.Fatalf("the first wrong example: %.200s", first)
	}
	_, port, _ := strings.Cut(s.Addr, ":")
	run("", "journal", "--until", number, "--output", filepath.Join(s.ModelDir, "127.0.0.1_"+port+"_classifier_good.jubatus"), state)
	run("", "call", s.Addr, "", "load", `"good"`)
	if got := ask(s); got != good {
		t.Errorf("after loading the model file: %s, want %s", got, good)
	}

	run("", "journal", "--until", number, "--output", filepath.Join(dir, "good"), state)
	if err := s.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-s.Done
	run("", "journal", state)
	if got := ask(harness.Serve(t, "jubaclassifier", config, "--state", filepath.Join(dir, "good"))); got != good {
		t.Errorf("with the new state directory: %s, want %s", got, good)
	}
}

// Once a server has learned 256 MB, another process writes a checkpoint.
func TestCheckpointProcess(t *testing.T) {
	need.CI(t)
	t.Parallel()
	const config = `{"method": "PA", "converter": {
		"string_rules": [{"key": "text", "type": "space", "sample_weight": "bin", "global_weight": "idf"}]}}`
	state := filepath.Join(t.TempDir(), "state")
	s := harness.Serve(t, "jubaclassifier", config, "--state", state)
	c := s.Dial(t)
	learn := func(key, text string) {
		t.Helper()
		example := []any{"a", []any{[]any{[]any{key, text}}}}
		if _, err := c.CallArgs(t.Context(), "train", "", []any{example}); err != nil {
			t.Fatal(err)
		}
	}
	var words strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&words, "word%d ", i)
	}
	learn("text", words.String())
	learn("text", "red")
	for range 64 {
		learn("ignored", strings.Repeat("x", 4<<20))
	}
	checkpoints := func() []string {
		list, err := filepath.Glob(filepath.Join(state, "checkpoint-*.jubatus"))
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	poll.Within(t, 5*time.Minute, "there is a new checkpoint", func() bool { return len(checkpoints()) == 2 })
	if out := s.Out.String(); strings.Contains(out, "calls wait") {
		t.Error("the model was copied")
	}
	classify := func(s *harness.Server) string {
		t.Helper()
		_, stdout, stderr := harness.RunProgram(t, "", "jubatus", "call", s.Addr, "", "classify", `{"text": "red word1 word99999"}`)
		return stdout + stderr
	}
	want := classify(s)
	if err := s.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-s.Done
	again, got := harness.Serve(t, "jubaclassifier", config, "--state", state), ""
	poll.Within(t, 5*time.Minute, "the model is restored", func() bool {
		got = classify(again)
		return !strings.Contains(got, "is restoring its model")
	})
	if got != want {
		t.Errorf("after a restart: %s, want %s", got, want)
	}
}
