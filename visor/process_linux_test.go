package visor

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// An agent does not take the server of an agent in another container for its own.
func TestSearchStaysInItsNetwork(t *testing.T) {
	need.Tools(t, "sleep")
	start := func(attributes *syscall.SysProcAttr) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "sleep", fmt.Sprint("600.", os.Getpid()))
		cmd.SysProcAttr = attributes
		if err := cmd.Start(); err != nil {
			need.Missing(t, "permission to make network namespaces: "+err.Error())
		}
		t.Cleanup(func() { _ = cmd.Wait() })
		poll.Until(t, "the process runs", func() bool { return runsCommand(cmd.Process.Pid, cmd.Args) })
		return cmd
	}
	elsewhere := start(&syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET})
	if pid := findProcessByArgs(elsewhere.Args); pid != 0 {
		t.Errorf("search finds %d in another network", pid)
	}
	here := start(nil)
	if pid := findProcessByArgs(here.Args); pid != here.Process.Pid {
		t.Errorf("search = %d, want %d", pid, here.Process.Pid)
	}
}
