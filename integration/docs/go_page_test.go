package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

var blocks = regexp.MustCompile("(?s)```(sh|go|text)\n(.*?)```")

// The programs on the page for Go programmers work as described, with the
// servers shown there.
func TestGoPage(t *testing.T) {
	need.System(t)
	t.Parallel()
	page, err := os.ReadFile(harness.Path("docs/go.md"))
	if err != nil {
		t.Fatal(err)
	}
	s := &harness.Server{ModelDir: t.TempDir()}
	output, programs := "", 0
	for _, block := range blocks.FindAllStringSubmatch(string(page), -1) {
		switch kind, text := block[1], block[2]; kind {
		case "sh":
			name, args, _ := strings.Cut(strings.TrimSpace(text), " ")
			if name == "go" {
				continue // the module is local
			}
			s.Addr = porttest.Addr(t)
			_, port, _ := strings.Cut(s.Addr, ":")
			s.Program = harness.LaunchIn(t, s.ModelDir, name, harness.LongTimeout(append(strings.Fields(args), "-b", "127.0.0.1", "-p", port, "-d", s.ModelDir))...)
			s.Await(t)
		case "go":
			output = goRun(t, s.ModelDir, strings.ReplaceAll(text, "localhost:9199", s.Addr))
			programs++
		case "text":
			if output != text {
				t.Errorf("program %d prints\n%s, want\n%s", programs, output, text)
			}
		}
	}
	if programs == 0 {
		t.Error("the page shows no program")
	}
}

// goRun compiles a program and runs it in a folder.
func goRun(t *testing.T, dir, program string) string {
	t.Helper()
	source := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(source, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	executable := strings.TrimSuffix(source, ".go")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", executable, source)
	build.Dir = harness.Path(".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, program)
	}
	run := exec.CommandContext(t.Context(), executable)
	run.Dir = dir
	out, err := run.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, program)
	}
	return string(out)
}
