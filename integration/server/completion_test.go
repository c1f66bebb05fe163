package server

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The shell completes commands, subcommands, and the options of the original's
// programs, however they are called.
func TestCompletion(t *testing.T) {
	need.Tools(t, "bash")
	t.Parallel()
	_, script, _ := harness.RunProgram(t, "", "jubatus", "completion", "bash")
	for _, test := range []struct{ typed, want string }{
		{"jubatus jubacl", "jubaclassifier jubaclustering jubaclassifier_proxy jubaclustering_proxy"},
		{"jubatus jubaclassifier --interval_", "--interval_sec --interval_count"},
		{"jubaclassifier --config", "--configpath --config_test"},
		{"/usr/bin/jubactl --server", "--server --server-id"},
		{"jubatus cluster re", "remove replace restore recover"},
		{"jubatus cluster add --w", "--wait"},
		{"jubatus model rollback mail --k", "--keep-config"},
		{"jubatus token add --r", "--role"},
		{"jubatus machine rem", "remove"},
		{"jubatus learn --keep", "--keep-order"},
		{"jubatus help lea", "learn"},
		{"jubatus completion ", "bash zsh fish --help"},
	} {
		typed := strings.Split(test.typed, " ")
		cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euc", script + `
			COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMPREPLY=()
			_jubatus || true
			echo "${COMPREPLY[*]-}"`, "bash"}, typed...)...)
		out, err := cmd.CombinedOutput()
		if got := strings.TrimSuffix(string(out), "\n"); err != nil || got != test.want {
			t.Errorf("%q is completed by %q, %v; want %q", test.typed, got, err, test.want)
		}
	}
	for shell, want := range map[string]string{
		"zsh":  "compdef _jubatus jubatus jubaanomaly ",
		"fish": "complete -c jubaclassifier -l interval_sec -s 's' -r -d 'mix interval by seconds'\n",
	} {
		code, script, _ := harness.RunProgram(t, "", "jubatus", "completion", shell)
		if code != 0 || !strings.Contains(script, want) {
			t.Errorf("the script for %s, exit code %d, lacks %q", shell, code, want)
		}
		if _, err := exec.LookPath(shell); err != nil {
			continue
		}
		check := exec.CommandContext(t.Context(), shell, "-n")
		check.Stdin = strings.NewReader(script)
		if out, err := check.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", shell, err, out)
		}
	}
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", "completion", "tcsh"); code != 1 || !strings.Contains(stderr, "bash, zsh or fish") {
		t.Errorf("tcsh: exit code %d, %q", code, stderr)
	}
}
