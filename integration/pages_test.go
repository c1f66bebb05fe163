package integration

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// The sessions on the engines' pages work as shown, except for another port and
// without background processes.
func TestEnginePages(t *testing.T) {
	need.Shell(t)
	need.NoRace(t, longScenario)
	t.Parallel()
	pages, err := filepath.Glob("../docs/engines/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}
	for _, page := range pages {
		t.Run(strings.TrimSuffix(filepath.Base(page), ".md"), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			s := session{bin: linked(t), dir: besideDocs(t)}
			s.play(t, string(text))
		})
	}
}

// The sessions on the HTTP page work as shown, too.
func TestHTTPPage(t *testing.T) {
	need.Shell(t)
	t.Parallel()
	text, err := os.ReadFile("../docs/http.md")
	if err != nil {
		t.Fatal(err)
	}
	s := session{bin: linked(t)}
	s.play(t, string(text))
}

// linked returns a folder with links to all programs. It also disables curl's
// progress meter.
func linked(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, ".curlrc"), []byte("silent\nshow-error\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(binary(t), filepath.Join(dir, "jubatus")); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := result(t, "", "jubatus", "link", dir); code != 0 {
		t.Fatal(stderr)
	}
	return dir
}

// besideDocs returns a new folder that has the documentation, like the repository.
func besideDocs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	docs, err := filepath.Abs("../docs")
	if err = errors.Join(err, os.Symlink(docs, filepath.Join(dir, "docs"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// session is the shell in which the commands of a page are typed.
type session struct {
	bin    string // the folder of the programs
	dir    string // the working directory; empty for the repository
	server *server
}

var (
	consoles = regexp.MustCompile("(?s)```console\n(.*?)```")
	serving  = regexp.MustCompile(`^jubatus serve (.*?) --daemon > /dev/null$`)
)

// play runs every command on a page and compares its output.
func (s *session) play(t *testing.T, page string) {
	t.Helper()
	typed := 0
	for _, block := range consoles.FindAllStringSubmatch(page, -1) {
		for _, entry := range strings.Split("\n"+strings.TrimSuffix(block[1], "\n"), "\n$ ")[1:] {
			command, want, _ := strings.Cut(entry, "\n")
			// After a backslash, a command continues in the next line.
			for strings.HasSuffix(command, "\\") {
				var more string
				more, want, _ = strings.Cut(want, "\n")
				command = strings.TrimSuffix(command, "\\") + more
			}
			typed++
			if got := s.enter(t, command); got != want {
				t.Errorf("%s\nsays\n%s\nwant\n%s", command, got, want)
			}
		}
	}
	if typed == 0 {
		t.Error("the page shows no session")
	}
}

// enter runs one command and returns its output.
func (s *session) enter(t *testing.T, command string) string {
	t.Helper()
	if m := serving.FindStringSubmatch(command); m != nil {
		s.server = &server{addr: porttest.Addr(t), dir: t.TempDir()}
		_, port, _ := strings.Cut(s.server.addr, ":")
		args := append(strings.Fields("serve "+m[1]), "--port", port)
		s.server.process = launchIn(t, cmp.Or(s.dir, ".."), "jubatus", args...)
		s.server.await(t)
		return ""
	}
	if s.server != nil {
		command = strings.ReplaceAll(command, "localhost:9199", s.server.addr)
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", command)
	shell.Dir = cmp.Or(s.dir, "..")
	shell.Env = append(os.Environ(), "PATH="+s.bin+":"+os.Getenv("PATH"), "CURL_HOME="+s.bin)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v", command, err)
	}
	return strings.TrimSuffix(string(out), "\n")
}
