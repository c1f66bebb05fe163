// Package crash tests that servers keep what they have learned when they are killed, and
// when the power fails.
package crash

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// serverVariable makes the test binary a server, with a clock that stands still, since some
// models depend on the time. Its value has the settings.
const serverVariable = "JUBATUS_TEST_SERVER"

func TestMain(m *testing.M) {
	text := os.Getenv(serverVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	var s settings
	err := json.Unmarshal([]byte(text), &s)
	if err == nil {
		err = s.serve()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// began is the time of servers.
var began = time.Date(2020, 1, 8, 12, 0, 0, 0, time.UTC)

// settings are those of a server.
type settings struct {
	Type   string
	Config string // path
	Dir    string // of saved models
	State  string
	Sync   journal.Sync
	Period time.Duration // between checkpoints
}

// serve runs a server on the port that is its file 3, until SIGTERM. It prints its process id
// when it has restored its model.
func (s *settings) serve() error {
	l, err := net.FileListener(os.NewFile(3, "port"))
	if err != nil {
		return err
	}
	factory, _ := engines.Lookup(s.Type)
	n, err := learner.New(learner.Options{
		Type: s.Type, Program: "juba" + s.Type, Addr: "127.0.0.1", Port: 9199, Listener: l, Threads: 2,
		DataDir: s.Dir, ConfigPath: s.Config, State: s.State, Sync: s.Sync, CheckpointPeriod: s.Period,
		Now: func() time.Time { return began }, Serving: func() { fmt.Println(os.Getpid()) },
		Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
	}, factory)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return n.Run(ctx)
}

// server is a process that serves.
type server struct {
	*exec.Cmd
	out    *bufio.Reader
	errors strings.Builder // valid after wait
	addr   string
}

// start starts a server, as the last arguments of a command if there is one.
func start(t *testing.T, s settings, command ...string) *server {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	port, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command = append(command, program)
	p := &server{Cmd: exec.Command(command[0], command[1:]...), addr: l.Addr().String()}
	p.Env = append(os.Environ(), serverVariable+"="+string(text))
	p.ExtraFiles = []*os.File{port}
	p.Stderr = &p.errors
	out, err := p.StdoutPipe()
	if err == nil {
		err = p.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	p.out = bufio.NewReader(out)
	return p
}

// await waits until the server has restored its model, and returns its process id, or 0 if it
// fails.
func (p *server) await() (pid int) {
	fmt.Fscanln(p.out, &pid) //nolint:errcheck // then it is 0
	return pid
}

// kill kills the server.
func (p *server) kill() {
	p.Process.Kill() //nolint:errcheck // it may have ended
	p.Wait()         //nolint:errcheck // it was killed
}

// stop kills the server, and logs its errors if the test has failed.
func (p *server) stop(t *testing.T) {
	p.kill()
	if log := p.errors.String(); t.Failed() || strings.Contains(log, "DATA RACE") {
		t.Errorf("errors of the server:\n%s", log)
	}
}

// client makes calls on one connection, several at a time.
type client struct {
	net.Conn
	in []byte // that has arrived
}

func dial(t *testing.T, addr string) *client {
	t.Helper()
	conn, err := net.Dial("tcp4", addr)
	if err != nil {
		t.Fatal(err)
	}
	return &client{Conn: conn}
}

// do makes calls and returns the number of those that were answered: less than all if the
// server ends.
func (c *client) do(calls []calltest.Call) int {
	var b []byte
	for i := range calls {
		b = mpack.AppendArrayHeader(b, 4)
		b = mpack.AppendUint(b, 0)
		b = mpack.AppendUint(b, uint64(i))
		b = mpack.AppendRaw(b, calls[i].Method.Name)
		b = append(b, calls[i].Params...)
	}
	c.Write(b) //nolint:errcheck // what has arrived may have been answered nevertheless
	c.in = c.in[:0]
	for {
		answered := messages(c.in)
		if answered == len(calls) {
			return answered
		}
		c.in = append(c.in, make([]byte, 1<<16)...)
		n, err := c.Read(c.in[len(c.in)-1<<16:])
		c.in = c.in[:len(c.in)-1<<16+n]
		if err != nil {
			return messages(c.in)
		}
	}
}

// messages returns the number of complete messages.
func messages(b []byte) (n int) {
	for r := mpack.NewReader(b); r.Len() > 0 && r.Skip() == nil; n++ {
	}
	return n
}
