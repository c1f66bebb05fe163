package harness

import (
	"encoding/json"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

// Server is a running server program.
type Server struct {
	*Program
	Addr     string
	ModelDir string
}

// Serve starts a standalone server on a free port of 127.0.0.1 and waits until
// it answers.
func Serve(t testing.TB, program, config string, args ...string) *Server {
	t.Helper()
	s := &Server{Addr: porttest.Addr(t), ModelDir: t.TempDir()}
	_, port, _ := strings.Cut(s.Addr, ":")
	common := []string{"-f", WriteFile(t, "config.json", config), "-b", "127.0.0.1", "-p", port, "-d", s.ModelDir}
	s.Program = Launch(t, program, LongTimeout(append(common, args...))...)
	s.Await(t)
	return s
}

// LongTimeout adds an option for an idle timeout of an hour, unless there is one:
// on a busy machine, a connection of a test may be idle for long.
func LongTimeout(args []string) []string {
	if slices.Contains(args, "-t") {
		return args
	}
	return append(args, "-t", "3600")
}

// Await waits until the server's port is open.
func (s *Server) Await(t testing.TB) {
	t.Helper()
	poll.Until(t, "the port answers", func() bool {
		select {
		case <-s.Done:
			t.Fatalf("the server has ended:\n%s", s.Out.String())
		default:
		}
		conn, err := net.Dial("tcp", s.Addr)
		if err != nil {
			return false
		}
		return conn.Close() == nil
	})
}

// Dial connects to the server.
func (s *Server) Dial(t testing.TB) *rpc.Client {
	t.Helper()
	c, err := rpc.Dial(t.Context(), s.Addr, Timeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// Stop stops the server with SIGTERM, and demands exit code 0.
func (s *Server) Stop(t testing.TB) {
	t.Helper()
	if err := s.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := s.Exit(t); code != 0 {
		t.Fatalf("exit code %d after SIGTERM, want 0", code)
	}
}

// Active waits until the server logs that it is active.
func (s *Server) Active(t testing.TB) {
	t.Helper()
	poll.Until(t, "the server is active", func() bool {
		select {
		case <-s.Done:
			t.Fatalf("the server has ended:\n%s", s.Out.String())
		default:
		}
		return strings.Contains(s.Out.String(), "active created: ")
	})
}

// ID returns the server's identity in the tree.
func (s *Server) ID(t testing.TB) coord.Identity {
	t.Helper()
	id, err := coord.ParseIdentity(strings.Replace(s.Addr, ":", "_", 1))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// Mix makes the servers mix.
func (s *Server) Mix(t testing.TB) {
	t.Helper()
	c, err := rpc.Dial(t.Context(), s.Addr, Timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.CallArgs(t.Context(), "do_mix"); err != nil {
		t.Fatal(err)
	}
}

// Command calls a method from the shell.
func (s *Server) Command(t *testing.T, call ...string) (answer any) {
	t.Helper()
	code, stdout, stderr := RunProgram(t, "", "jubatus", append([]string{"call", s.Addr, ""}, call...)...)
	if code != 0 {
		t.Fatalf("%q: exit code %d: %s", call, code, stderr)
	}
	if err := json.Unmarshal([]byte(stdout), &answer); err != nil {
		t.Fatalf("%q: %s: %v", call, stdout, err)
	}
	return answer
}

// AwaitDaemon waits for a server that is not a child process and stops it after
// the test.
func (s *Server) AwaitDaemon(t *testing.T) (pid int) {
	t.Helper()
	s.Program = &Program{Done: make(chan struct{})}
	s.Await(t)
	pid, err := strconv.Atoi(StatusOf(t, s)["pid"])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // fails if it has ended by itself
		poll.Until(t, "the server has ended", func() bool { return Namespace(pid) == "" })
	})
	return pid
}

// Signal sends a signal to a server.
func Signal(t testing.TB, s *Server, sig syscall.Signal) {
	t.Helper()
	if err := s.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

// QuickServer runs jubatus serve, and waits for its welcome.
func QuickServer(t testing.TB, args ...string) *Server {
	t.Helper()
	s := &Server{Addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.Addr, ":")
	s.Program = Launch(t, "jubatus", append(append([]string{"serve"}, args...), "--port", port)...)
	s.Await(t)
	poll.Until(t, "the welcome", func() bool { return strings.Contains(s.Out.String(), "\nIt ") })
	return s
}

// StatusOf returns the status of a server, decoded by a third-party library.
func StatusOf(t testing.TB, s *Server) map[string]string {
	t.Helper()
	result, err := s.Dial(t).CallArgs(t.Context(), "get_status", "")
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]map[string]string
	if err := msgpack.Unmarshal(result, &all); err != nil {
		t.Fatal(err)
	}
	if len(all) != 1 {
		t.Fatalf("status of %d nodes, want 1", len(all))
	}
	for _, status := range all {
		return status
	}
	return nil
}
