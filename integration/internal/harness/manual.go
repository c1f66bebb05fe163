package harness

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// ManualReader follows the documentation on the machine 192.168.0.11, which is the test's own network.
type ManualReader struct{ Dir, Bin string }

// Save writes a file to the reader's folder.
func (r *ManualReader) Save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(r.Dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Play enters the commands of a block, and compares their outputs. In these, "…" stands for any text.
func (r *ManualReader) Play(t *testing.T, block string) {
	t.Helper()
	for _, entry := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(entry, "\n")
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(want)), "…", ".*")
		pattern = strings.ReplaceAll(pattern, ".*\n", ".*\n?") // which may be no line
		if got := r.Enter(t, command); !regexp.MustCompile("(?s)^" + pattern + "$").MatchString(strings.TrimSpace(got)) {
			t.Errorf("%s\nsays\n%s\nwant\n%s", command, got, want)
		}
	}
}

// Enter runs a command that must succeed, and returns its output.
func (r *ManualReader) Enter(t *testing.T, command string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", command)
	shell.Dir = r.Dir
	shell.Env = append(os.Environ(), "PATH="+r.Bin+":"+os.Getenv("PATH"), "HOME="+r.Dir, "XDG_STATE_HOME="+r.Dir)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}
