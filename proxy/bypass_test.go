package proxy

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/bypass"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// managedKey is the key for which setupManaged orders the servers.
const managedKey = "row"

// setupManaged is like setup for three recommenders with a manifest, each on its own machine. The first two own managedKey.
func setupManaged(t *testing.T) (*rpc.Client, []*server) {
	t.Helper()
	return setupManagedOn(t, coordtest.NewFake().Open())
}

// setupManagedOn is like setupManaged with a client of the coordination service, which it closes.
func setupManagedOn(t *testing.T, c coord.Coordinator) (*rpc.Client, []*server) {
	t.Helper()
	t.Cleanup(func() { c.Close() })
	p, client, servers, _ := setup(t, "recommender", 3, func(o *Options) {
		o.Coordinator = c
		o.InterconnectTimeout = 5 * time.Second
	})

	err := errors.Join(coord.Prepare(t.Context(), c, "recommender", "c"), coord.CreateDirs(t.Context(), c, coord.ActivesPath("recommender", "c")))
	var m manifest.Manifest
	var members manifest.Servers
	byID := map[string]*server{}
	for _, s := range servers {
		member := manifest.Server{Identity: s.id, ID: s.id.String(), Machine: s.id.String(), Disk: true}
		members = append(members, member)
		m = m.Admit(member, members)
		byID[member.ID] = s
		s.returns(0xc3)

		_, failed := c.Create(t.Context(), coord.ActivePath("recommender", "c", s.id), nil, coord.Ephemeral)
		err = errors.Join(err, failed)
	}

	m = m.Found(2).Locate(members)
	_, failed := c.Create(t.Context(), coord.LowWaterMarkPath("recommender", "c"), m.Text(), coord.Persistent)
	if err := errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	cluster := p.cluster([]byte("c"), nil)
	cluster.adoptPlacement(nil, m.Placement())
	cluster.addToProxyCache()

	for i, id := range m.Placement().Successors(nil, []byte(managedKey), len(servers)) {
		servers[i] = byID[id]
	}
	return client, servers
}

// received returns the number of calls of a method that the server has received since the last call of called.
func (s *server) received(method string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, call := range s.calls {
		if strings.HasPrefix(call, method+" ") {
			n++
		}
	}
	return n
}

// With a manifest, an owner that answers has all data of the key. So even an empty answer need not wait for the other owner.
func TestEmptyAnswerOfAnOwnerIsEnough(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		client, servers := setupManaged(t)
		servers[0].returns(0x90)
		servers[1].does(func(string, []byte) ([]byte, error) {
			time.Sleep(time.Second)
			return []byte{0x90}, nil
		})

		answers(t, client, hedging, "decode_row", "c", managedKey)
		time.Sleep(time.Second) // until the second owner has ended its call
	})
}

// An update that goes past an owner gets a second copy elsewhere. It is acknowledged when the owner's lease has expired, and
// is reported when the owner answers again.
func TestUpdateGoesPastAnOwner(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		client, servers := setupManaged(t)
		servers[0].kill()

		began := time.Now()
		_, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey)
		if took := time.Since(began); err != nil || took <= bypass.LeaseTime {
			t.Errorf("the update has taken %v: %v", took, err)
		}
		for i, s := range servers[1:] {
			if n := s.received("clear_row"); n != 1 {
				t.Errorf("server %d has received the update %d times", i+1, n)
			}
		}

		servers[0].restart("recommender")
		time.Sleep(5 * time.Second)
		if n := servers[0].received(manifest.MissedMethod); n != 1 {
			t.Errorf("the owner has received %d reports", n)
		}
	})
}

// An owner with a full disk still answers reads, so it must know that it has missed an update before that is acknowledged.
func TestAnOwnerThatRefusesAnUpdateIsToldFirst(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		client, servers := setupManaged(t)
		servers[0].does(func(method string, _ []byte) ([]byte, error) {
			if method == "clear_row" {
				return nil, outcome.ReadOnly.With("the disk is full")
			}
			return []byte{0xc3}, nil
		})

		_, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey)
		if n := servers[0].received(manifest.MissedMethod); err != nil || n != 1 {
			t.Errorf("the owner has received %d reports: %v", n, err)
		}
	})
}

