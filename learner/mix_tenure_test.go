package learner

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

var masterLock = coord.MasterLockPath("classifier", "test")

// trickle is a cluster that gets one update a second, at each of its servers in turn.
type trickle struct {
	*testing.T
	service *coordtest.Fake
	peers   []*running
	sent    int
}

func simulateTrickle(t *testing.T, test func(*trickle)) {
	nettest.Simulate(t, func(t *testing.T) {
		x := &trickle{T: t, service: newService(t, perceptron)}
		for range 3 {
			x.peers = append(x.peers, startMember(t, x.service, prompt))
		}
		test(x)
	})
}

// send makes n updates. After the time that a server may take, all servers must have each of them.
func (x *trickle) send(n int) {
	x.Helper()
	for range n {
		x.peers[x.sent%len(x.peers)].train(x, "yes", "x", 1)
		x.sent++
		time.Sleep(1100 * time.Millisecond)
		synctest.Wait()
		for _, m := range x.peers {
			if got, want := m.labels(x), fmt.Sprintf("[{yes %d}]", x.sent); got != want {
				x.Fatalf("%s has %s, want %s", m.addr(), got, want)
			}
		}
	}
}

func (x *trickle) kept() bool { return children(x, x.service, masterLock) != "[]" }

// markLock adds a server to the lock that names a keeper, in a session that stays.
func (x *trickle) markLock(keeper string) {
	session := x.service.Open()
	x.Cleanup(func() { session.Close() })
	if _, err := session.Create(x.Context(), masterLock+"/wlock_", []byte(keeper), coord.Sequential); err != nil {
		x.Fatal(err)
	}
}

func TestConsecutiveRoundsDoNotWrite(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		x.send(3)
		before := x.service.Writes()
		x.send(40)
		if writes := x.service.Writes() - before; writes != 0 || !x.kept() {
			x.Errorf("%d writes for 40 rounds; the lock is kept: %t", writes, x.kept())
		}

		time.Sleep(5 * time.Second)
		if x.kept() {
			x.Error("an idle cluster keeps the lock")
		}
		x.send(1)
		if x.kept() {
			x.Error("a single round keeps the lock")
		}
	})
}

// Servers of earlier releases and commands queue for the lock, and know nothing of a keeper.
func TestKeeperYieldsToQueue(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		x.send(3)
		other := x.service.Open()
		defer other.Close()

		lock := coord.NewLock(other, masterLock)
		if got, err := lock.Lock(x.Context(), time.Millisecond); !got || err != nil {
			x.Fatalf("the keeper has not released the lock: %v", err)
		}
		if err := lock.Unlock(x.Context()); err != nil {
			x.Fatal(err)
		}
		x.send(3)
	})
}

func TestKeeperYieldsToOwnTasks(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		for _, m := range x.peers {
			x.send(3)
			began := time.Now()
			m.mix(x)
			if took := time.Since(began); took > 0 {
				x.Errorf("do_mix at %s has waited for %v", m.addr(), took)
			}
		}
	})
}

// Servers of the original only try the lock, so it must be free between rounds.
func TestNoKeeperBesideTheOriginal(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		x.send(3)
		join(x.T, x.service, nil)
		for range 3 {
			x.send(1)
			if x.kept() {
				x.Fatal("the lock is kept")
			}
		}
	})
}

// A program that only tries the lock gets it, however busy the cluster is.
func TestTenureIsLimited(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		x.send(3)
		for began := time.Now(); x.kept(); time.Sleep(100 * time.Millisecond) {
			if time.Since(began) > time.Minute {
				x.Fatal("the lock was never free")
			}
			x.peers[0].train(x, "yes", "x", 1)
		}
	})
}

// After kill -9, the keeper's session lasts for some seconds, but MIX continues at once.
func TestEndedKeeperIsReplaced(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		closed := nettest.Listen(x.T, 0)
		closed.Close()
		restarted := x.peers[0].addr()
		for _, keeper := range []string{closed.Addr().String(), restarted} {
			time.Sleep(10 * time.Second)
			x.markLock(keeper)
			x.send(1)
		}
	})
}

// A keeper that does not answer may be leading a round.
func TestSilentKeeperIsAwaited(t *testing.T) {
	simulateTrickle(t, func(x *trickle) {
		frozen := nettest.Listen(x.T, 0)
		defer frozen.Close()
		x.markLock(frozen.Addr().String())

		x.peers[0].train(x, "yes", "x", 1)
		time.Sleep(time.Minute)
		if got := x.peers[1].labels(x); got != "[]" {
			x.Errorf("there was a round without the lock: %s", got)
		}
	})
}
