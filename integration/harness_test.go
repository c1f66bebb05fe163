// Package integration tests the program from outside: its processes, ports,
// signals and files, and third-party clients.
package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/race"
	"github.com/jubatus/jubatus-go/internal/testkit/envtest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/testkit/programtest"
	"github.com/jubatus/jubatus-go/rpc"
)

// timeout limits the wait for events that should happen immediately.
const timeout = poll.Limit

// longScenario is the usual reason why a test does not run with the race detector.
const longScenario = "shorter tests run the same code with it"

// scratch is a directory for the whole test run.
var scratch string

func TestMain(m *testing.M) {
	need.Waiting()
	code, err := withScratch(envtest.Isolate(m).Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, "integration:", err)
		code = 1
	}
	os.Exit(code)
}

func withScratch(run func() int) (int, error) {
	dir, err := os.MkdirTemp("", "jubatus-integration-")
	if err != nil {
		return 0, fmt.Errorf("make a folder for the program: %w", err)
	}
	scratch = dir
	code := run()
	return code, os.RemoveAll(dir)
}

const stateVariable = "XDG_STATE_HOME"

// environment returns that of all processes of a test, which keep their state in a directory of the
// test's own: servers in clusters continue from there when their address is used again.
func environment(t testing.TB) []string {
	name, _, _ := strings.Cut(t.Name(), "/")
	own, _ := variables.Load(name)
	more, _ := own.([]string)
	return slices.Concat(os.Environ(), more, []string{stateVariable + "=" + filepath.Join(scratch, "state", name)})
}

// variables has further entries for the environment, by the name of a test.
var variables sync.Map

// setenv replaces these entries for the processes that a test starts from now on. Unlike t.Setenv, it
// works in parallel tests.
func setenv(t testing.TB, entries ...string) {
	variables.Store(t.Name(), entries)
	t.Cleanup(func() { variables.Delete(t.Name()) })
}

// build makes the program once, with the race detector if the tests have it.
var build = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(binaryVariable); path != "" {
		return path, nil
	}
	path := filepath.Join(scratch, "jubatus")
	return path, programtest.Build("..", path, fmt.Sprint("-race=", race.Enabled))
})

// binary returns the path of the program. Tests that run it are skipped with -short.
func binary(t testing.TB) string {
	t.Helper()
	need.Long(t)
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// process is a running program.
type process struct {
	*exec.Cmd
	out  lockedBuffer // stdout and stderr
	done chan struct{}
}

// launch starts the program under a name, in a new directory.
func launch(t testing.TB, name string, args ...string) *process {
	t.Helper()
	return launchIn(t, t.TempDir(), name, args...)
}

// launchIn starts the program under a name, in a directory.
func launchIn(t testing.TB, dir, name string, args ...string) *process {
	t.Helper()
	p := &process{done: make(chan struct{})}
	p.Cmd = &exec.Cmd{
		Path:   binary(t),
		Args:   append([]string{name}, args...),
		Dir:    dir,
		Env:    environment(t),
		Stdout: &p.out,
		Stderr: &p.out,
	}
	p.start(t)
	return p
}

// start starts the process, which ends with the test.
func (p *process) start(t testing.TB) {
	t.Helper()
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.done)
		_ = p.Wait() // the exit code is in ProcessState
	}()
	t.Cleanup(func() {
		_ = p.Process.Kill() // fails if the process has ended
		<-p.done
		if out := p.out.String(); t.Failed() || strings.Contains(out, "DATA RACE") {
			t.Errorf("output of %s:\n%s", strings.Join(p.Args, " "), out)
		}
	})
}

// exit waits for the end of the process and returns its exit code.
func (p *process) exit(t testing.TB) int {
	t.Helper()
	select {
	case <-p.done:
		return p.ProcessState.ExitCode()
	case <-time.After(timeout):
		t.Fatalf("the process has not ended within %v", timeout)
		return 0
	}
}

// server is a running server program.
type server struct {
	*process
	addr string
	dir  string // of the models
}

// serve starts a standalone server on a free port of 127.0.0.1 and waits until
// it answers.
func serve(t testing.TB, program, config string, args ...string) *server {
	t.Helper()
	s := &server{addr: porttest.Addr(t), dir: t.TempDir()}
	_, port, _ := strings.Cut(s.addr, ":")
	common := []string{"-f", writeFile(t, "config.json", config), "-b", "127.0.0.1", "-p", port, "-d", s.dir}
	s.process = launch(t, program, longTimeout(append(common, args...))...)
	s.await(t)
	return s
}

// longTimeout adds an option for an idle timeout of an hour, unless there is one:
// on a busy machine, a connection of a test may be idle for long.
func longTimeout(args []string) []string {
	if slices.Contains(args, "-t") {
		return args
	}
	return append(args, "-t", "3600")
}

// await waits until the server's port is open.
func (s *server) await(t testing.TB) {
	t.Helper()
	poll.Until(t, "the port answers", func() bool {
		select {
		case <-s.done:
			t.Fatalf("the server has ended:\n%s", s.out.String())
		default:
		}
		conn, err := net.Dial("tcp", s.addr)
		if err != nil {
			return false
		}
		return conn.Close() == nil
	})
}

// dial connects to the server.
func (s *server) dial(t testing.TB) *rpc.Client {
	t.Helper()
	c, err := rpc.Dial(t.Context(), s.addr, timeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// stop stops the server with SIGTERM, and demands exit code 0.
func (s *server) stop(t testing.TB) {
	t.Helper()
	if err := s.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := s.exit(t); code != 0 {
		t.Fatalf("exit code %d after SIGTERM, want 0", code)
	}
}

// result runs the program and returns its result.
func result(t testing.TB, stdin string, name string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	path := binary(t) // which may take longer than the command
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Args[0] = name
	cmd.Dir = t.TempDir()
	cmd.Env = environment(t)
	cmd.Stdin = strings.NewReader(stdin)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), diag.String()
}

// agentAddr returns a free address for an agent, which gives the ports after its own to its servers.
func agentAddr(t testing.TB) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 20))
}

func writeFile(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// times is the processor time that a process has used, in user and in kernel
// mode.
type times struct{ user, system time.Duration }

func (t times) total() time.Duration { return t.user + t.system }

func (t times) since(before times) times {
	return times{t.user - before.user, t.system - before.system}
}

func cpu(t testing.TB, pid int) times {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		need.Missing(t, "processor times are read from /proc: "+err.Error())
	}
	// The fields after the name in brackets; user and system time are the
	// 14th and 15th of all, in hundredths of a second.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	ticks := func(field string) time.Duration {
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		return time.Duration(n) * 10 * time.Millisecond
	}
	return times{ticks(fields[11]), ticks(fields[12])}
}

// memory returns the resident memory of a process, in bytes.
func memory(t testing.TB, pid int) int {
	t.Helper()
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		need.Missing(t, "memory is read from /proc: "+err.Error())
	}
	pages, err := strconv.Atoi(strings.Fields(string(statm))[1])
	if err != nil {
		t.Fatal(err)
	}
	return pages * os.Getpagesize()
}

// lockedBuffer is a buffer for concurrent use.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}
