package integration

import (
	"os"
	"os/exec"
	"path/filepath"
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
	need.Shell(t)
	t.Parallel()
	if !ownNetwork(t) { // its ports are free there
		return
	}
	text := read(t, "README.md")
	user := newReader(t, t.TempDir()) // without the program, which the README installs
	docs, err := filepath.Abs("../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(docs, filepath.Join(user.dir, "docs")); err != nil {
		t.Fatal(err)
	}
	var outputs strings.Builder
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(text, -1) {
		for command := range strings.Lines(block[1]) {
			switch {
			case strings.HasPrefix(command, "go test "): // which is running
			case strings.HasPrefix(command, "go "):
				cmd := exec.CommandContext(t.Context(), "bash", "-c", command)
				cmd.Dir, cmd.Env = "..", append(os.Environ(), "GOBIN="+user.bin, "XDG_STATE_HOME="+user.dir)
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("%s%v\n%s", command, err, out)
				}
			default:
				outputs.WriteString(user.enter(t, command))
			}
		}
	}
	answer := regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(text)[1]
	for _, want := range []string{answer, "iris answers, with 3 servers", "https://"} {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*") // as in the manual
		if !regexp.MustCompile(pattern).MatchString(outputs.String()) {
			t.Errorf("the commands do not answer %q:\n%s", want, outputs.String())
		}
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
