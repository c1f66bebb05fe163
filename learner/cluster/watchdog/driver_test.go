package watchdog

import (
	"io"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// addAbsentMembers makes the two peers a minority.
func addAbsentMembers(m *manifest.Manifest) {
	m.Roster["x"], m.Roster["y"] = manifest.Member{Disk: true}, manifest.Member{Disk: true}
}

func TestServerWithAHungDisk(t *testing.T) {
	for _, tc := range []struct {
		name      string
		setUp     func(*rig) // also starts the watchdog
		withdraws bool
	}{
		{"withdraws from healthy peers", (*rig).start, true},
		{"ignores the faults of other models", func(r *rig) {
			report := healthy(stranger)
			report.Name, report.Disk = "other", health.Hung
			r.putReport(report)
			r.start()
		}, true},
		{"does not rely on its cached manifest", func(r *rig) {
			r.changeManifest(addAbsentMembers)
			r.start()
			r.changeManifest(func(m *manifest.Manifest) { *m = m.Forget("x").Forget("y") })
		}, true},
		{"stays if another disk is slow", func(r *rig) {
			r.putDisk(peerA, health.Slow)
			r.start()
		}, false},
		{"stays if its client cannot end a session", func(r *rig) {
			r.Coordinator.Attach(struct{ coord.Coordinator }{r.client})
			r.start()
		}, false},
		{"stays if a peer fails just before the claim", func(r *rig) {
			r.client.beforeClaim = func() { r.putDisk(peerA, health.Hung) }
			r.start()
		}, false},
		{"stays if the roster grows just before the claim", func(r *rig) {
			r.client.beforeClaim = func() { r.changeManifest(addAbsentMembers) }
			r.start()
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			simulate(t, func(t *testing.T, r *rig) {
				tc.setUp(r)
				r.hangDisk()
				pass(4 * time.Second)
				r.expectWithdrawn("before the fault is confirmed", false)
				pass(10 * time.Second)
				r.expectWithdrawn("after the fault is confirmed", tc.withdraws)

				if report, _ := r.ownReport(); report.Disk != health.Hung || report.Withdrawn != r.Withdrawn() {
					t.Errorf("the stored report is %+v, want a hung disk and the cause %q", report, r.Withdrawn())
				}
				if r.exists(claimNode) {
					t.Error("the claim remains, so no other server can withdraw")
				}
			})
		})
	}
}

func TestOnlyOneServerDecidesAtATime(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.put(claimNode, nil)
		r.start()
		r.hangDisk()
		pass(10 * time.Second)
		r.expectWithdrawn("while another server has the claim", false)

		r.must(r.others.Delete(t.Context(), claimNode))
		pass(time.Second)
		r.expectWithdrawn("after that server has released it", true)
	})
}

func TestClaimIsReleasedAfterAFailedAttempt(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.client.keepsNodes.Store(true)
		r.client.beforeClaim = func() { r.putDisk(peerA, health.Hung) } // so that the server claims, but does not withdraw
		r.start()
		r.hangDisk()
		pass(8 * time.Second)
		if !r.exists(claimNode) {
			t.Fatal("there is no claim, although it cannot be deleted")
		}

		r.client.keepsNodes.Store(false)
		pass(2 * time.Second)
		if r.exists(claimNode) {
			t.Error("the claim remains, so no other server can withdraw")
		}
	})
}

func TestShortFaultsDoNotAddUp(t *testing.T) {
	for _, keepsReport := range []bool{false, true} {
		simulate(t, func(t *testing.T, r *rig) {
			r.client.keepsNodes.Store(keepsReport)
			r.start()
			for range 2 {
				r.refused.Store(true)
				r.failCall(io.EOF)
				pass(probePeriod / 2)
				r.expectWithdrawn("during a short fault", false)
				r.refused.Store(false)
				pass(5 * time.Second)
				if _, found := r.ownReport(); found != keepsReport {
					t.Fatalf("after the fault, there is a report: %t, want %t", found, keepsReport)
				}
			}
		})
	}
}

func TestServerStaysAwayWhileItsLinksAreCut(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.refused.Store(true)
		r.failCall(io.EOF)
		pass(20 * time.Second)
		r.expectWithdrawn("without links", true)
		if n := r.returns.Load(); n != 0 {
			t.Errorf("the server has returned %d times during the fault", n)
		}

		r.refused.Store(false)
		pass(10 * time.Second)
		r.expectWithdrawn("after the repair", false)
	})
}

func TestProbationDoublesAfterARelapse(t *testing.T) {
	const slowMemory = 3 * time.Second // for which a disk counts as slow after its last slow write
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		for i, probation := range []time.Duration{5 * time.Second, 10 * time.Second} {
			r.withdraw()()
			pass(slowMemory + probation - time.Second)
			r.expectWithdrawn("on probation", true)
			pass(3 * time.Second)
			r.expectWithdrawn("after the probation", false)
			if n := r.returns.Load(); n != int64(i+1) {
				t.Errorf("Returning was called %d times, want %d", n, i+1)
			}
		}
	})
}

