// Package zktest runs ZooKeeper servers for tests, on free ports of the loopback
// interface and with data in the tests' temporary directories. ZooKeeper must be
// installed, for example by Debian's package.
package zktest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// startLimit is how long a server may take to start, on a busy machine.
const startLimit = 60 * time.Second

// TickTime is the unit of the servers' session timeouts. They grant from
// MinSessionTimeout up to a minute.
const (
	TickTime          = 200 * time.Millisecond
	MinSessionTimeout = time.Second
)

// jars are the usual locations of ZooKeeper. JUBATUS_TEST_ZOOKEEPER_CLASSPATH can
// name another.
var jars = []string{
	"/usr/share/java/zookeeper.jar",
	"/usr/share/zookeeper/lib/zookeeper.jar",
	"/opt/zookeeper/lib/zookeeper.jar",
}

// Server is a ZooKeeper server of one test.
type Server struct {
	dir, classpath string
	port           int
	cmd            *exec.Cmd
	output         *os.File
}

// Start runs a server until the test ends. Without Java or ZooKeeper the test is
// skipped, or fails if JUBATUS_TEST_ALL=1 forbids that.
func Start(t testing.TB) *Server {
	t.Helper()
	need.Long(t)
	return StartAt(t, porttest.Reserve(t, 1))
}

// StartAt is like Start, with a given port.
func StartAt(t testing.TB, port int) *Server {
	t.Helper()
	return Installed(t).startAt(t, port, nil)
}

// Release is an installation of ZooKeeper.
type Release struct{ classpath string }

// Installed requires the system's ZooKeeper.
func Installed(t testing.TB) Release {
	t.Helper()
	classpath, err := find()
	if err != nil {
		need.Missing(t, err.Error())
	}
	return Release{classpath}
}

// EachRelease runs a subtest with the system's ZooKeeper, and one with 3.10.
func EachRelease(t *testing.T, test func(*testing.T, Release)) {
	need.Long(t)
	t.Run("installed", func(t *testing.T) { test(t, Installed(t)) })
	t.Run("3.10", func(t *testing.T) {
		need.NoRace(t, "the other release runs the same code with it")
		need.Tools(t, "java")
		test(t, Release{filepath.Join(need.Downloaded(t, "zookeeper-3.10.0"), "*")})
	})
}

// Start runs a server with further lines of zoo.cfg until the test ends. If these list an
// ensemble, it is server 1, and is read-only without the others.
func (r Release) Start(t testing.TB, settings ...string) *Server {
	t.Helper()
	return r.startAt(t, porttest.Reserve(t, 1), settings)
}

