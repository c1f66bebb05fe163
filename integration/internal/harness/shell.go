package harness

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/rounding"
)

// Shell is the shell in which the commands of a page are typed.
type Shell struct {
	Bin    string // the folder of the programs
	Dir    string // the working directory; empty for the repository
	Server *Server
}

var (
	Consoles = regexp.MustCompile("(?s)```console\n(.*?)```")
	serving  = regexp.MustCompile(`^jubatus serve (.*?) --daemon > /dev/null$`)
)

// Play runs every command on a page and compares its output.
func (s *Shell) Play(t *testing.T, page string) {
	t.Helper()
	typed := 0
	for _, block := range Consoles.FindAllStringSubmatch(page, -1) {
		for _, entry := range strings.Split("\n"+strings.TrimSuffix(block[1], "\n"), "\n$ ")[1:] {
			command, want, _ := strings.Cut(entry, "\n")
			// After a backslash, a command continues in the next line.
			for strings.HasSuffix(command, "\\") {
				var more string
				more, want, _ = strings.Cut(want, "\n")
				command = strings.TrimSuffix(command, "\\") + more
			}
			typed++
			if got := s.Enter(t, command); !rounding.SameText(got, want) {
				t.Errorf("%s\nsays\n%s\nwant\n%s", command, got, want)
			}
		}
	}
	if typed == 0 {
		t.Error("the page shows no session")
	}
}

// Enter runs one command and returns its output.
func (s *Shell) Enter(t *testing.T, command string) string {
	t.Helper()
	if m := serving.FindStringSubmatch(command); m != nil {
		s.Server = &Server{Addr: porttest.Addr(t), ModelDir: t.TempDir()}
		_, port, _ := strings.Cut(s.Server.Addr, ":")
		args := append(strings.Fields("serve "+m[1]), "--port", port)
		s.Server.Program = LaunchIn(t, cmp.Or(s.Dir, Path(".")), "jubatus", args...)
		// serve opens its port once to see whether it is free, so an open port does not show that it is ready.
		s.Server.AwaitOutput(t, " server is ready.")
		return ""
	}
	if s.Server != nil {
		command = strings.ReplaceAll(command, "localhost:9199", s.Server.Addr)
	}
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", command)
	shell.Dir = cmp.Or(s.Dir, Path("."))
	shell.Env = append(os.Environ(), "PATH="+s.Bin+":"+os.Getenv("PATH"), "CURL_HOME="+s.Bin)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v", command, err)
	}
	return strings.TrimSuffix(string(out), "\n")
}
