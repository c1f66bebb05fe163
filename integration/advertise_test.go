package integration

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// Servers register the address that they advertise, and replace a changed configuration once none uses
// the old one, although they host the coordination service themselves.
func TestServersWithoutAgent(t *testing.T) {
	need.System(t)
	t.Parallel()
	g := &group{name: "test", location: []string{"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))}}
	config := func(weight string) string {
		return `{"method": "AROW", "parameter": {"regularization_weight": ` + weight + `}, "converter": "auto"}`
	}
	file := writeFile(t, "config.json", config("1.0"))
	start := func(addr string) *server {
		return g.start(t, "jubaclassifier", addr, "-n", g.name, "-f", file, "--replace_config", "--advertise", "localhost")
	}
	a, b := start(porttest.Addr(t)), start(porttest.Addr(t))
	a.active(t)
	b.active(t)
	_, port, _ := net.SplitHostPort(b.addr)
	says(t, 0, "localhost_"+port, append([]string{"jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", g.name}, g.location...)...)
	says(t, 0, "2", "call", a.addr, g.name, "train", twoExamples)

	if err := os.WriteFile(file, []byte(config("2.0")), 0o600); err != nil {
		t.Fatal(err)
	}
	restart := func(s *server) *server {
		signal(t, s, syscall.SIGINT)
		s.exit(t)
		return start(s.addr)
	}
	a = restart(a)
	poll.Until(t, "the first server waits", func() bool { return strings.Contains(a.out.String(), "when all its servers have stopped") })
	says(t, 0, "1.0", "call", b.addr, g.name, "get_config")
	for _, s := range []*server{restart(b), a} {
		s.active(t)
		says(t, 0, "2.0", "call", s.addr, g.name, "get_config")
		says(t, 0, `{"ham":1,"spam":1}`, "call", s.addr, g.name, "get_labels")
	}
}
