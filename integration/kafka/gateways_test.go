package kafka

import (
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A consumer with several gateways learns each record once, although one of them freezes under load and
// later forwards what it had received, and another one is killed.
func TestKafkaGatewaysFail(t *testing.T) {
	need.System(t)
	t.Parallel()
	g := harness.StartGroup(t, harness.StartEmbedded(t).Location, harness.ClusterConfig, 2)
	frozen := g.Start(t, "jubaclassifier_proxy", porttest.Addr(t))
	killed := g.Start(t, "jubaclassifier_proxy", porttest.Addr(t))
	gateways := strings.Join([]string{frozen.Addr, killed.Addr, g.Proxy.Addr}, ",")

	brokers := kafkatest.Start(t)
	s := &clickStream{cluster: brokers, topic: brokers.Topic(t, 4), labels: map[string]int{}, server: g.Servers[0]}
	harness.Consume(t, s.topic, "learn", "--label", "y", "--server", gateways, "--name", g.Name)
	committed := func() int { return brokers.Committed(t, s.topic.Name) }
	progress := func() {
		before := s.written
		s.writeUntil(t, "new records are committed", func() bool { return committed() > before+kafkaBatch })
	}

	progress()
	harness.Signal(t, frozen, syscall.SIGSTOP)
	progress()
	harness.Signal(t, frozen, syscall.SIGCONT)
	harness.Signal(t, killed, syscall.SIGKILL)
	progress()

	poll.Until(t, "all records are committed", func() bool { return committed() == s.written })
	s.server.Mix(t)
	s.check(t)
}