func TestWithdrawnServerWhosePeersHaveStopped(t *testing.T) {
	want := func(nextConfig, stored string) func(*rig) {
		return func(r *rig) {
			r.put(coord.ConfigPath(typ, name), []byte(stored))
			r.must(wanted.Update(r.t.Context(), r.others, func(record *wanted.Record) error {
				record.Models[name] = wanted.Model{ID: "model", Type: typ, NextConfig: nextConfig}
				return nil
			}))
		}
	}
	const otherConfig = `{"method": "AROW"}`
	for _, tc := range []struct {
		name    string
		change  func(*rig)
		returns bool
	}{
		{"returns in spite of its fault", func(*rig) {}, true},
		{"returns to a wanted model", want("", ownConfig), true},
		{"returns if no agent will restart it with the new configuration", func(r *rig) {
			r.put(coord.ConfigPath(typ, name), []byte(otherConfig))
		}, true},
		{"stays away from a paused model", want(otherConfig, ownConfig), false},
		{"stays away from a reconfigured model", want("", otherConfig), false},
		{"stays away during a hold", func(r *rig) { r.changeManifest(func(m *manifest.Manifest) { m.Hold = "file" }) }, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			simulate(t, func(t *testing.T, r *rig) {
				r.start()
				r.withdraw()
				tc.change(r)
				r.stopPeers()
				pass(4 * time.Second)
				r.expectWithdrawn("as the last server", !tc.returns)
			})
		})
	}
}

func TestLongOutageEndsAWithdrawal(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.withdraw()
		for range 2 {
			r.client.Cut()
			pass(outageLimit - 2*time.Second)
			r.client.Heal()
			pass(2 * time.Second)
		}
		if n := r.returns.Load(); n != 0 {
			t.Fatalf("the server has returned %d times during short outages", n)
		}

		r.client.Cut()
		pass(outageLimit + 2*time.Second)
		if cause, n := r.Withdrawn(), r.returns.Load(); cause != "" || n != 1 {
			t.Errorf("after a long outage, the cause is %q and the server has returned %d times, want one return", cause, n)
		}
	})
}

func TestHealthyServerIsSilent(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.putReport(healthy(self))
		r.start()
		if _, found := r.ownReport(); found {
			t.Error("the report of an earlier process remains")
		}

		calls := r.fake.Calls()
		pass(time.Minute)
		if calls, dials := r.fake.Calls()-calls, r.dials.Load(); calls != 0 || dials != 0 {
			t.Errorf("the server has made %d calls to the coordination service and %d probes, want none", calls, dials)
		}
	})
}

func TestOnlyServerReportsItsDiskOnceThatHangs(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.stopPeers()
		r.changeManifest(func(m *manifest.Manifest) { *m = m.Forget(healthy(peerA).ID).Forget(healthy(peerB).ID) })
		r.start()

		end := r.hangDisk()
		pass(2 * time.Second)
		if report, found := r.ownReport(); found {
			t.Errorf("a slow disk has caused the report %+v", report)
		}
		pass(4 * time.Second)
		if report, _ := r.ownReport(); report.Disk != health.Hung {
			t.Errorf("the report is %+v, want a hung disk", report)
		}
		end()
		pass(5 * time.Second)
		if report, found := r.ownReport(); found {
			t.Errorf("the report %+v remains after the fault", report)
		}
	})
}

func TestServerReportsWhileAPeerHasAFault(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.dropped.Store(true)
		r.putDisk(peerA, health.Slow)
		pass(health.ProbeLimit - time.Millisecond)
		if report, found := r.ownReport(); found {
			t.Errorf("the report %+v vouches for links that were not tried", report)
		}

		pass(time.Second)
		if report, _ := r.ownReport(); len(report.Unreachable) != 2 || !report.Standby {
			t.Errorf("the report is %+v, want a standby with two unreachable peers", report)
		}
		r.dropped.Store(false)
		pass(3 * time.Second)
		writes := r.fake.Writes()
		pass(10 * time.Second)
		if n := r.fake.Writes() - writes; n != 0 {
			t.Errorf("the unchanged report was written %d times", n)
		}
	})
}

func TestSlowDiskIsReportedIfThereAreOtherServers(t *testing.T) {
	for name, change := range map[string]func(*rig){
		"members that are away": (*rig).stopPeers,
		"servers outside the roster": func(r *rig) {
			r.changeManifest(func(m *manifest.Manifest) { *m = m.Forget(healthy(peerA).ID).Forget(healthy(peerB).ID) })
		},
	} {
		simulate(t, func(t *testing.T, r *rig) {
			change(r)
			r.start()
			r.hangDisk()
			pass(2 * time.Second)
			if report, _ := r.ownReport(); report.Disk != health.Slow {
				t.Errorf("with %s, the report is %+v, want a slow disk", name, report)
			}
		})
	}
}

func TestWithdrawnServerDoesNotRelyOnItsCaches(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		r.refused.Store(true)
		r.failCall(io.EOF)
		pass(5 * time.Second)
		r.changeManifest(func(m *manifest.Manifest) { m.Hold = "file" })
		r.stopPeers()
		pass(4 * time.Second)

		r.expectWithdrawn("during a hold", true)
		if report, _ := r.ownReport(); len(report.Unreachable) != 0 {
			t.Errorf("the report accuses servers that have stopped: %v", report.Unreachable)
		}
	})
}

func TestProbationStaysShortAfterAForcedReturn(t *testing.T) {
	const slowMemory, firstProbation = 3 * time.Second, 5 * time.Second
	simulate(t, func(t *testing.T, r *rig) {
		r.start()
		end := r.withdraw()
		r.stopPeers()
		pass(4 * time.Second)
		r.expectWithdrawn("as the last server", false)

		for _, port := range []int{peerA, peerB} {
			r.put(coord.NodePath(typ, name, identity(port)), nil)
			r.put(coord.ActivePath(typ, name, identity(port)), nil)
			r.putReport(healthy(port))
		}
		pass(4 * time.Second)
		r.expectWithdrawn("after the peers have restarted", true)

		end()
		pass(slowMemory + firstProbation + 2*time.Second)
		r.expectWithdrawn("after the first probation", false)
	})
}
