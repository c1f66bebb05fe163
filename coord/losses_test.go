package coord_test

import (
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

func TestLosses(t *testing.T) { synctest.Test(t, testLosses) }

func testLosses(t *testing.T) {
	f, c := cluster(t)
	actives, nodes := coord.ActivesPath("classifier", "c"), coord.NodesPath("classifier", "c")
	if err := coord.CreateDirs(t.Context(), c, actives, nodes); err != nil {
		t.Fatal(err)
	}
	join := func(id coord.Identity) (*coord.Presence, *coordtest.FakeClient) {
		own := open(t, f)
		p := presenceOf(t, own)
		add(t, p, nodes+"/"+id.String(), actives+"/"+id.String())
		return p, own
	}
	stopped, _ := join(peers[0])
	_, killed := join(peers[1])
	join(peers[2])
	l := coord.FollowLosses(c, "classifier", "c")
	defer l.Close()
	synctest.Wait() // until l has read the cluster

	for _, dir := range []string{actives, nodes} {
		if err := stopped.Remove(t.Context(), dir+"/"+peers[0].String()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
	}
	killed.Cut()
	killed.Expire()
	poll.Until(t, "a server is lost", func() bool { return len(l.List()) > 0 })
	if lost := l.List(); len(lost) != 1 || lost[peers[1]].IsZero() {
		t.Errorf("lost servers: %v, want only %v", lost, peers[1])
	}
	join(peers[1])
	poll.Until(t, "no server is lost", func() bool { return len(l.List()) == 0 })
}
