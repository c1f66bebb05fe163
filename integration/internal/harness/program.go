package harness

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Program is a running program.
type Program struct {
	*exec.Cmd
	Out  LockedBuffer // stdout and stderr
	Done chan struct{}
}

// Launch starts the program under a name, in a new directory.
func Launch(t testing.TB, name string, args ...string) *Program {
	t.Helper()
	return LaunchIn(t, t.TempDir(), name, args...)
}

// LaunchIn starts the program under a name, in a directory.
func LaunchIn(t testing.TB, dir, name string, args ...string) *Program {
	t.Helper()
	p := &Program{Done: make(chan struct{})}
	p.Cmd = &exec.Cmd{
		Path:   Binary(t),
		Args:   append([]string{name}, args...),
		Dir:    dir,
		Env:    Environment(t),
		Stdout: &p.Out,
		Stderr: &p.Out,
	}
	p.Launch(t)
	return p
}

// Launch starts the process, which ends with the test.
func (p *Program) Launch(t testing.TB) {
	t.Helper()
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.Done)
		_ = p.Wait() // the exit code is in ProcessState
	}()
	t.Cleanup(func() {
		_ = p.Process.Kill() // fails if the process has ended
		<-p.Done
		if out := p.Out.String(); t.Failed() || strings.Contains(out, "DATA RACE") {
			t.Errorf("output of %s:\n%s", strings.Join(p.Args, " "), out)
		}
	})
}

// Exit waits for the end of the process and returns its exit code.
func (p *Program) Exit(t testing.TB) int {
	t.Helper()
	select {
	case <-p.Done:
		return p.ProcessState.ExitCode()
	case <-time.After(Timeout):
		t.Fatalf("the process has not ended within %v", Timeout)
		return 0
	}
}

// LockedBuffer is a buffer for concurrent use.
type LockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *LockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *LockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// AwaitOutput waits until the program has printed a text.
func (p *Program) AwaitOutput(t testing.TB, text string) {
	t.Helper()
	poll.Until(t, "the output has "+text, func() bool { return strings.Contains(p.Out.String(), text) })
}

// cgroups counts the control groups.
var cgroups atomic.Int32

// LaunchInCgroup starts the program in a control group with a limited memory. Without the
// permission for that, the limit is an option.
func LaunchInCgroup(t testing.TB, limit int, name string, args ...string) *Program {
	t.Helper()
	need.Tools(t, "sh")
	group, file := filepath.Join("/sys/fs/cgroup/memory", fmt.Sprint("jubatus-test-", os.Getpid(), "-", cgroups.Add(1))), "memory.limit_in_bytes"
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		group, file = strings.Replace(group, "/memory", "", 1), "memory.max"
	}
	err := os.Mkdir(group, 0o755)
	if err == nil {
		t.Cleanup(func() {
			if err := os.Remove(group); err != nil {
				t.Error(err)
			}
		})
		err = os.WriteFile(filepath.Join(group, file), fmt.Append(nil, limit), 0o644)
	}
	if err != nil {
		t.Logf("without a control group: %v", err)
		return Launch(t, name, append(args, "--memory", fmt.Sprint(limit/10*9))...)
	}
	p := &Program{Done: make(chan struct{})}
	p.Cmd = exec.Command("sh", append([]string{"-c", `echo $$ > "$0" && exec "$@"`, filepath.Join(group, "cgroup.procs"), Binary(t), name}, args...)...)
	p.Dir, p.Stdout, p.Stderr = t.TempDir(), &p.Out, &p.Out
	p.Launch(t)
	return p
}

// Kill kills a process.
func Kill(t testing.TB, p *Program) {
	t.Helper()
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-p.Done
}

// AllProcesses returns the ids of all processes of the system.
func AllProcesses(t testing.TB) (pids []int) {
	t.Helper()
	all, err := os.ReadDir("/proc")
	if err != nil {
		t.Error(err)
	}
	for _, entry := range all {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Freeze stops a process until thaw is called.
func Freeze(t testing.TB, pid int) (thaw func()) {
	t.Helper()
	if pid <= 0 || syscall.Kill(pid, syscall.SIGSTOP) != nil {
		t.Fatalf("the process %d cannot be stopped", pid)
	}
	thaw = func() { _ = syscall.Kill(pid, syscall.SIGCONT) } // it may have ended
	t.Cleanup(thaw)
	return thaw
}
