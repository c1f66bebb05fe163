package ensemble

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// childVar makes the test binary a process that hosts slots, for tests that
// kill one.
const childVar = "JUBATUS_TEST_MEMBER"

func TestMain(m *testing.M) {
	Main()
	if args := os.Getenv(childVar); args != "" {
		hostSlots(strings.Fields(args))
		return
	}
	if !race.Enabled { // with which the members of one test keep a processor busy
		need.Idling()
	}
	code := envtest.Isolate(m).Run()
	if code == 0 {
		// Idle connections of HTTP clients end a little later.
		deadline := time.Now().Add(poll.Limit)
		for goleak.Find() != nil && time.Now().Before(deadline) {
			time.Sleep(100 * time.Millisecond)
		}
		if err := goleak.Find(); err != nil {
			fmt.Println(err)
			code = 1
		}
	}
	os.Exit(code)
}

// hostSlots hosts until its standard input ends. A fourth argument makes the
// machine offer itself, and says how long others are down before they are
// replaced. A fifth one is the directory of its certificates.
func hostSlots(args []string) {
	slots, err := ParseSlots(args[0])
	if err != nil {
		fmt.Println("error:", err)
		return
	}
	config := Config{Slots: slots, Dir: args[1], SlotFlag: args[2]}
	if len(args) > 3 {
		config.Offer = true
		if config.ReplaceAfter, err = time.ParseDuration(args[3]); err != nil {
			fmt.Println("error:", err)
			return
		}
	}
	if len(args) > 4 {
		if config.TLS, err = cert.Open(args[4]); err != nil {
			fmt.Println("error:", err)
			return
		}
	}
	h, err := Start(context.Background(), config)
	if err != nil {
		fmt.Println("error:", err)
		return
	}
	if config.Offer {
		c, err := etcd.Open(context.Background(), etcd.Config{Endpoints: Addrs(slots), TLS: config.TLS, SessionTimeout: 2 * time.Second})
		if err != nil {
			fmt.Println("error:", err)
			return
		}
		defer c.Close()
		h.Use(c)
	}
	go func() {
		for !hosting(config.TLS, args[2]) {
			time.Sleep(5 * time.Millisecond)
		}
		fmt.Println("hosting")
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
	h.Stop()
}

// hosting reports whether this process hosts the member in a slot.
func hosting(certs *cert.Folder, slot string) bool {
	a := Ask(context.Background(), certs, []string{slot})[slot]
	return a != nil && a.Member != nil && a.Process.PID == os.Getpid()
}

type process struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	lines chan string
}

func spawn(t testing.TB, args ...string) *process {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), childVar+"="+strings.Join(args, " "))
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if testing.Verbose() {
		cmd.Stderr = os.Stderr
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &process{cmd: cmd, stdin: stdin, lines: make(chan string, 100)}
	go func() {
		defer close(p.lines)
		for s := bufio.NewScanner(stdout); s.Scan(); {
			p.lines <- s.Text()
		}
	}()
	t.Cleanup(p.kill)
	return p
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	for range p.lines {
	}
	_ = p.cmd.Wait()
}

// stop ends the process cleanly.
func (p *process) stop() {
	_ = p.stdin.Close()
	for range p.lines {
	}
	_ = p.cmd.Wait()
}

func (p *process) expect(t testing.TB, want string) {
	t.Helper()
	select {
	case line := <-p.lines:
		if !strings.Contains(line, want) {
			t.Fatalf("process says %q, want %q", line, want)
		}
	case <-time.After(poll.Limit):
		t.Fatalf("process does not say %q", want)
	}
}

// freeList returns a list of n slots on free ports of 127.0.0.1.
func freeList(t testing.TB, n int) string {
	t.Helper()
	need.Long(t) // ensembles take seconds to form
	var items []string
	for range n {
		items = append(items, fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)))
	}
	return strings.Join(items, ",")
}