func (r Release) startAt(t testing.TB, port int, settings []string) *Server {
	t.Helper()
	s := &Server{dir: t.TempDir(), classpath: r.classpath, port: port}
	data := filepath.Join(s.dir, "data")
	err := errors.Join(os.Mkdir(data, 0o700), os.WriteFile(filepath.Join(data, "myid"), []byte("1"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	conf := strings.Join([]string{
		"tickTime=" + strconv.FormatInt(TickTime.Milliseconds(), 10),
		"minSessionTimeout=" + strconv.FormatInt(MinSessionTimeout.Milliseconds(), 10),
		"maxSessionTimeout=60000",
		"dataDir=" + data,
		"clientPort=" + strconv.Itoa(s.port),
		"clientPortAddress=127.0.0.1",
		"maxClientCnxns=0",
		"admin.enableServer=false",
		"4lw.commands.whitelist=*",
		strings.Join(settings, "\n"),
	}, "\n")
	if err := os.WriteFile(s.config(), []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	s.output, err = os.Create(filepath.Join(s.dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.end()
		s.output.Close()
	})
	s.run(t)
	return s
}

// find returns the class path of an installed ZooKeeper.
func find() (string, error) {
	if _, err := exec.LookPath("java"); err != nil {
		return "", fmt.Errorf("ZooKeeper tests need Java (Debian: apt install zookeeper): %w", err)
	}
	if path := os.Getenv("JUBATUS_TEST_ZOOKEEPER_CLASSPATH"); path != "" {
		return path, nil
	}
	for _, jar := range jars {
		if _, err := os.Stat(jar); err == nil {
			// Debian's jar names its dependencies, except this one, which TLS needs.
			return jar + string(os.PathListSeparator) + filepath.Join(filepath.Dir(jar), "netty-codec.jar"), nil
		}
	}
	return "", fmt.Errorf("ZooKeeper tests need ZooKeeper (Debian: apt install zookeeper): no %s", strings.Join(jars, ", "))
}

// Addr returns the host:port that clients connect to.
func (s *Server) Addr() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.port)) }

// Kill kills the server. Its data stays.
func (s *Server) Kill(testing.TB) { s.end() }

// Restart starts a killed server again with its data.
func (s *Server) Restart(t testing.TB) {
	t.Helper()
	s.run(t)
}

// Snapshot copies the server's data while it is paused. restore starts the server again with that copy.
func (s *Server) Snapshot(t testing.TB) (restore func()) {
	t.Helper()
	data, saved := filepath.Join(s.dir, "data"), t.TempDir()
	s.Pause(t)
	err := os.CopyFS(saved, os.DirFS(data))
	s.Continue(t)
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		s.end()
		if err := errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(saved))); err != nil {
			t.Fatal(err)
		}
		s.run(t)
	}
}

// Pause suspends the server's process until Continue is called.
func (s *Server) Pause(t testing.TB) { s.signal(t, syscall.SIGSTOP) }

// Continue resumes a paused server.
func (s *Server) Continue(t testing.TB) { s.signal(t, syscall.SIGCONT) }

// Ask sends one of ZooKeeper's four-letter words and returns the answer.
func (s *Server) Ask(word string) (string, error) {
	conn, err := net.DialTimeout("tcp", s.Addr(), time.Second)
	if err != nil {
		return "", err
	}
	return ask(conn, word)
}

// ask sends a four-letter word, and closes the connection after the answer.
func ask(conn net.Conn, word string) (string, error) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := conn.Write([]byte(word)); err != nil {
		return "", err
	}
	answer, err := io.ReadAll(conn)
	return string(answer), err
}

func (s *Server) config() string { return filepath.Join(s.dir, "zoo.cfg") }

// run starts the server and waits until it serves.
func (s *Server) run(t testing.TB) {
	t.Helper()
	s.cmd = exec.Command("java",
		"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", // a small, quickly started JVM
		"-XX:-UsePerfData",            // a killed JVM would leave that file in /tmp
		"-Dzookeeper.forceSync=no",    // a killed process loses nothing by it
		"-Dzookeeper.preAllocSize=64", // KB of the log, which Snapshot copies
		"-Dreadonlymode.enabled=true",
		"-cp", s.dir+string(os.PathListSeparator)+s.classpath,
		"org.apache.zookeeper.server.quorum.QuorumPeerMain", s.config())
	s.cmd.Stdout, s.cmd.Stderr = s.output, s.output
	s.cmd.SysProcAttr = dieWithParent()
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	deadline := time.Now().Add(startLimit)
	for {
		answer, err := s.Ask("srvr")
		if err == nil && strings.Contains(answer, "Mode:") {
			return
		}
		if time.Now().After(deadline) {
			log, _ := os.ReadFile(s.output.Name())
			t.Fatalf("ZooKeeper does not serve after %v: %q, %v\n%s", startLimit, answer, err, bytes.TrimSpace(log))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *Server) signal(t testing.TB, sig syscall.Signal) {
	t.Helper()
	if s.cmd == nil {
		t.Fatal("the ZooKeeper server does not run")
	}
	if err := s.cmd.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

// end kills the server, even a paused one, and waits for it.
func (s *Server) end() {
	if s.cmd == nil {
		return
	}
	s.cmd.Process.Kill()
	s.cmd.Wait()
	s.cmd = nil
}
