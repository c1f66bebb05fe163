package integration

import (
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// A consumer with several gateways learns each record once, although one of them freezes under load and
// later forwards what it had received, and another one is killed.
func TestKafkaGatewaysFail(t *testing.T) {
	need.System(t)
	t.Parallel()
	g := startGroup(t, embedded(t).location, clusterConfig, 2)
	frozen := g.start(t, "jubaclassifier_proxy", porttest.Addr(t))
	killed := g.start(t, "jubaclassifier_proxy", porttest.Addr(t))
	gateways := strings.Join([]string{frozen.addr, killed.addr, g.proxy.addr}, ",")

	brokers := kafkatest.Start(t)
	s := &clickStream{cluster: brokers, topic: brokers.Topic(t, 4), labels: map[string]int{}, server: g.servers[0]}
	consume(t, s.topic, "learn", "--label", "y", "--server", gateways, "--name", g.name)
	committed := func() int { return brokers.Committed(t, s.topic.Name) }
	progress := func() {
		before := s.written
		s.writeUntil(t, "new records are committed", func() bool { return committed() > before+kafkaBatch })
	}

	progress()
	signal(t, frozen, syscall.SIGSTOP)
	progress()
	signal(t, frozen, syscall.SIGCONT)
	signal(t, killed, syscall.SIGKILL)
	progress()

	poll.Until(t, "all records are committed", func() bool { return committed() == s.written })
	s.server.mix(t)
	s.check(t)
}
