package learner

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Many servers that wait for the lock at the same time write one server each, and
// all of them get the lock.
func TestCrowd(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		const servers = 32
		service := newService(t, perceptron)
		look := service.Open()
		defer look.Close()
		dir := coord.MasterLockPath("classifier", "test")
		if err := coord.CreateDirs(t.Context(), look, dir); err != nil {
			t.Fatal(err)
		}
		lock := holdLock(t, look)
		peers := make([]*running, servers)
		for i := range peers {
			peers[i] = prepareMember(t, service)
			peers[i].run(t)
		}
		waitInLine(t, look, servers)
		writes := service.Writes()
		time.Sleep(time.Minute)
		if now := service.Writes(); now != writes {
			t.Errorf("%d writes while all wait", now-writes)
		}

		begin := time.Now()
		if err := lock.Unlock(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, m := range peers {
			m.waitActive(t, service)
		}
		if took := time.Since(begin); took > 10*time.Millisecond {
			t.Errorf("all were active after %v", took)
		}
		waitUnlocked(t, service)
		// Each has fetched the model once, and nothing else.
		next, err := look.Create(t.Context(), dir+"/next_", nil, coord.Sequential)
		if want := fmt.Sprintf("%s/next_%010d", dir, 1+servers); next != want || err != nil {
			t.Errorf("the next node of the lock is %s, %v, want %s", next, err, want)
		}
		if err := look.Delete(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		writes = service.Writes()
		for _, m := range peers {
			m.status(t)
		}
		if now := service.Writes(); now != writes {
			t.Errorf("%d writes while all are idle", now-writes)
		}
	})
}

// One MIX is enough for all that wait for the lock to share what they have
// learned.
func TestOneMixForAll(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		var peers []*running
		for range 4 {
			peers = append(peers, startMember(t, service, func(o *Options) { o.IntervalCount = 1 }))
		}
		look := service.Open()
		defer look.Close()
		lock := holdLock(t, look)
		rounds := func() (n int) {
			for _, m := range peers {
				n += m.log.count("starting mix")
			}
			return n
		}
		before := rounds()
		for _, m := range peers {
			m.train(t, "yes", "x", 1)
		}
		waitInLine(t, look, len(peers))
		if err := lock.Unlock(t.Context()); err != nil {
			t.Fatal(err)
		}
		waitUnlocked(t, service)
		for _, m := range peers {
			if got, want := m.labels(t), "[{yes 4}]"; got != want {
				t.Errorf("labels %s, want %s", got, want)
			}
		}
		if n := rounds() - before; n != 1 {
			t.Errorf("%d rounds", n)
		}
	})
}

// holdLock gets the lock that the master of a MIX holds.
func holdLock(t *testing.T, c coord.Coordinator) *coord.Lock {
	t.Helper()
	lock := coord.NewLock(c, coord.MasterLockPath("classifier", "test"))
	// A MIX that has just ended may not have released it yet.
	if ok, err := lock.Lock(t.Context(), coord.NoLimit); !ok || err != nil {
		t.Fatal(ok, err)
	}
	return lock
}

// waitInLine waits until this number of servers wait for the master's lock.
func waitInLine(t *testing.T, c coord.Coordinator, servers int) {
	t.Helper()
	poll.Until(t, fmt.Sprint(servers, " servers wait for the lock"), func() bool {
		names, err := c.Children(t.Context(), coord.MasterLockPath("classifier", "test"))
		return err == nil && len(names) == 1+servers
	})
}

// waitUnlocked waits until no server has or waits for the master's lock.
func waitUnlocked(t *testing.T, service *coordtest.Fake) {
	t.Helper()
	poll.Until(t, "the last MIX has ended", func() bool {
		return children(t, service, coord.MasterLockPath("classifier", "test")) == "[]"
	})
}
