package harness

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// ManualReader follows the documentation on the machine 192.168.0.11, which is the test's own network.
type ManualReader struct {
	Dir string // Dir is the working directory of its commands.
	Bin string // Bin is added to their PATH.

	// Home is their home directory. If it is empty, Dir is both their home and their XDG_STATE_HOME.
	Home string
}

// Save writes a file to the reader's folder.
func (r *ManualReader) Save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(r.Dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Enter runs a command that must succeed, and returns its output.
func (r *ManualReader) Enter(t *testing.T, command string) string {
	t.Helper()
	out, err := r.Try(t, command)
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

// Try runs a command, and returns its standard output and standard error in one text.
func (r *ManualReader) Try(t *testing.T, command string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()

	state := r.Dir
	if r.Home != "" {
		state = "" // Jubatus then uses its default, which is below Home.
	}

	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", command)
	shell.Dir = r.Dir
	shell.Env = append(os.Environ(), "PATH="+r.Bin+":"+os.Getenv("PATH"), "HOME="+cmp.Or(r.Home, r.Dir), "XDG_STATE_HOME="+state)
	out, err := shell.CombinedOutput()
	return string(out), err
}
