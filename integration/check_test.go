package integration

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// awaitCheck waits until jubatus cluster check ends with an exit code and prints all texts.
func (s *service) awaitCheck(t *testing.T, want int, texts ...string) {
	t.Helper()
	poll.Until(t, "check prints "+strings.Join(texts, " and "), func() bool {
		code, stdout, stderr := result(t, "", "jubatus", slices.Concat([]string{"cluster", "check"}, s.location)...)
		t.Log(stdout, stderr)
		return code == want && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(stdout, text) })
	})
}

// refuses runs jubatus cluster, which must fail with a reason.
func (s *service) refuses(t *testing.T, reason string, args ...string) {
	t.Helper()
	code, _, stderr := result(t, "", "jubatus", slices.Concat([]string{"cluster"}, args, s.location)...)
	if code != 1 || !strings.Contains(stderr, reason) {
		t.Errorf("jubatus cluster %v: exit code %d, %s", args, code, stderr)
	}
}

// A server that leaves is no problem. One that pauses is away until it is forgotten.
func TestForgetServer(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := embedded(t)
	g := startEngines(t, s, "classifier", savedClassifier.config, 3, false, "--state", "state")
	cluster, stays, leaves, pauses := "classifier/"+g.name, g.servers[0], g.servers[1], g.servers[2]
	c := g.proxy.client(t, g.name)
	savedClassifier.learn(c, 0)
	stays.mix(t)
	before := savedClassifier.answers(c)
	leaves.stop(t)
	s.awaitCheck(t, 0, "nothing is wrong")

	s.refuses(t, "is registered", "forget", cluster, pauses.addr)
	s.refuses(t, "is active", "forget", "--accept_loss", cluster)
	s.refuses(t, "usage", "forget", cluster)
	s.refuses(t, "usage", "forget", cluster, pauses.addr, "--accept_loss")
	s.refuses(t, "there is no cluster", "forget", "classifier/other", pauses.addr)
	if err := pauses.Process.Signal(syscall.SIGINT); err != nil || pauses.exit(t) != 0 {
		t.Fatalf("the server did not stop properly: %v", err)
	}
	s.awaitCheck(t, 1, pauses.addr+", is away", "jubatus cluster forget "+cluster+" ")
	s.tool(t, "forget", cluster, pauses.addr)
	s.awaitCheck(t, 0, "nothing is wrong")
	equal(t, "classifier", before, savedClassifier.answers(c))
}

// A new server waits for the lost one that had the model, until an operator accepts the loss.
func TestAcceptLossWithoutRestart(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := embedded(t)
	g := startEngines(t, s, "classifier", savedClassifier.config, 1, false, append([]string{"--state", "state"}, expiring...)...)
	cluster, lost := "classifier/"+g.name, g.servers[0]
	savedClassifier.learn(lost.client(t, g.name), 0)
	kill(t, lost.process)

	next := g.start(t, "jubaclassifier", porttest.Addr(t), "-n", g.name, "--state", "state")
	s.awaitCheck(t, 1, lost.addr+", is away", next.addr+" does not serve", "jubatus cluster forget --accept_loss "+cluster)
	s.tool(t, "forget", cluster, "--accept_loss")
	next.active(t)
	s.awaitCheck(t, 0, "nothing is wrong")
	savedClassifier.learn(next.client(t, g.name), 0)
}
