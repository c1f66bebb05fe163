package integration

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// Every block of the README works when pasted into a new shell, in order, and
// prints what the README shows.
func TestReadme(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !ownNetwork(t) { // its ports are free there
		return
	}
	text, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	own := namespace(os.Getpid())
	t.Cleanup(func() { // before dir is removed, in which the servers write
		poll.Until(t, "the servers have ended", func() bool {
			left := 0
			for _, pid := range allProcesses(t) {
				if pid != os.Getpid() && namespace(pid) == own {
					_ = syscall.Kill(pid, syscall.SIGKILL)
					left++
				}
			}
			return left == 0
		})
	})
	var outputs strings.Builder
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		script := regexp.MustCompile(`(?m)^go test .*`).ReplaceAllString(block[1], "") // which is running
		cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
		cmd.Dir = ".."
		cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+dir, networkVariable+"=")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s%v\n%s", block[1], err, out)
		}
		outputs.Write(out)
	}
	answers := regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(string(text))
	for _, want := range append(strings.Split(strings.TrimSpace(answers[1]), "\n"), "ham ") {
		if !strings.Contains(outputs.String(), want) {
			t.Errorf("the commands do not answer %q", want)
		}
	}
	if t.Failed() {
		t.Logf("their output:\n%s", outputs.String())
	}
}

// awaitDaemon waits for a server that is not a child process and stops it after
// the test.
func (s *server) awaitDaemon(t *testing.T) (pid int) {
	t.Helper()
	s.process = &process{done: make(chan struct{})}
	s.await(t)
	pid, err := strconv.Atoi(statusOf(t, s)["pid"])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // fails if it has ended by itself
		poll.Until(t, "the server has ended", func() bool { return namespace(pid) == "" })
	})
	return pid
}
