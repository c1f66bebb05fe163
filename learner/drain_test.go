package learner

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d callTracker
		d.updatesInFlight.Add(1)
		var closed sync.WaitGroup
		start := time.Now()
		closed.Go(func() { d.awaitUpdates(t.Context()) })
		time.Sleep(time.Second)
		d.updatesInFlight.Add(-1)
		closed.Wait()
		if took := time.Since(start); took < time.Second || took > 1100*time.Millisecond {
			t.Errorf("closed after %v", took)
		}
		d.updatesInFlight.Add(1) // one that never ends
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		d.awaitUpdates(ctx)
		if took := time.Since(start); took < time.Minute {
			t.Errorf("gave up after %v", took)
		}
	})
}

// A server that has finished its updates still answers queries.
func TestDrained(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		r := startMember(t, newService(t, perceptron))
		r.train(t, "yes", "x", 1)
		begin := time.Now()
		r.admission.finishUpdates(t.Context())
		if took := time.Since(begin); took != quietPeriod {
			t.Errorf("drained for %v", took)
		}
		if _, failure := r.call(t, "train", "", []any{}); failure != service.Leaving {
			t.Errorf("train: %q", failure)
		}
		r.must(t, "classify", "", []any{})
		r.must(t, "clear", "") // goes to all servers
		if n := r.executor.updates.Load(); n != 2 {
			t.Errorf("%d updates, want one of train and one of clear", n)
		}
	})
}

// Clients that call no other server do not keep a server from stopping.
func TestDrainIsBounded(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		r := startMember(t, newService(t, perceptron))
		ctx, cancel := context.WithCancel(t.Context())
		var calling sync.WaitGroup
		calling.Go(func() {
			for ctx.Err() == nil {
				r.client.CallArgs(t.Context(), "classify", "", []any{}) //nolint:errcheck // until the end
				time.Sleep(quietPeriod / 2)
			}
		})
		begin := time.Now()
		r.admission.finishUpdates(t.Context())
		took := time.Since(begin)
		cancel()
		calling.Wait()
		if took != maxQuietWait {
			t.Errorf("drained for %v, want %v", took, maxQuietWait)
		}
	})
}

func drains(o *Options) { o.DrainTimeout = 10 * time.Second }

// A server that stops, for whichever reason, shares every update that it has
// acknowledged. Its log has the original's lines in the original's order.
func TestDrainLosesNothing(t *testing.T) {
	ways := map[string]func(t *testing.T, m *running, remove func(path string)){
		"stopped":      func(_ *testing.T, m *running, _ func(string)) { m.cancel() },
		"node deleted": func(_ *testing.T, m *running, remove func(string)) { remove(nodesDir + "/" + m.opts.serverID()) },
	}
	for name, stop := range ways {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				service := newService(t, perceptron)
				a, b := startMember(t, service, drains), startMember(t, service, drains)
				look := service.Open()
				defer look.Close()

				learned, done := 0, make(chan struct{})
				var teaching sync.WaitGroup
				teaching.Go(func() { // a client that always calls this server
					for i := 0; ; i++ {
						data := []any{[]any{fmt.Sprint(i % 3), []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}}}
						if _, err := b.client.CallArgs(t.Context(), "train", "", data); err != nil {
							return
						}
						learned++
						select {
						case <-done:
							return
						case <-time.After(time.Millisecond):
						}
					}
				})
				poll.Until(t, "b has learned something", func() bool { return b.executor.updates.Load() > 20 })
				stop(t, b, func(path string) {
					if err := look.Delete(t.Context(), path); err != nil {
						t.Error(err)
					}
				})
				poll.Until(t, "b is not listed as active any more", func() bool {
					return !strings.Contains(children(t, service, activesDir), b.opts.serverID())
				})
				b.wait(t)
				close(done)
				teaching.Wait()

				var sum int
				for _, field := range strings.Fields(strings.Map(func(r rune) rune {
					if strings.ContainsRune("[]{}", r) {
						return ' '
					}
					return r
				}, a.labels(t))) {
					var n int
					if _, err := fmt.Sscan(field, &n); err == nil {
						sum += n
					}
				}
				// The names of the labels are numbers, too: 0, 1 and 2.
				if sum -= 0 + 1 + 2; sum != learned {
					t.Errorf("%d were acknowledged, a has %d\n%s", learned, sum, b.log)
				}
				if got := children(t, service, nodesDir); got != "["+a.opts.serverID()+"]" {
					t.Errorf("nodes %s", got)
				}
				b.log.inOrder(t, "stopping mixer thread", "active removed", "got ZooKeeper lock, starting mix",
					"mixed with 2 servers", "leaving from the cluster test", "stopping RPC server")
			})
		})
	}
}

// A server without others stops at once.
func TestDrainAlone(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		a := startMember(t, service, drains)
		a.train(t, "yes", "x", 1)
		begin := time.Now()
		a.stop(t)
		if took := time.Since(begin); took != 0 {
			t.Errorf("stopped after %v", took)
		}
		if a.log.count("got ZooKeeper lock, starting mix") > 1 {
			t.Errorf("it mixed:\n%s", a.log)
		}
	})
}

// A server without a session stops without sharing.
func TestDrainWithoutSession(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		startMember(t, service, drains)
		b := startMember(t, service, drains)
		b.train(t, "yes", "x", 1)
		b.coordinator.Cut()
		poll.Until(t, "the session may have expired", func() bool { return !b.coordinator.Session().Valid })
		begin := time.Now()
		b.stop(t)
		if took := time.Since(begin); took != 0 {
			t.Errorf("stopped after %v", took)
		}
	})
}
