package harness

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// RunProgram runs the program and returns its result.
func RunProgram(t testing.TB, stdin string, name string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	path := Binary(t) // building may take longer than the command
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Args[0] = name
	cmd.Dir = t.TempDir()
	cmd.Env = Environment(t)
	cmd.Stdin = strings.NewReader(stdin)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), diag.String()
}

// Consume starts a command with a topic, in a group that has the topic's name.
func Consume(t testing.TB, topic *kafkatest.Topic, args ...string) *Server {
	s := &Server{Addr: porttest.Addr(t)}
	s.Program = Launch(t, "jubatus", append(args, topic.URL, "--group", topic.Name, "--port", s.Addr)...)
	return s
}

// RunTool runs a tool that must succeed.
func RunTool(t testing.TB, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

// Links returns a directory with a link to the program for each of its names.
func Links(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	RunTool(t, Binary(t), "link", dir)
	if err := os.Symlink(Binary(t), filepath.Join(dir, "jubatus")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// ExpectOutput runs the program, and demands an exit code and a part of its output, which it returns.
func ExpectOutput(t testing.TB, code int, part string, args ...string) string {
	t.Helper()
	got, stdout, stderr := RunProgram(t, "", "jubatus", args...)
	if got != code || !strings.Contains(stdout+stderr, part) {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", args, got, code, part, stdout, stderr)
	}
	return stdout
}

// ShellLinks returns a folder with links to all programs. It also disables curl's
// progress meter.
func ShellLinks(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, ".curlrc"), []byte("silent\nshow-error\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(Binary(t), filepath.Join(dir, "jubatus")); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := RunProgram(t, "", "jubatus", "link", dir); code != 0 {
		t.Fatal(stderr)
	}
	return dir
}
