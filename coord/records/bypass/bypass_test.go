package bypass

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// The owners A and B share a machine.
var (
	ownerA = owner("A", "first")
	ownerB = owner("B", "first")
	ownerC = owner("C", "second")
	owners = manifest.Servers{ownerA, ownerB, ownerC}
)

func owner(id, machine string) manifest.Server {
	return manifest.Server{Identity: coord.Identity{Host: id, Port: 9199}, ID: id, Disk: true, Machine: machine}
}

// cluster is a recorder for a ring of the owners.
type cluster struct {
	*testing.T
	*Recorder
	client *coordtest.FakeClient
	routed *manifest.Placement // the result of the last change
}

// inCluster runs a test in simulated time.
func inCluster(t *testing.T, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		client := coordtest.NewFake().Open()
		var spawned sync.WaitGroup
		t.Cleanup(func() {
			spawned.Wait()
			client.Close()
		})

		c := &cluster{T: t, client: client}
		c.Recorder = &Recorder{
			Store: manifest.Store{Coordinator: client, Type: "graph", Name: "m"},
			Spawn: func(f func(context.Context)) { spawned.Go(func() { f(t.Context()) }) },
		}
		c.must(coord.Prepare(t.Context(), client, "graph", "m"))
		c.must(coord.CreateDirs(t.Context(), client, coord.ActivesPath("graph", "m")))
		c.change(func(manifest.Manifest) (m manifest.Manifest) {
			for _, s := range owners {
				m = m.Admit(s, owners)
			}
			return m.Found(2).Locate(owners)
		})
		test(c)
	})
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) change(do func(manifest.Manifest) manifest.Manifest) {
	r, err := c.Store.Update(c.Context(), func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) { return do(m), nil })
	c.must(err)
	c.routed = r.Placement()
}

// bypass returns how long an update waits that has not reached ownerA.
func (c *cluster) bypass() time.Duration {
	began := time.Now()
	if !c.Record(c.routed, ownerA.Identity.Addr()).Await(c.Context()) {
		c.Error("the update may not be acknowledged")
	}
	return time.Since(began)
}

// recorded reports whether the manifest says that ownerA was bypassed.
func (c *cluster) recorded() bool {
	r, err := c.Store.Read(c.Context())
	c.must(err)
	return r.Ring.Progress[ownerA.ID].Bypassed != 0
}

// The first update of each absence is acknowledged only when the owner's lease has expired. Otherwise, a read could miss it.
func TestFirstUpdateOutlastsTheLease(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for absence := range 2 {
			if waited := c.bypass(); waited <= LeaseTime || waited >= time.Second {
				c.Errorf("absence %d: the first update has waited %v", absence, waited)
			}
			if !c.recorded() {
				c.Errorf("absence %d is not in the manifest", absence)
			}
			if waited := c.bypass(); waited > 0 {
				c.Errorf("absence %d: the second update has waited %v", absence, waited)
			}

			c.change(func(m manifest.Manifest) manifest.Manifest { return m.Own(ownerA.ID) })
		}
	})
}

// Updates wait for a coordination service that is away only until the session ends. The bypass is recorded once that answers.
func TestBypassDuringAnOutage(t *testing.T) {
	for outage, nextUpdate := range map[time.Duration]bool{recordLimit / 2: false, 2 * recordLimit: true} {
		inCluster(t, func(c *cluster) {
			c.client.Cut()
			if waited := c.bypass(); waited > coordtest.FakeTimeout {
				c.Errorf("the update has waited %v", waited)
			}

			time.Sleep(outage)
			c.client.Heal()
			time.Sleep(time.Second)
			if nextUpdate {
				c.bypass()
			}
			if !c.recorded() {
				c.Errorf("after an outage of %v, the bypass is not in the manifest", outage)
			}
		})
	}
}

// An owner that does not know of the bypass would answer without the update.
func TestNoTimeoutEndsTheWait(t *testing.T) {
	inCluster(t, func(c *cluster) {
		ctx, cancel := context.WithTimeout(c.Context(), LeaseTime)
		defer cancel()
		if c.Record(c.routed, ownerA.Identity.Addr()).Await(ctx) {
			c.Error("the update may be acknowledged before the owner's lease has expired")
		}
	})
}
