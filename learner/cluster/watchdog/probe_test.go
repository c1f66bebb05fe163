package watchdog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestOnlyUnansweredCallsCauseProbes(t *testing.T) {
	for _, tc := range []struct {
		name   string
		err    error
		probes int64
	}{
		{"a result", nil, 0},
		{"an error of the peer", fmt.Errorf("get_diff: %w", new(rpc.RemoteError)), 0},
		{"a canceled call", context.Canceled, 0},
		{"a broken connection", io.EOF, 2},
	} {
		simulate(t, func(t *testing.T, r *rig) {
			r.start()
			r.failCall(tc.err)
			pass(time.Minute)
			if got := r.dials.Load(); got != tc.probes {
				t.Errorf("%s has caused %d probes, want %d", tc.name, got, tc.probes)
			}
		})
	}
}

func TestSlowCallEndsWhenItsPeerWithdraws(t *testing.T) {
	for _, tc := range []struct {
		name  string
		port  int
		cause string
		want  error
	}{
		{"the called peer has withdrawn", peerA, "its disk hangs", context.Canceled},
		{"another peer has withdrawn", peerB, "its disk hangs", nil},
		{"the called peer only reports", peerA, "", nil},
	} {
		simulate(t, func(t *testing.T, r *rig) {
			r.start()
			report := healthy(tc.port)
			report.Withdrawn = tc.cause
			_, err := r.Call(t.Context(), identity(peerA).Addr(), func(ctx context.Context) ([]byte, error) {
				r.putReport(report)
				wait.Sleep(ctx, 5*time.Second)
				return nil, ctx.Err()
			})
			if !errors.Is(err, tc.want) || r.dials.Load() == 0 {
				t.Errorf("%s: the call returned %v after %d probes, want %v and some probes", tc.name, err, r.dials.Load(), tc.want)
			}
		})
	}
}

func TestNilWatchdogPassesCallsOn(t *testing.T) {
	var w *Watchdog
	_, err := w.Call(t.Context(), "", func(context.Context) ([]byte, error) { return nil, io.EOF })
	if !errors.Is(err, io.EOF) || w.Withdrawn() != "" {
		t.Errorf("Call returned %v and Withdrawn %q, want the call's error and no cause", err, w.Withdrawn())
	}
}

func TestNilWatchdogHasNoMetrics(t *testing.T) {
	var w *Watchdog
	w.Metrics(func(*metrics.Metric, float64, ...string) { t.Error("a metric was reported") })
}

func TestCheckProbesThePeers(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.serve(self, r.Watchdog)
		client := nettest.Client(t, identity(self).Addr())
		expect := func(when string, unreachable int) (failure string) {
			t.Helper()
			result, err := client.CallArgs(t.Context(), health.CheckMethod)
			r.must(err)
			text := mpack.NewReader(result)
			report, err := health.Parse(identity(self), mpack.Decode(&text).Raw())
			r.must(err)

			if len(report.Unreachable) != unreachable {
				t.Errorf("%s, the unreachable peers are %v, want %d", when, report.Unreachable, unreachable)
			}
			return report.Unreachable[identity(peerA).Addr()]
		}

		began := time.Now()
		expect("before Start", 0)
		if waited := time.Since(began); waited != 0 {
			t.Errorf("before Start, the check has waited %v for probes", waited)
		}

		for _, port := range []int{peerA, peerB} { // so that only the registrations name the peers
			r.must(r.others.Delete(t.Context(), reportNode(port)))
		}
		r.start()
		r.dropped.Store(true)
		if got, want := expect("while packets are dropped", 2), rpc.ErrTimeout.Error(); got != want {
			t.Errorf("the failure is %q, want %q", got, want)
		}
		r.refused.Store(true)
		pass(3 * time.Second)
		if got, want := expect("while connections are refused", 2), syscall.ECONNREFUSED.Error(); got != want {
			t.Errorf("the failure is %q, want only %q, which does not change with the local port", got, want)
		}
	})
}

func TestIdleServerProbesItsDisk(t *testing.T) {
	for _, tc := range []struct {
		name           string
		model, machine string // of the server that reports
		disk           health.Disk
		want           bool
	}{
		{"a peer's disk is slow", name, "elsewhere", health.Slow, true},
		{"a disk of this machine hangs", "other", healthy(self).Machine, health.Hung, true},
		{"a disk of this machine is only slow", "other", healthy(self).Machine, health.Slow, false},
		{"an unrelated disk hangs", "other", "elsewhere", health.Hung, false},
	} {
		simulate(t, func(t *testing.T, r *rig) {
			r.Member.Dir = t.TempDir()
			r.start()
			report := healthy(peerA)
			report.Name, report.Machine, report.Disk = tc.model, tc.machine, tc.disk
			r.putReport(report)
			if probed := r.writesWithin(probePeriod / 2); probed != tc.want {
				t.Errorf("%s: probed is %t, want %t", tc.name, probed, tc.want)
			}
		})
	}
}

// writesWithin reports whether the server writes to its disk between the last such call, or its start, and the end of d.
func (r *rig) writesWithin(d time.Duration) bool {
	pass(d)
	before := r.lastWrite
	r.lastWrite = r.Member.Writes.Begin() // writes are numbered in order
	r.Member.Writes.End(r.lastWrite)
	return r.lastWrite > before+1
}

func TestWithdrawnServerProbesItsDisk(t *testing.T) {
	for _, dir := range []string{t.TempDir(), ""} {
		simulate(t, func(t *testing.T, r *rig) {
			r.Member.Dir = dir
			r.start()
			r.withdraw()()
			r.writesWithin(0)
			if probed := r.writesWithin(2 * probePeriod); probed != (dir != "") {
				t.Errorf("with the directory %q, probed is %t", dir, probed)
			}
		})
	}
}

func TestCheckWaitsForTheDisk(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		files.Hang.Store(new(func(string) { wait.Sleep(t.Context(), time.Minute) }))
		defer files.Hang.Store(nil)
		r.Member.Dir = t.TempDir()
		r.start()
		r.check(t.Context())
		if got := r.report().Disk; got != health.Slow {
			t.Errorf("after the check, the disk is %q, want %q", got, health.Slow)
		}
	})
}

func TestCheckOfAHealthyServerEndsEarly(t *testing.T) {
	simulate(t, func(t *testing.T, r *rig) {
		r.Member.Dir = t.TempDir()
		r.start()

		began := time.Now()
		r.check(t.Context())
		if waited := time.Since(began); waited >= probePeriod {
			t.Errorf("the check has waited %v, although the peers and the disk answer at once", waited)
		}
	})
}
