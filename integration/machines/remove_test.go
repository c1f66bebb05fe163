package machines

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// everyEngine has a model of each engine, named after its type, and calls them through one gateway at a time.
type everyEngine struct {
	t       *testing.T
	ledgers []*ledgertest.Ledger
	gateway atomic.Pointer[rpc.Client]
}

func (x *everyEngine) use(m *harness.Machine) {
	c := rpc.NewClient(m.IP+":9197", rpc.ClientOptions{Timeout: harness.Timeout})
	x.t.Cleanup(func() { c.Close() })
	x.gateway.Store(c)
}

func (x *everyEngine) call(l *ledgertest.Ledger) ledgertest.Call {
	return func(method string, args ...any) (goldentest.Value, error) {
		result, err := x.gateway.Load().CallArgs(context.Background(), method, append([]any{l.Type}, args...)...)
		if err != nil {
			return nil, err
		}
		return goldentest.Decode(result)
	}
}

// run updates and reads all models until stop is called. A call may fail, but no answer may be wrong.
func (x *everyEngine) run() (stop func()) {
	ctx, cancel := context.WithCancel(x.t.Context())
	var clients sync.WaitGroup
	failures := make([][]error, len(x.ledgers))
	for i, l := range x.ledgers {
		clients.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(150 * time.Millisecond) {
				if err := l.Update(x.call(l)); err != nil {
					failures[i] = append(failures[i], err)
				}
				to := rand.N(l.Visible() + 1)
				if wrong, _ := l.Wrong(x.call(l), max(to-4, 0), to); len(wrong) > 0 {
					x.t.Errorf("%s has answered wrongly for %v", l.Type, wrong)
					return
				}
			}
		})
	}
	stop = sync.OnceFunc(func() { cancel(); clients.Wait() })
	x.t.Cleanup(func() { // after the reason why the test has failed
		stop()
		for i, errs := range failures {
			x.t.Logf("%s: %d updates have failed: %v", x.ledgers[i].Type, len(errs), errs)
		}
	})
	return stop
}

// complete demands that the models count all updates so far, after a backup has made their servers mix.
func (x *everyEngine) complete(m *harness.Machine) {
	x.t.Helper()
	var counts []int
	for _, l := range x.ledgers {
		counts = append(counts, l.Len())
	}
	m.Run(x.t, "jubatus", "cluster", "backup", "all.tar")
	for i, l := range x.ledgers {
		if wrong, err := l.Wrong(x.call(l), 0, counts[i]); len(wrong) > 0 || err != nil || counts[i] == 0 {
			x.t.Fatalf("%s: of %d updates, %v do not count once: %v", l.Type, counts[i], wrong, err)
		}
		l.Share(counts[i])
	}
}

// All machines are replaced under load, and nothing is lost. A backup then restores every model in one step.
func TestMachinesAreReplaced(t *testing.T) {
	need.System(t)
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartNetwork(t, 3)
	options := []string{"--certificate_lifetime=2160h", "--replace_after=10m", "--plain=" + harness.OutsideIP + "/32=write"}
	old := slices.Clone(x.Machines)
	join := old[0].Up(t, options...)
	old[0].Refuses(t, "no other machine would be left", "machine", "remove", "--yes", old[0].IP)
	for _, m := range old[1:] {
		join = m.Up(t, append(join, options...)...)
	}
	load := &everyEngine{t: t}
	for _, e := range ledgertest.Engines {
		load.ledgers = append(load.ledgers, &ledgertest.Ledger{Engine: e})
		old[0].Run(t, "jubatus", "model", "create", e.Type, "--type", e.Type, "--servers", "2", "--config", harness.WriteFile(t, "c.json", e.Config))
	}
	old[0].Refuses(t, "is running", "machine", "remove", "--yes", "--gone", old[1].IP)
	load.use(old[2])
	stop := load.run()

	var fresh []*harness.Machine
	for i, leaving := range old {
		m := x.Add(t)
		join = m.Up(t, append(join, options...)...)
		fresh = append(fresh, m)
		load.use(m)
		from := []*harness.Machine{leaving, m, fresh[0]}[i]
		from.Run(t, "jubatus", "machine", "remove", "--yes", leaving.IP)
		leaving.Kill(t)
		m.Run(t, "jubatus", "cluster", "check")
		load.complete(m)
	}
	stop()
	load.complete(fresh[0])
	var listed []struct{ Address, State, Member string }
	if out := fresh[1].Run(t, "jubatus", "machine", "list", "--format", "json"); json.Unmarshal([]byte(out), &listed) != nil || len(listed) != 3 {
		t.Fatal(out)
	}
	for i, m := range listed {
		if m.Address != fresh[i].IP || m.State != "running" || m.Member != "voter" {
			t.Errorf("the machine %s is listed as %v", fresh[i].IP, m)
		}
	}

	for _, m := range fresh {
		m.Kill(t)
	}
	last := x.Add(t)
	next := x.Add(t)
	next.Up(t, append(last.Up(t, options...), options...)...)
	load.use(next)
	poll.Until(t, "the new cluster is complete", func() bool { return last.Command(t.Context(), "jubatus", "cluster", "check").Run() == nil })
	last.Run(t, "jubatus", "cluster", "restore", fresh[0].Dir+"/all.tar")
	load.complete(last)
	if out := last.Run(t, "jubatus", "machine", "list", "--format", "json"); json.Unmarshal([]byte(out), &listed) != nil || len(listed) != 2 {
		t.Errorf("the new cluster does not list its two machines only: %s", out)
	}
}
