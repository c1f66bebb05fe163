package diagnosis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestFaults(t *testing.T) {
	const cut, left = addrA + " cannot reach " + addrB + " (timeout)", addrB + " has withdrawn: a cause"
	missesB := health.Report{Server: serverA.Identity, Unreachable: map[string]string{addrB: "timeout"}}
	runs := health.Report{Server: serverB.Identity}
	hangs := health.Report{Server: serverB.Identity, Disk: health.Hung}
	withdrawn := health.Report{Server: serverB.Identity, Machine: "b", Withdrawn: "a cause"}

	for name, test := range map[string]struct {
		reports            health.Reports
		registered, active int
		answer             answer // of b, unless it is healthy
		state              string
		warnings           []string
	}{
		"a cut link":    {health.Reports{missesB, runs}, 2, 2, answer{}, Ready, []string{cut}},
		"a killed peer": {health.Reports{missesB}, 2, 2, answer{}, Ready, nil},
		"a hung disk":   {health.Reports{hangs}, 2, 2, answer{}, Ready, []string{"writes to the disk of " + addrB + " hang"}},
		"never active":  {health.Reports{missesB, runs}, 2, 0, answer{}, "starting servers: " + cut, []string{cut}},
		"withdrawn":     {health.Reports{missesB, withdrawn}, 1, 1, answer{}, Ready, []string{cut, left}},
		"returned":      {health.Reports{withdrawn}, 2, 2, answer{}, Ready, nil},
		"none is left":  {health.Reports{withdrawn}, 1, 0, answer{}, "starting servers: " + left, []string{left}},
		"only in its status": {
			nil, 1, 1, answer{status: map[string]string{"server_id": "b", "withdrawn": "a cause"}}, Ready, []string{left},
		},
		"unreachable from here": {
			health.Reports{withdrawn}, 1, 1, answer{err: errors.New("timeout")}, addrB + " is running, but does not answer: timeout", []string{left},
		},
	} {
		o := healthy()
		o.Model = wanted.Model{ID: "id", Servers: 2, Machines: map[string]int{"a": 1, "b": 1}}
		o.machines = []wanted.Machine{{Name: "a"}, {Name: "b"}}
		o.reports = test.reports
		o.registered = o.registered[:test.registered]
		o.actives = o.actives[:test.active]
		if test.answer.asked() {
			o.answers[addrB] = test.answer
		}

		var warnings []string
		for _, fault := range o.faults() {
			warnings = append(warnings, strings.TrimPrefix(fault.What, "classifier/my spam: "))
		}
		if o.State() != test.state || !slices.Equal(warnings, test.warnings) {
			t.Errorf("%s: got %q and %q, want %q and %q", name, o.State(), warnings, test.state, test.warnings)
		}

		problems := diagnose([]Observation{o})
		forgets := slices.ContainsFunc(problems, func(f finding) bool { return strings.Contains(f.Do, "forget") })
		if (len(problems) == 0) != (test.state == Ready) || forgets {
			t.Errorf("%s: the check finds %v", name, problems)
		}
	}
}

// A server that was stopping when its disk began to hang has withdrawn only in its status. Its agent hangs, too.
func TestAWithdrawnServerOfAStalledAgentIsExcusedOnce(t *testing.T) {
	o := healthy()
	o.Model = wanted.Model{ID: "id", Servers: 2, Machines: map[string]int{"a": 1, "b": 1}}
	o.machines = []wanted.Machine{{Name: "a"}, {Name: "b", Agent: "10.0.0.2:9198", Stalled: true}}
	o.registered = o.registered[:1]
	o.actives = o.actives[:1]
	o.answers[addrB] = answer{status: map[string]string{"server_id": "b", "withdrawn": "a cause"}}

	if unready := o.Unready(); unready != "" {
		t.Errorf("a command would wait for %q", unready)
	}
}

// disk is a server whose disk is slow until some time, and then has another condition.
type disk struct {
	slowUntil time.Time
	then      health.Disk
}

func (d disk) Call(context.Context, string, string, ...any) ([]byte, error) {
	report := health.Report{Disk: d.then}
	if time.Now().Before(d.slowUntil) {
		report.Disk = health.Slow
	}
	return mpack.AppendRaw(nil, report.Text()), nil
}

func TestProbeWaitsForASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			slow, took time.Duration
			then, want health.Disk
		}{
			{0, 0, "", ""},
			{3 * time.Second, 3 * time.Second, health.Hung, health.Hung},
			{time.Hour, 4200 * time.Millisecond, "", health.Slow},
		} {
			start := time.Now()
			report, err := probeServer(t.Context(), disk{start.Add(test.slow), test.then}, serverA.Identity)
			if took := time.Since(start); err != nil || report.Disk != test.want || took != test.took {
				t.Errorf("%+v: got %q after %v: %v", test, report.Disk, took, err)
			}
		}
	})
}

func TestAgentPublishesItsLackOfFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		defer c.Close()
		if err := coord.CreateDirs(t.Context(), c, coord.Root); err != nil {
			t.Fatal(err)
		}

		open := make(chan uint64)
		go WatchFiles(t.Context(), c, serverA.Identity, func() activity.Vitals { return activity.Vitals{Files: <-open, MaxFiles: 100} })

		for _, step := range []struct {
			open   uint64
			faults int
		}{{10, 0}, {100, 1}, {95, 1}, {10, 0}} {
			open <- step.open
			synctest.Wait()
			if faults, err := filesFaults(t.Context(), c); err != nil || len(faults) != step.faults {
				t.Errorf("with %d open files: %v, %v", step.open, faults, err)
			}
		}
	})
}

func TestAFailingHolderIsAFault(t *testing.T) {
	o := healthy()
	o.answers[addrA].status["holder_error"] = "of a cause"

	faults := o.faults()
	if len(faults) != 1 || !strings.HasSuffix(faults[0].What, addrA+" refuses updates, because of a cause") {
		t.Errorf("the faults are %v", faults)
	}
}
