package watchdog

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

var (
	listReports  = request{"List", health.Path}
	listServers  = request{"Children", coord.NodesPath(typ, name)}
	readManifest = request{"Get", coord.LowWaterMarkPath(typ, name)}
)

func TestAttemptToWithdraw(t *testing.T) {
	fail := func(req request) func(*rig) { return func(r *rig) { r.client.failing.Store(&req) } }
	for _, tc := range []struct {
		name      string
		setUp     func(*rig)
		withdraws bool
		want      error
	}{
		{"succeeds", func(*rig) {}, true, nil},
		{"is no failure if another server has the claim", func(r *rig) { r.put(claimNode, nil) }, false, nil},
		{"fails without the claim", fail(request{"Create", claimNode}), false, errInjected},
		{"fails without the reports", fail(listReports), false, errInjected},
		{"fails without the list of servers", fail(listServers), false, errInjected},
		{"fails without the manifest", fail(readManifest), false, errInjected},
	} {
		t.Run(tc.name, func(t *testing.T) {
			simulate(t, func(t *testing.T, r *rig) {
				r.register() // the watchdog does not start, because its driver would compete with that of the test
				r.hangDisk()
				pass(4 * time.Second)
				r.putReport(r.report())
				tc.setUp(r)

				if err := newDriver(r.Watchdog).withdraw(t.Context(), r.report()); !errors.Is(err, tc.want) {
					t.Errorf("withdraw returned %v, want %v", err, tc.want)
				}
				synctest.Wait()
				r.expectWithdrawn("after the attempt", tc.withdraws)
			})
		})
	}
}

func TestRequestThatKeepsFailingEndsAWithdrawal(t *testing.T) {
	for _, req := range []request{listReports, listServers, readManifest, {"Create", health.Path}, {"Create", reportNode(self)}} {
		simulate(t, func(t *testing.T, r *rig) {
			r.start()
			r.withdraw()
			r.client.failing.Store(&req)
			r.must(r.others.Delete(t.Context(), reportNode(self))) // so that the server has to create it

			pass(outageLimit - time.Second)
			if n := r.returns.Load(); n != 0 {
				t.Errorf("%v: the server has returned %d times before the limit", req, n)
			}
			pass(2 * time.Second)
			if n := r.returns.Load(); n != 1 {
				t.Errorf("%v: the server has returned %d times after the limit, want once", req, n)
			}
		})
	}
}

func TestClaimIsReleasedAfterTheFaultHasEnded(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.client.failing.Store(&request{"Delete", claimNode})
		r.client.beforeClaim = func() { r.putDisk(peerA, health.Hung) } // so that the server claims, but does not withdraw
		r.start()
		end := r.hangDisk()
		pass(8 * time.Second)

		end()
		r.putReport(healthy(peerA))
		pass(time.Minute)
		if !r.exists(claimNode) {
			t.Fatal("there is no claim, although it cannot be deleted")
		}

		r.client.failing.Store(nil)
		pass(stepPeriod)
		if r.exists(claimNode) {
			t.Error("the claim remains, so no other server can withdraw")
		}
	})
}

func TestServerWithoutAReportDeletesNone(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.client.failing.Store(&request{"Delete", reportNode(self)})
		r.start()
		if n := r.client.failures.Load(); n != 0 {
			t.Errorf("the server has tried %d times to delete a report that does not exist", n)
		}
	})
}

func TestUnusableConfigurationDoesNotKeepTheLastServerAway(t *testing.T) {
	path := coord.ConfigPath(typ, name)
	for _, tc := range []struct {
		name, stored string
		failing      *request
	}{
		{"unreadable", `{"method": "AROW"}`, &request{"Get", path}},
		{"invalid", "{", nil},
	} {
		simulate(t, func(t *testing.T, r *rig) {
			r.start()
			r.withdraw()
			r.put(path, []byte(tc.stored))
			r.must(wanted.Update(t.Context(), r.others, func(record *wanted.Record) error {
				record.Models[name] = wanted.Model{ID: "model", Type: typ}
				return nil
			}))
			r.client.failing.Store(tc.failing)

			r.stopPeers()
			pass(4 * time.Second)
			r.expectWithdrawn("with an "+tc.name+" configuration", false)
		})
	}
}

func TestFaultyServerProbesItsPeersDuringAnOutage(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.client.Cut()
		defer r.client.Heal()

		r.hangDisk()
		pass(2 * time.Second)
		if r.dials.Load() == 0 {
			t.Error("the probes wait for the coordination service")
		}
	})
}

func TestInterruptedProbesAccuseNoPeer(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.dropped.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), health.ProbeLimit/2)
		defer cancel()

		r.probePeers(ctx)
		if unreachable, dials := r.report().Unreachable, r.dials.Load(); len(unreachable) != 0 || dials != 2 {
			t.Errorf("after %d probes, the unreachable peers are %v, want 2 probes and none", dials, unreachable)
		}
	})
}
