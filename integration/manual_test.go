package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

var (
	// manualBlocks matches a block's language and text, and the file name that the manual gives it, if any.
	manualBlocks = regexp.MustCompile("(?ms)(?:as `([\\w.]+)`:\n\n)?^```(\\w*)\n(.*?)^```$")
	// otherMachines matches the comment that marks a block whose commands need more than this machine.
	otherMachines = regexp.MustCompile(`^# on .*machine`)
)

// All commands of the manual work when they are typed in order, and print what it shows.
func TestManual(t *testing.T) {
	need.NoRace(t, longScenario)
	need.Shell(t)
	need.Tools(t, "python3")
	t.Parallel()
	if !ownNetwork(t) { // the default ports are free there
		return
	}
	user := newReader(t, links(t))
	user.save(t, "iris.csv", string(docs.Iris))
	chapters, err := filepath.Glob("../docs/manual/*.md")
	if err != nil || len(chapters) == 0 {
		t.Fatalf("%d chapters, %v", len(chapters), err)
	}
	for _, chapter := range chapters {
		for _, block := range manualBlocks.FindAllStringSubmatch(read(t, strings.TrimPrefix(chapter, "../")), -1) {
			switch file, language, text := block[1], block[2], block[3]; {
			case file != "":
				user.save(t, file, text)
			case language == "json" || language == "text":
			case language != "console":
				t.Errorf("%s has a block that cannot be run:\n%s", chapter, text)
			case !otherMachines.MatchString(text):
				user.play(t, text)
			}
		}
	}
}

// reader follows the documentation on the machine 192.168.0.11, which is the test's own network.
type reader struct{ dir, bin string }

// newReader returns a reader whose programs are in bin. All its processes are killed after the test.
func newReader(t *testing.T, bin string) *reader {
	t.Helper()
	run(t, "ip", "link", "add", "jubatus0", "type", "veth", "peer", "name", "jubatus1")
	run(t, "ip", "addr", "add", "192.168.0.11/24", "dev", "jubatus0")
	run(t, "ip", "link", "set", "jubatus0", "up")
	run(t, "ip", "link", "set", "jubatus1", "up")
	r := &reader{dir: t.TempDir(), bin: bin}
	r.save(t, ".curlrc", "silent\nshow-error\n")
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
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(r.dir, "jubatus/up/log"))
			t.Logf("the log of jubatus up:\n%s", log[max(0, len(log)-6000):])
		}
	})
	return r
}

func (r *reader) save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// play enters the commands of a block, and compares their outputs. In these, "…" stands for any text.
func (r *reader) play(t *testing.T, block string) {
	t.Helper()
	for _, entry := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(entry, "\n")
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(want)), "…", ".*")
		pattern = strings.ReplaceAll(pattern, ".*\n", ".*\n?") // which may be no line
		if got := r.enter(t, command); !regexp.MustCompile("(?s)^" + pattern + "$").MatchString(strings.TrimSpace(got)) {
			t.Errorf("%s\nsays\n%s\nwant\n%s", command, got, want)
		}
	}
}

// enter runs a command that must succeed, and returns its output.
func (r *reader) enter(t *testing.T, command string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", command)
	shell.Dir = r.dir
	shell.Env = append(os.Environ(), "PATH="+r.bin+":"+os.Getenv("PATH"), "HOME="+r.dir, "XDG_STATE_HOME="+r.dir)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}
