package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// Environment variables of a test process with its own network: a marker, and
// the path of the program.
const (
	networkVariable = "JUBATUS_TEST_NETWORK"
	binaryVariable  = "JUBATUS_TEST_BINARY"
)

// ownNetwork runs the test again in a process with a network of its own, in
// which the test can add machines. It returns true in that process, and false
// in the first one after that.
func ownNetwork(t testing.TB) bool {
	t.Helper()
	if os.Getenv(networkVariable) != "" {
		run(t, "ip", "link", "set", "lo", "up")
		return true
	}
	need.Long(t)
	need.Tools(t, "ip", "unshare", "nsenter", "sleep", "true")
	isolate := []string{"unshare", "--net", "--mount"}
	if os.Geteuid() != 0 {
		isolate = append(isolate, "--user", "--map-root-user")
	}
	if out, err := exec.Command(isolate[0], append(isolate[1:], "true")...).CombinedOutput(); err != nil {
		need.Missing(t, fmt.Sprintf("network namespaces cannot be made here: %v: %s", err, out))
	}
	var pattern []string
	for _, name := range strings.Split(t.Name(), "/") {
		pattern = append(pattern, "^"+name+"$")
	}
	args := append(isolate[1:], os.Args[0], "-test.run="+strings.Join(pattern, "/"), "-test.v")
	if goal.Measuring(t) {
		args = append(isolate[1:], os.Args[0], "-test.run=^$", "-test.bench="+strings.Join(pattern, "/"), "-test.benchtime=1x")
	}
	cmd := exec.CommandContext(t.Context(), isolate[0], args...)
	cmd.Env = append(os.Environ(), networkVariable+"=1", binaryVariable+"="+binary(t), "no_proxy=*")
	out, err := cmd.CombinedOutput()
	switch {
	case goal.Measuring(t):
		fmt.Printf("\n%s", out)
		if err != nil {
			t.Error(err)
		}
	case err != nil:
		t.Errorf("%v\n%s", err, regexp.MustCompile(`(?m)^=== .*\n`).ReplaceAll(out, nil)) // the reason comes first
	case strings.Contains(string(out), "--- SKIP: "+t.Name()+" "):
		t.Skip(string(out))
	default:
		t.Logf("%s", out)
	}
	return false
}

// aloneInOwnNetwork waits until no other large scenario is running, and then calls ownNetwork.
func aloneInOwnNetwork(t testing.TB) bool {
	t.Helper()
	if os.Getenv(networkVariable) == "" { // in the new namespace, the parent process holds the lock
		need.Alone(t)
	}
	return ownNetwork(t)
}

// run runs a tool that must succeed.
func run(t testing.TB, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

// links returns a directory with a link to the program for each of its names.
func links(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	run(t, binary(t), "link", dir)
	if err := os.Symlink(binary(t), filepath.Join(dir, "jubatus")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// network is a network of machines, to which this process belongs, too.
type network struct {
	bin      string
	machines []*machine
	last     int // address of a machine
}

// outside is this process's address. The machines have the addresses that the
// documentation uses.
const outside = "192.168.0.1"

// machine is a network namespace with an address of its own.
type machine struct {
	ip      string
	dir     string     // instead of its disk
	bin     string     // see links
	inner   int        // a process in the namespace
	space   string     // the namespace's name in /proc
	port    string     // the network's end of the virtual cable
	cable   string     // the machine's end
	started []*process // by start, in this order
}

// startNetwork creates a network of n machines.
func startNetwork(t testing.TB, n int) *network {
	t.Helper()
	s := &network{bin: links(t), last: 10}
	run(t, "ip", "link", "add", "jubatus0", "type", "bridge")
	run(t, "ip", "addr", "add", outside+"/24", "dev", "jubatus0")
	run(t, "ip", "link", "set", "jubatus0", "up")
	for range n {
		s.add(t)
	}
	return s
}

// address returns a new address.
func (s *network) address() string {
	s.last++
	return fmt.Sprint("192.168.0.", s.last)
}

// add adds a machine.
func (s *network) add(t testing.TB) *machine {
	t.Helper()
	m := &machine{ip: s.address(), dir: t.TempDir(), bin: s.bin}
	m.port, m.cable = fmt.Sprint("port", s.last), fmt.Sprint("cable", s.last)
	holder := exec.Command("unshare", "--net", "sleep", "infinity")
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait()
	})
	m.inner = holder.Process.Pid
	own := namespace(os.Getpid())
	poll.Until(t, "the namespace", func() bool {
		m.space = namespace(m.inner)
		return m.space != "" && m.space != own
	})
	t.Cleanup(func() { m.kill(t) })
	run(t, "ip", "link", "add", m.port, "type", "veth", "peer", "name", m.cable)
	run(t, "ip", "link", "set", m.port, "master", "jubatus0", "up")
	run(t, "ip", "link", "set", m.cable, "netns", strconv.Itoa(m.inner))
	m.run(t, "ip", "link", "set", "lo", "up")
	m.run(t, "ip", "addr", "add", m.ip+"/24", "dev", m.cable)
	m.run(t, "ip", "link", "set", m.cable, "up")
	s.machines = append(s.machines, m)
	return m
}

// move gives all machines other addresses.
func (s *network) move(t testing.TB, ips ...string) {
	t.Helper()
	for _, m := range s.machines {
		m.run(t, "ip", "addr", "flush", "dev", m.cable)
	}
	for i, m := range s.machines {
		m.ip = ips[i]
		m.run(t, "ip", "addr", "add", m.ip+"/24", "dev", m.cable)
	}
	// Machines would announce this by ARP.
	run(t, "ip", "neigh", "flush", "all")
	for _, m := range s.machines {
		m.run(t, "ip", "neigh", "flush", "all")
	}
}

// kill kills all processes of the machine.
func (m *machine) kill(t testing.TB) {
	t.Helper()
	poll.Until(t, m.ip+" has no processes", func() bool {
		pids := m.processes(t)
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // fails if the process has ended
		}
		return len(pids) == 0
	})
}

