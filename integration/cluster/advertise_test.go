package cluster

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// Servers register the address that they advertise, and replace a changed configuration once none uses
// the old one, although they host the coordination service themselves.
func TestServersWithoutAgent(t *testing.T) {
	need.System(t)
	t.Parallel()
	g := &harness.Group{Name: "test", Location: []string{"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))}}
	config := func(weight string) string {
		return `{"method": "AROW", "parameter": {"regularization_weight": ` + weight + `}, "converter": "auto"}`
	}
	file := harness.WriteFile(t, "config.json", config("1.0"))
	start := func(addr string) *harness.Server {
		return g.Start(t, "jubaclassifier", addr, "-n", g.Name, "-f", file, "--replace_config", "--advertise", "localhost")
	}
	a, b := start(porttest.Addr(t)), start(porttest.Addr(t))
	a.Active(t)
	b.Active(t)
	_, port, _ := net.SplitHostPort(b.Addr)
	harness.ExpectOutput(t, 0, "localhost_"+port, append([]string{"jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", g.Name}, g.Location...)...)
	harness.ExpectOutput(t, 0, "2", "call", a.Addr, g.Name, "train", harness.TwoExamples)

	if err := os.WriteFile(file, []byte(config("2.0")), 0o600); err != nil {
		t.Fatal(err)
	}
	restart := func(s *harness.Server) *harness.Server {
		harness.Signal(t, s, syscall.SIGINT)
		s.Exit(t)
		return start(s.Addr)
	}
	a = restart(a)
	poll.Until(t, "the first server waits", func() bool { return strings.Contains(a.Out.String(), "when all its servers have stopped") })
	harness.ExpectOutput(t, 0, "1.0", "call", b.Addr, g.Name, "get_config")
	for _, s := range []*harness.Server{restart(b), a} {
		s.Active(t)
		harness.ExpectOutput(t, 0, "2.0", "call", s.Addr, g.Name, "get_config")
		harness.ExpectOutput(t, 0, `{"ham":1,"spam":1}`, "call", s.Addr, g.Name, "get_labels")
	}
}
