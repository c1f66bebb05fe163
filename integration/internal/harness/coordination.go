package harness

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/zookeeper"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

// Service is a coordination service that a test can stop.
type Service struct {
	Location []string // options for processes that use the service without hosting it
	Open     func(ctx context.Context) (coord.Coordinator, error)
	Stop     func() // kills it
	Start    func() // starts it again with its data
}

// Services has a function that starts each kind of coordination service.
var Services = map[string]func(testing.TB) *Service{
	"cluster":   StartEmbedded,
	"zookeeper": StartZooKeeper,
}

// StartEmbedded starts an ensemble of one slot, hosted by a process that is not part
// of the test otherwise.
func StartEmbedded(t testing.TB) *Service { return StartEmbeddedAfter(t, func([]string) {}) }

// StartEmbeddedAfter is like StartEmbedded, but first calls prepare with the options of a process that hosts
// the slot.
func StartEmbeddedAfter(t testing.TB, prepare func(location []string)) *Service {
	t.Helper()
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	location := []string{"--cluster", ensemble, "--coord_dir", filepath.Join(t.TempDir(), "coord")}
	prepare(location)
	keeper := porttest.Addr(t)
	var host *Program
	s := &Service{Location: []string{"--cluster", ensemble, "--coord_slot", "none"}}
	s.Start = func() {
		t.Helper()
		_, port, _ := strings.Cut(keeper, ":")
		host = Launch(t, "jubastat_proxy", append(location, "-b", "127.0.0.1", "-p", port)...)
		(&Server{Program: host, Addr: keeper}).Await(t)
	}
	s.Stop = func() { Kill(t, host) }
	s.Open = func(ctx context.Context) (coord.Coordinator, error) {
		return etcd.Open(ctx, etcd.Config{Endpoints: []string{ensemble}, Logger: SilentLog()})
	}
	s.Start()
	return s
}

// StartZooKeeper starts a ZooKeeper server.
func StartZooKeeper(t testing.TB) *Service {
	t.Helper()
	return ServiceOf(t, zktest.Start(t))
}

// ServiceOf returns the service of a running ZooKeeper server.
func ServiceOf(t testing.TB, z *zktest.Server) *Service {
	return &Service{
		Location: []string{"--zookeeper", z.Addr()},
		Stop:     func() { z.Kill(t) },
		Start:    func() { z.Restart(t) },
		Open: func(ctx context.Context) (coord.Coordinator, error) {
			return zookeeper.Open(ctx, zookeeper.Config{Hosts: z.Addr(), Logger: SilentLog()})
		},
	}
}

// SilentLog returns a log that discards everything.
func SilentLog() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// Tree returns a client of the service.
func (s *Service) Tree(t testing.TB) coord.Coordinator {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	c, err := s.Open(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// Tool runs jubatus cluster, which must succeed, and returns its output.
func (s *Service) Tool(t testing.TB, args ...string) string {
	t.Helper()
	code, stdout, stderr := RunProgram(t, "", "jubatus", slices.Concat([]string{"cluster"}, args, s.Location)...)
	if code != 0 {
		t.Fatalf("jubatus cluster %v: exit code %d\n%s%s", args, code, stdout, stderr)
	}
	t.Log(stdout)
	return stdout
}

// AwaitCheck waits until jubatus cluster check ends with an exit code and prints all texts.
func (s *Service) AwaitCheck(t *testing.T, want int, texts ...string) {
	t.Helper()
	poll.Until(t, "check prints "+strings.Join(texts, " and "), func() bool {
		code, stdout, stderr := RunProgram(t, "", "jubatus", slices.Concat([]string{"cluster", "check"}, s.Location)...)
		t.Log(stdout, stderr)
		return code == want && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(stdout, text) })
	})
}

// Refuses runs jubatus cluster, which must fail with a reason.
func (s *Service) Refuses(t *testing.T, reason string, args ...string) {
	t.Helper()
	code, _, stderr := RunProgram(t, "", "jubatus", slices.Concat([]string{"cluster"}, args, s.Location)...)
	if code != 1 || !strings.Contains(stderr, reason) {
		t.Errorf("jubatus cluster %v: exit code %d, %s", args, code, stderr)
	}
}