// namespace returns the network namespace of a process, or "" if it has ended.
func namespace(pid int) string {
	name, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return ""
	}
	return name
}

// allProcesses returns the ids of all processes of the system.
func allProcesses(t testing.TB) (pids []int) {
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

// processes returns the ids of the machine's processes.
func (m *machine) processes(t testing.TB) (pids []int) {
	t.Helper()
	for _, pid := range allProcesses(t) {
		if pid != m.inner && namespace(pid) == m.space {
			pids = append(pids, pid)
		}
	}
	return pids
}

// running returns the ids of the machine's processes that run a program.
func (m *machine) running(t testing.TB, program string) (pids []int) {
	t.Helper()
	for _, pid := range m.processes(t) {
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if err != nil {
			continue
		}
		args := strings.Split(string(line), "\x00")
		if filepath.Base(args[0]) == program || len(args) > 1 && filepath.Base(args[0]) == "jubatus" && args[1] == program {
			pids = append(pids, pid)
		}
	}
	return pids
}

// command returns a command to run on the machine.
func (m *machine) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	if strings.HasPrefix(name, "juba") {
		name = filepath.Join(m.bin, name)
	}
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"-t", strconv.Itoa(m.inner), "--net", name}, args...)...)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(), "PATH="+m.bin+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+m.dir, "HOME="+m.dir, networkVariable+"=")
	return cmd
}

// run runs a command that must succeed, and returns its output.
func (m *machine) run(t testing.TB, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	out, err := m.command(ctx, name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %s %s: %v\n%s", m.ip, name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// daemon starts a program that detaches itself, and writes its output to a file.
func (m *machine) daemon(t testing.TB, name string, args ...string) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(m.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := m.command(t.Context(), name, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %s %s: %v", m.ip, name, strings.Join(args, " "), err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			m.report(t)
		}
	})
}

// report logs the output of the machine's programs.
func (m *machine) report(t testing.TB) {
	files, _ := filepath.Glob(filepath.Join(m.dir, "*.log*"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil || len(text) == 0 {
			continue
		}
		if len(text) > 8000 {
			text = text[len(text)-8000:]
		}
		t.Logf("%s: %s:\n%s", m.ip, filepath.Base(file), text)
	}
}

// cut disconnects a machine from the network, mend connects it again.
func (s *network) cut(t testing.TB, i int) {
	run(t, "ip", "link", "set", s.machines[i].port, "down")
}
func (s *network) mend(t testing.TB, i int) {
	run(t, "ip", "link", "set", s.machines[i].port, "up")
}

// forward makes a server on the loopback interface reachable for machines, and
// returns its address for them.
func forward(t testing.TB, to string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(outside, "0"))
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	keep := func(c net.Conn) {
		mu.Lock()
		defer mu.Unlock()
		open = append(open, c)
	}
	all.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.DialTimeout("tcp", to, time.Second)
			if err != nil {
				in.Close()
				continue
			}
			keep(in)
			keep(out)
			for _, way := range [][2]net.Conn{{in, out}, {out, in}} {
				all.Go(func() {
					_, err := io.Copy(way[0], way[1])
					if err != nil && !errors.Is(err, net.ErrClosed) {
						t.Log("forwarding: ", err)
					}
					way[0].Close()
				})
			}
		}
	})
	t.Cleanup(func() {
		l.Close()
		mu.Lock()
		for _, c := range open {
			c.Close()
		}
		mu.Unlock()
		all.Wait()
	})
	return l.Addr().String()
}