// A proxy that reaches only one of three machines acknowledges no update.
func TestStrandedUpdateFails(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		client, servers := setupManaged(t)
		servers[1].kill()
		servers[2].kill()

		if _, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey); err == nil {
			t.Error("an update with one copy is acknowledged")
		}
		if n := servers[0].received("clear_row"); n != 1 {
			t.Errorf("the reachable owner has received the update %d times", n)
		}
	})
}

// Nor does it when the other machines' servers have lost their sessions. Once it knows that they are away, it refuses updates
// before any server executes them.
func TestLastMachineRefusesUpdates(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		client, servers := setupManagedOn(t, c)
		for _, s := range servers[1:] {
			s.kill()
			if err := c.Delete(t.Context(), coord.ActivePath("recommender", "c", s.id)); err != nil {
				t.Fatal(err)
			}
		}

		if _, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey); err == nil {
			t.Error("an update with one copy is acknowledged")
		}
		executed := servers[0].received("clear_row")

		began := time.Now()
		_, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey)
		if took := time.Since(began); !outcome.Has(err, outcome.ReadOnly) || took > time.Second {
			t.Errorf("after %v, the next update returns %v", took, err)
		}
		if servers[0].received("clear_row") != executed {
			t.Error("a refused update was executed")
		}
	})
}

// However many updates an owner has missed, it gets one report, and only when it is healthy.
func TestMissedUpdatesAreReportedOnce(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, _, servers, _ := setup(t, "recommender", 1)
		servers[0].works()
		owner := p.backends.get(servers[0].id)
		owner.withdrawn.Store(true)

		for range 10 {
			p.reportMissedUpdateLater(owner)
		}
		time.Sleep(missedUpdatesReportTimeout / 2)
		if n := servers[0].called(); n > 0 {
			t.Errorf("an owner that is not healthy has received %d reports", n)
		}

		owner.withdrawn.Store(false)
		time.Sleep(missedUpdatesReportTimeout)
		if n := servers[0].called(); n != 1 || owner.hasUnreportedMissedUpdates() {
			t.Errorf("the owner has received %d reports, and is behind: %t", n, owner.hasUnreportedMissedUpdates())
		}
	})
}

// The proxy reports a missed update to its owner, unless that owner has rejected the update's arguments.
func TestOwnerFailsAnUpdate(t *testing.T) {
	for name, test := range map[string]struct {
		failure           string
		succeeds          bool
		standIns, reports int
	}{
		"it is leaving":            {failure: service.Leaving, succeeds: true, standIns: 1, reports: 1},
		"it cannot record it":      {failure: service.NotLearning, reports: 1},
		"it rejects the arguments": {failure: "unknown id"},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				client, servers := setupManaged(t)
				servers[0].does(func(method string, _ []byte) ([]byte, error) {
					if method == manifest.MissedMethod {
						return []byte{0xc0}, nil
					}
					return nil, errors.New(test.failure)
				})

				if _, err := client.CallArgs(t.Context(), "clear_row", "c", managedKey); (err == nil) != test.succeeds {
					t.Errorf("the update returns %v", err)
				}
				time.Sleep(time.Second)
				standIns, reports := servers[2].received("clear_row"), servers[0].received(manifest.MissedMethod)
				if standIns != test.standIns || reports != test.reports {
					t.Errorf("the third server has received %d updates, and the owner %d reports", standIns, reports)
				}
			})
		})
	}
}

// A read never goes to a server that does not own the key, even if both owners are down.
func TestReadStaysWithTheOwners(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		client, servers := setupManaged(t)
		servers[0].kill()
		servers[1].kill()

		_, err := client.CallArgs(t.Context(), "decode_row", "c", managedKey)
		if n := servers[2].received("decode_row"); err == nil || n > 0 {
			t.Errorf("the third server has received %d reads: %v", n, err)
		}
	})
}

// If another model has an owner's address, the owner has ended, and needs no report of missed updates.
func TestReportToAnotherModel(t *testing.T) {
	onRing(t, "one missed update", "recommender", 2, func(x *testRing) {
		owner := x.backend(0)
		owner.missedUpdates.Add(1)
		x.fail(manifest.MissedMethod+"0", 1, outcome.Misrouted)

		if err := x.p.reportMissedUpdates(x.Context(), owner); err != nil || owner.hasUnreportedMissedUpdates() {
			x.Errorf("it is behind: %t: %v", owner.hasUnreportedMissedUpdates(), err)
		}
	})
}
