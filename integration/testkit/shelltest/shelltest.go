// Package shelltest checks that commands can be pasted into the shells of Linux and macOS.
package shelltest

import (
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Shell is an interactive shell with its default settings. Unlike in a script, "!" is special there, and zsh has no comments.
type Shell struct {
	Name    string
	Options []string
}

// shells neither read the user's settings nor echo their input.
var shells = []Shell{
	{"bash", []string{"--norc", "--noediting", "-i"}},
	{"zsh", []string{"--no-rcs", "--no-zle", "--no-prompt-sp", "--no-prompt-cr", "-i"}},
}

// Each runs a parallel subtest for each shell.
func Each(t *testing.T, test func(t *testing.T, s Shell)) {
	for _, s := range shells {
		t.Run(s.Name, func(t *testing.T) {
			need.Tools(t, s.Name)
			t.Parallel()
			test(t, s)
		})
	}
}

// Paste starts a command that runs a shell with its options, and types lines into it. It returns their standard
// output and error. The shell ends with the first command that fails, but skips a line that it cannot parse.
func Paste(shell *exec.Cmd, lines string) (output string, err error) {
	// An interactive shell would otherwise take over the terminal of the user who runs the tests.
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	// Warnings about the missing terminal precede the redirection, and so are discarded.
	const prepare = "PS1= PS2= HISTFILE= PROMPT_COMMAND=; set -e -o pipefail; exec 2>&1\n"
	const finish = "\nexit 2>/dev/null\n" // bash would print "exit"
	shell.Stdin = strings.NewReader(prepare + strings.TrimSuffix(lines, "\n") + finish)

	out, err := shell.Output()
	return string(out), err
}
