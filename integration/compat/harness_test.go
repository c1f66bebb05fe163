// Package compat checks that the stored data of every release open, that a cluster can be upgraded from the latest
// release, and that what its user docs show still works. testdata/README.md describes these guards.
package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/programtest"
)

// deadline limits every wait. It is only reached when a test fails.
const deadline = 2 * time.Minute

const (
	host = "127.0.0.1"
	root = "../.." // of the module
)

// scratch is a directory for the whole test run.
var scratch string

func TestMain(m *testing.M) {
	need.Waiting()
	endTurn, err := need.AwaitTurn()
	if err != nil {
		panic(err)
	}
	defer endTurn()

	if scratch, err = os.MkdirTemp("", "jubatus-compat-"); err != nil {
		panic(err)
	}
	code := envtest.Isolate(m).Run()
	os.RemoveAll(scratch)
	os.Exit(code)
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t testing.TB, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return content
}

func writeFile(t testing.TB, content []byte, path ...string) string {
	t.Helper()
	name := filepath.Join(path...)
	check(t, os.MkdirAll(filepath.Dir(name), 0o700))
	check(t, os.WriteFile(name, content, 0o600))
	return name
}

func readJSON(t testing.TB, value any, path ...string) {
	t.Helper()
	check(t, json.Unmarshal(readFile(t, path...), value))
}

func writeJSON(t testing.TB, value any, path ...string) {
	t.Helper()
	text, err := json.Marshal(value)
	check(t, err)
	writeFile(t, text, path...)
}

// glob returns the paths that match a pattern, of which there must be some.
func glob(t testing.TB, pattern ...string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(pattern...))
	if len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", filepath.Join(pattern...), err)
	}
	return paths
}

func waitUntil(t testing.TB, what string, holds func() bool) {
	t.Helper()
	poll.Within(t, deadline, what, holds)
}

// waitForCommand is waitUntil for conditions that start a process, and are therefore
// checked less often.
func waitForCommand(t testing.TB, what string, holds func() bool) {
	t.Helper()
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()
	waitUntil(t, what, func() bool {
		<-tick.C
		return holds()
	})
}

// program is a version of the executable, with a directory for the default locations
// of its files.
type program struct{ path, home string }

var build = sync.OnceValues(func() (string, error) {
	return programtest.Current(scratch, false)
})

// current returns the program of the working tree.
func current(t testing.TB) program {
	t.Helper()
	need.Long(t)
	need.NoRace(t, "the program is built without it")
	path, err := build()
	check(t, err)
	return program{path, t.TempDir()}
}

// command returns a command that keeps its state in p.home.
func (p program) command(ctx context.Context, args []any) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.path)
	for _, a := range args {
		if list, ok := a.([]string); ok {
			cmd.Args = append(cmd.Args, list...)
		} else {
			cmd.Args = append(cmd.Args, fmt.Sprint(a))
		}
	}
	cmd.Dir = p.home
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+p.home)
	return cmd
}

// try runs a command and returns its standard output.
func (p program) try(args ...any) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	cmd := p.command(ctx, args)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%v: %w\n%s%s", cmd.Args[1:], err, out, &stderr)
	}
	return string(out), err
}

// run is like try, but the command must succeed.
func (p program) run(t testing.TB, args ...any) string {
	t.Helper()
	out, err := p.try(args...)
	check(t, err)
	return out
}

// process is a running program.
type process struct {
	cmd  *exec.Cmd
	addr string
	log  string // file with its output
	done chan struct{}
}

// start starts a process that listens on a port. It is stopped at the end of the test.
func (p program) start(t testing.TB, port int, args ...any) *process {
	t.Helper()
	log, err := os.CreateTemp(scratch, "log-")
	check(t, err)
	defer log.Close()
	s := &process{p.command(context.Background(), args), address(port), log.Name(), make(chan struct{})}
	s.cmd.Stdout, s.cmd.Stderr = log, log
	check(t, s.cmd.Start())
	go func() {
		defer close(s.done)
		_ = s.cmd.Wait() // tests look at answers, not at exit codes
	}()
	t.Cleanup(func() {
		s.stop(t, syscall.SIGTERM)
		if t.Failed() {
			t.Logf("output of %v:\n%s", s.cmd.Args, readFile(t, s.log))
		}
	})
	return s
}

// listen starts one of the original's programs on a port of the loopback address.
func (p program) listen(t testing.TB, name string, port int, args ...any) *process {
	t.Helper()
	return p.start(t, port, append([]any{name, "-b", host, "-p", port}, args...)...)
}

// stop sends a signal, unless the process has ended, and waits for its end.
func (s *process) stop(t testing.TB, signal syscall.Signal) {
	t.Helper()
	_ = s.cmd.Process.Signal(signal)
	select {
	case <-s.done:
	case <-time.After(deadline):
		t.Errorf("%v has not ended after the signal %q", s.cmd.Args, signal)
		_ = s.cmd.Process.Kill()
		<-s.done
	}
}

// await waits for a condition, during which the process must not end.
func (s *process) await(t testing.TB, what string, holds func() bool) {
	t.Helper()
	waitUntil(t, what, func() bool {
		select {
		case <-s.done:
			t.Fatalf("%v has ended", s.cmd.Args)
		case <-time.After(10 * time.Millisecond):
		}
		return holds()
	})
}

// ready waits until the process reports that it is ready.
func (s *process) ready(t testing.TB) *process {
	t.Helper()
	s.await(t, s.addr+" is ready", func() bool { return isReady(s.addr) })
	return s
}

func isReady(addr string) bool {
	status, _ := request("GET", "http://"+addr+"/readyz")
	return status == http.StatusOK
}

var httpClient = &http.Client{Timeout: deadline, Transport: &http.Transport{DisableKeepAlives: true}}

// request returns the status and the body of an HTTP response, or 0 and an error's text.
func request(method, url string) (status int, body string) {
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		return 0, err.Error()
	}
	response, err := httpClient.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}

func address(port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func areFree(first, n int) bool {
	for port := first; port < first+n; port++ {
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			return false
		}
		l.Close()
	}
	return true
}

// isOpen reports whether a process accepts connections at an address.
func isOpen(addr string) bool {
	c, err := net.DialTimeout("tcp", addr, deadline)
	return err == nil && c.Close() == nil
}
