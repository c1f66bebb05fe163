package cluster

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// oddFolder is the working directory, the home, and the place for state and temporary files of a user's commands.
// Its name means something else in a pattern, a format string or a URL.
type oddFolder string

func newOddFolder(t *testing.T) oddFolder {
	dir := filepath.Join(t.TempDir(), `[2027] a\b %s%20 #1? 実験`)
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return oddFolder(dir)
}

func (f oddFolder) path(name string) string { return filepath.Join(string(f), name) }

// start starts a command, which is interrupted at the end of the test.
func (f oddFolder) start(t *testing.T, args ...string) *harness.Program {
	t.Helper()
	dir := string(f)
	p := &harness.Program{Done: make(chan struct{})}
	p.Cmd = exec.Command(harness.Binary(t), args...)
	p.Dir = dir
	p.Env = append(harness.Environment(t), "HOME="+dir, "TMPDIR="+dir, "XDG_STATE_HOME="+dir)
	p.Stdout, p.Stderr = &p.Out, &p.Out
	p.Launch(t)

	t.Cleanup(func() { interrupt(t, p) }) // an agent then stops its servers
	return p
}

// run runs a command, which must succeed and print a text.
func (f oddFolder) run(t *testing.T, want string, args ...string) {
	t.Helper()
	p := f.start(t, args...)
	if code := p.Exit(t); code != 0 || !strings.Contains(p.Out.String(), want) {
		t.Fatalf("%s: exit code %d, want 0 and %q", args, code, want)
	}
}

func interrupt(t *testing.T, p *harness.Program) {
	t.Helper()
	_ = p.Process.Signal(syscall.SIGINT) // it may have ended
	p.Exit(t)
}

// awaitLabels waits until a path of a server answers with a number of examples for each of two labels.
func awaitLabels(t *testing.T, server *harness.LocalMachine, path string, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%s has %d examples of each label", path, n), func() bool {
		status, text := server.Request(path, "")
		return status == http.StatusOK && strings.Contains(text, fmt.Sprint(`"ham":`, n)) && strings.Contains(text, fmt.Sprint(`"spam":`, n))
	})
}

func TestFolderLikePattern(t *testing.T) {
	need.CI(t) // the restore waits for about ten seconds
	t.Parallel()
	f := newOddFolder(t)
	rows := []byte("label,text\n" + strings.Repeat("spam,cheap pills\nham,see you at lunch\n", 10))
	if err := errors.Join(os.WriteFile(f.path("1.csv"), rows, 0o600), os.WriteFile(f.path("2.csv"), rows, 0o600)); err != nil {
		t.Fatal(err)
	}
	f.run(t, "40", "learn", f.path("*.csv"), "--label", "label", "--out", f.path("m"))

	port := porttest.Reserve(t, 20)
	local := &harness.LocalMachine{Gateway: fmt.Sprint("127.0.0.1:", port)}
	serve := []string{"serve", "classifier", "--port", strconv.Itoa(port)}
	server := f.start(t, serve...)
	server.AwaitOutput(t, "\nIt ")
	local.Answers(t, "/v1/train", `[["spam", {"text": "pills"}], ["ham", {"text": "lunch"}]]`, http.StatusOK, "2")
	harness.Kill(t, server)
	server = f.start(t, serve...)
	awaitLabels(t, local, "/v1/get_labels", 1)
	interrupt(t, server)

	up := []string{
		"up", "--address", "127.0.0.1", "--dir", "node",
		"--gateway_port", strconv.Itoa(port), "--coord_port", strconv.Itoa(port + 1), "--port", strconv.Itoa(port + 3),
	}
	node := f.start(t, up...)
	node.AwaitOutput(t, "is in a cluster")
	f.run(t, "", "model", "create", "m", "--from", f.path("m.jubatus"))
	f.run(t, "", "call", local.Gateway, "m", "clear")
	local.Teach(t, 6, "spam", "ham")

	interrupt(t, node)
	node = f.start(t, up...)
	node.AwaitOutput(t, "is in a cluster")
	awaitLabels(t, local, "/v1/m/get_labels", 3)

	backup := f.path("backup.tar")
	f.run(t, "", "cluster", "backup", backup)
	local.Teach(t, 2, "spam", "ham")
	f.run(t, "", "cluster", "restore", "--force", backup)
	awaitLabels(t, local, "/v1/m/get_labels", 3)
}