func parse(t testing.TB, list string) []Slot {
	t.Helper()
	slots, err := ParseSlots(list)
	if err != nil {
		t.Fatal(err)
	}
	return slots
}

func quiet() *slog.Logger {
	if testing.Verbose() {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return slog.New(slog.NewTextHandler(io.Discard, nil))
}

func start(t testing.TB, list, dir, slot string) *Host {
	t.Helper()
	h, err := Start(t.Context(), Config{Slots: parse(t, list), Dir: dir, SlotFlag: slot, Logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Stop)
	return h
}

func connect(t testing.TB, list string) *etcd.Client {
	t.Helper()
	return connectWith(t, nil, list)
}

func connectWith(t testing.TB, certs *cert.Folder, list string) *etcd.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	c, err := etcd.Open(ctx, etcd.Config{Endpoints: Addrs(parse(t, list)), TLS: certs, Logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// soon returns a context for one operation.
func soon(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	t.Cleanup(cancel)
	return ctx
}

func create(t testing.TB, c *etcd.Client, path string, kind coord.Kind) {
	t.Helper()
	if _, err := c.Create(soon(t), path, []byte("x"), kind); err != nil {
		t.Fatal(err)
	}
}

func TestOneSlot(t *testing.T) {
	t.Parallel()
	oneSlot(t)
}

func BenchmarkGoalOneSlot(b *testing.B) { oneSlot(b) }

func oneSlot(t testing.TB) {
	list, dir := freeList(t, 1), t.TempDir()
	slot := parse(t, list)[0]
	h := start(t, list, dir, "")
	if h.Local() != slot.Addr() {
		t.Errorf("local slot %q", h.Local())
	}
	c := connect(t, list)
	create(t, c, "/p", coord.Persistent)
	create(t, c, "/e", coord.Ephemeral)
	if err := c.CheckSession(soon(t)); err != nil {
		t.Error(err)
	}
	if info, err := os.Stat(filepath.Join(dir, slot.memberFolderName())); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("directory: %v, %v", info.Mode(), err)
	}

	// A restart from disk keeps tree and session.
	began := time.Now()
	h.Stop()
	goal.Time(t, "a process with one slot stops", time.Since(began), 3*time.Second)
	start(t, list, dir, "")
	for _, path := range []string{"/p", "/e"} {
		if n, err := c.Get(soon(t), path); err != nil || string(n.Data) != "x" {
			t.Errorf("%s after restart: %+v, %v", path, n, err)
		}
	}
	t.Logf("restart took %v in all", time.Since(began))
}

// TestTakeover kills the process that hosts the only slot while another
// stands by.
func TestTakeover(t *testing.T) {
	t.Parallel()
	takeover(t)
}

func BenchmarkGoalTakeover(b *testing.B) { takeover(b) }

func takeover(t testing.TB) {
	list, dir := freeList(t, 1), t.TempDir()
	slot := parse(t, list)[0].Addr()
	holder := spawn(t, list, dir, slot)
	holder.expect(t, "hosting")
	c := connect(t, list)
	create(t, c, "/e", coord.Ephemeral)
	session := c.Session().ID
	standby := start(t, list, dir, "")
	holder.kill()
	took := poll.Until(t, "an answer", func() bool {
		n, err := c.Get(soon(t), "/e")
		return err == nil && n.Owner == session && hosting(nil, slot)
	})
	goal.Time(t, "a standby takes over a slot after kill -9", took, 2*time.Second)
	if c.Session().ID != session {
		t.Errorf("session %s became %s", session, c.Session().ID)
	}
	// The other way round, cleanly.
	second := spawn(t, list, dir, slot)
	began := time.Now()
	standby.Stop()
	if _, err := c.Set(soon(t), "/e", []byte("y")); err != nil {
		t.Error(err)
	}
	t.Logf("answered %v after a clean stop began", time.Since(began))
	second.expect(t, "hosting")
	second.stop()
}
