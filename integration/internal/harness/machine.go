package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Machine is a network namespace with an address of its own.
type Machine struct {
	IP      string
	Dir     string     // stands in for the machine's disk
	Bin     string     // the directory with the links to the program; see Links
	inner   int        // a process in the namespace
	space   string     // the namespace's name in /proc
	Port    string     // the network's end of the virtual cable
	Cable   string     // the machine's end of the virtual cable
	Started []*Program // the programs that Start has started, in order
}

// Kill kills all processes of the machine.
func (m *Machine) Kill(t testing.TB) {
	t.Helper()
	poll.Until(t, m.IP+" has no processes", func() bool {
		pids := m.Processes(t)
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // fails if the process has ended
		}
		return len(pids) == 0
	})
}

// Namespace returns the network namespace of a process, or "" if it has ended.
func Namespace(pid int) string {
	name, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return ""
	}
	return name
}

// Processes returns the ids of the machine's processes.
func (m *Machine) Processes(t testing.TB) (pids []int) {
	t.Helper()
	for _, pid := range AllProcesses(t) {
		if pid != m.inner && Namespace(pid) == m.space {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Running returns the ids of the machine's processes that run a program.
func (m *Machine) Running(t testing.TB, program string) (pids []int) {
	t.Helper()
	for _, pid := range m.Processes(t) {
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if err != nil {
			continue
		}

		// A program runs through a link with its name, or as a subcommand of jubatus.
		args := strings.Split(string(line), "\x00")
		executable := filepath.Base(args[0])
		asSubcommand := executable == "jubatus" && len(args) > 1 && args[1] == program
		if executable == program || asSubcommand {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Command returns a command to run on the machine.
func (m *Machine) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	if strings.HasPrefix(name, "juba") {
		name = filepath.Join(m.Bin, name)
	}
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"-t", strconv.Itoa(m.inner), "--net", name}, args...)...)
	cmd.Dir = m.Dir
	cmd.Env = append(os.Environ(), "PATH="+m.Bin+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+m.Dir, "HOME="+m.Dir, NetworkVariable+"=")
	return cmd
}

// Run runs a command that must succeed, and returns its output.
func (m *Machine) Run(t testing.TB, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	out, err := m.Command(ctx, name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %s %s: %v\n%s", m.IP, name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// Daemon starts a program that detaches itself, and writes its output to a file.
func (m *Machine) Daemon(t testing.TB, name string, args ...string) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(m.Dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := m.Command(t.Context(), name, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %s %s: %v", m.IP, name, strings.Join(args, " "), err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			m.report(t)
		}
	})
}

// report logs the output of the machine's programs.
func (m *Machine) report(t testing.TB) {
	files, _ := filepath.Glob(filepath.Join(m.Dir, "*.log*"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil || len(text) == 0 {
			continue
		}
		if len(text) > 8000 {
			text = text[len(text)-8000:]
		}
		t.Logf("%s: %s:\n%s", m.IP, filepath.Base(file), text)
	}
}

// Folder returns the directory of a machine's slot.
func (m *Machine) Folder() string {
	return filepath.Join(m.Dir, "jubatus", "coord", m.IP+"_2379")
}

// Logs returns the logs of all processes of the machine.
func (m *Machine) Logs() string {
	var all strings.Builder
	for _, p := range m.Started {
		all.WriteString(p.Out.String())
	}
	return all.String()
}

// Refuses runs a command that must fail with a text.
func (m *Machine) Refuses(t *testing.T, text string, args ...string) {
	t.Helper()
	if out, err := m.Command(t.Context(), "jubatus", args...).CombinedOutput(); err == nil || !strings.Contains(string(out), text) {
		t.Fatalf("%s: %v, want an error with %q:\n%s", args, err, text, out)
	}
}

// Start starts a program on the machine. It may found an ensemble without
// certificates.
func (m *Machine) Start(t testing.TB, program string, args ...string) *Program {
	t.Helper()
	if slices.Contains(args, "--cluster") {
		args = append(slices.Clone(args), "--insecure")
	}
	p := &Program{Cmd: m.Command(t.Context(), program, args...), Done: make(chan struct{})}
	p.Stdout, p.Stderr = &p.Out, &p.Out
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.Done)
		_ = p.Wait() // it may be killed
	}()
	m.Started = append(m.Started, p)
	t.Cleanup(func() {
		_ = p.Process.Kill() // fails if the process has ended
		<-p.Done
		if out := p.Out.String(); t.Failed() || strings.Contains(out, "DATA RACE") {
			t.Errorf("%s: output of %s:\n%s", m.IP, program, out)
		}
	})
	return p
}
