package cluster

import (
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A server that leaves is no problem. One that pauses is away until it is forgotten.
func TestForgetServer(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := harness.StartEmbedded(t)
	g := harness.StartEngines(t, s, "classifier", savedClassifier.config, 3, false, "--state", "state")
	cluster, stays, leaves, pauses := "classifier/"+g.Name, g.Servers[0], g.Servers[1], g.Servers[2]
	c := g.Proxy.Client(t, g.Name)
	savedClassifier.learn(c, 0)
	stays.Mix(t)
	before := savedClassifier.answers(c)
	leaves.Stop(t)
	s.AwaitCheck(t, 0, "nothing is wrong")

	s.Refuses(t, "is registered", "forget", cluster, pauses.Addr)
	s.Refuses(t, "is active", "forget", "--accept_loss", cluster)
	s.Refuses(t, "usage", "forget", cluster)
	s.Refuses(t, "usage", "forget", cluster, pauses.Addr, "--accept_loss")
	s.Refuses(t, "there is no cluster", "forget", "classifier/other", pauses.Addr)
	if err := pauses.Process.Signal(syscall.SIGINT); err != nil || pauses.Exit(t) != 0 {
		t.Fatalf("the server did not stop properly: %v", err)
	}
	s.AwaitCheck(t, 1, pauses.Addr+", is away", "jubatus cluster forget "+cluster+" ")
	s.Tool(t, "forget", cluster, pauses.Addr)
	s.AwaitCheck(t, 0, "nothing is wrong")
	equal(t, "classifier", before, savedClassifier.answers(c))
}

// A new server waits for the lost one that had the model, until an operator accepts the loss.
func TestAcceptLossWithoutRestart(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := harness.StartEmbedded(t)
	g := harness.StartEngines(t, s, "classifier", savedClassifier.config, 1, false, append([]string{"--state", "state"}, expiring...)...)
	cluster, lost := "classifier/"+g.Name, g.Servers[0]
	savedClassifier.learn(lost.Client(t, g.Name), 0)
	harness.Kill(t, lost.Program)

	next := g.Start(t, "jubaclassifier", porttest.Addr(t), "-n", g.Name, "--state", "state")
	s.AwaitCheck(t, 1, lost.Addr+", is away", next.Addr+" does not serve", "jubatus cluster forget --accept_loss "+cluster)
	s.Tool(t, "forget", cluster, "--accept_loss")
	next.Active(t)
	s.AwaitCheck(t, 0, "nothing is wrong")
	savedClassifier.learn(next.Client(t, g.Name), 0)
}
