package cluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	tables "github.com/jubatus/jubatus-go/rpc/service"
)

// However the processes of a cluster whose servers have state directories are killed, each
// answered call is counted once, and each other one once or not at all.
func TestTortureKills(t *testing.T) {
	need.CI(t)
	t.Parallel()
	torture := need.Torturing()
	if !torture {
		need.NoRace(t, harness.LongScenario)
	}
	for i, s := range countingEngines(t, torture) {
		for seed := range killSeeds() {
			t.Run(fmt.Sprintf("%s/seed=%d", s.name, seed), func(t *testing.T) {
				if i > 0 && !torture {
					need.System(t)
				}
				t.Parallel()
				newKilled(t, s, seed).test(t)
			})
		}
	}
}

// killSeeds returns the number of clusters to test with each engine.
func killSeeds() uint64 {
	if need.Torturing() {
		return 10
	}
	return 1
}

// tally has how often something may be in a model: as often as it was in answered calls, and in
// all calls that may have been executed.
type tally struct {
	mu          sync.Mutex
	least, most map[string]int
}

func (x *tally) add(names []string, answered bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, name := range names {
		x.most[name]++
		if answered {
			x.least[name]++
		}
	}
}

// check compares a model with the tally.
func (x *tally) check(t *testing.T, who string, got map[string]int) {
	t.Helper()
	names := maps.Clone(x.most)
	maps.Copy(names, got)
	wrong := 0
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if n := got[name]; n < x.least[name] || n > x.most[name] {
			if wrong++; wrong <= 10 {
				t.Errorf("%s: %s is counted %d times, want %d to %d", who, name, n, x.least[name], x.most[name])
			}
		}
	}
	if wrong > 0 {
		t.Errorf("%s: %d of %d counts are wrong", who, wrong, len(names))
	}
}

// killed is a cluster whose processes are killed and started again.
type killed struct {
	*harness.Group
	countingEngine
	random  *rand.Rand
	files   string   // directory of all files
	options []string // of servers
	tally   tally

	answered, unanswered atomic.Int64 // calls; the latter may have been executed
}

// proxyNumber is the number of the proxy. Those of servers are below it.
const proxyNumber = 3

func newKilled(t *testing.T, s countingEngine, seed uint64) *killed {
	dir := t.TempDir()
	random := rand.New(rand.NewPCG(seed, 1))
	k := &killed{
		countingEngine: s, random: random, files: dir,
		options: []string{"-f", harness.WriteFile(t, "config.json", s.config), "-s", "1", "-i", fmt.Sprint(10 + random.IntN(200))},
		tally:   tally{least: map[string]int{}, most: map[string]int{}},
	}
	k.Group = &harness.Group{Name: "test", Location: []string{
		"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), "--coord_dir", filepath.Join(dir, "coord"), "-Z", harness.Seconds(sessionTimeout),
	}}
	for range proxyNumber {
		k.Servers = append(k.Servers, &harness.Server{Addr: porttest.Addr(t)})
	}
	k.Proxy = &harness.Server{Addr: porttest.Addr(t)}
	t.Cleanup(func() { // after all others were killed, and before the files are deleted
		poll.Until(t, "the coordination service has ended", func() bool { return len(k.coordination(t)) == 0 })
	})
	return k
}

// process returns a server or the proxy.
func (k *killed) process(i int) *harness.Server {
	if i == proxyNumber {
		return k.Proxy
	}
	return k.Servers[i]
}

// begin starts a process without waiting for it.
func (k *killed) begin(t *testing.T, i int) {
	t.Helper()
	s := k.process(i)
	host, port, _ := strings.Cut(s.Addr, ":")
	args := append([]string{"-b", host, "-p", port}, k.Location...)
	if i == proxyNumber {
		s.Program = harness.Launch(t, "juba"+k.typ+"_proxy", harness.LongTimeout(args)...)
		return
	}
	s.ModelDir = k.files
	args = append(args, "-n", k.Group.Name, "-d", s.ModelDir, "--state", filepath.Join(k.files, fmt.Sprint("state", i)))
	s.Program = harness.Launch(t, "juba"+k.typ, harness.LongTimeout(append(args, k.options...))...)
}

// ready waits until all processes run and all servers are active.
func (k *killed) ready(t *testing.T) {
	t.Helper()
	poll.Until(t, "all processes are ready", func() bool {
		all := true
		for i := range proxyNumber + 1 {
			all = k.runs(t, i) && all
		}
		return all
	})
}

// runs reports whether a process is ready. If it has ended because the coordination service was
// killed while it started, runs starts it again, as an agent would.
func (k *killed) runs(t *testing.T, i int) bool {
	t.Helper()
	p, ready := k.process(i).Program, "active created: "
	if i == proxyNumber {
		ready = "start listening at port"
	}
	select {
	case <-p.Done:
		if out := p.Out.String(); !strings.Contains(out, "no session") && !strings.Contains(out, "cannot connect zk") {
			t.Fatalf("a process has ended:\n%s", out)
		}
		k.begin(t, i)
		return false
	default:
		return strings.Contains(p.Out.String(), ready)
	}
}

func (k *killed) test(t *testing.T) {
	k.run(t, func(pool *rpc.Pool, client int, random *rand.Rand, n int) {
		k.call(t, pool, uint64(client), k.update(random, fmt.Sprintf("c%dn%d", client, n)))
	})
	k.check(t)
}

const killedClients = 4

// run kills and restarts processes while clients make calls, which they number from 0.
func (k *killed) run(t *testing.T, call func(pool *rpc.Pool, client int, random *rand.Rand, n int)) {
	for i := range proxyNumber + 1 {
		k.begin(t, i)
	}
	k.ready(t)
	proxy := k.Proxy.Client(t, k.Group.Name)
	poll.Until(t, "the proxy calls all servers", func() bool {
		all, err := proxy.Try("get_status")
		return err == nil && len(all.(goldentest.Map)) == len(k.Servers)
	})
	if k.prepare != nil {
		k.prepare(proxy)
	}

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{Timeout: harness.Timeout}, Conns: killedClients})
	defer pool.Close()
	for i := range killedClients {
		random := rand.New(rand.NewPCG(k.random.Uint64(), 0))
		clients.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				call(pool, i, random, n)
				time.Sleep(time.Duration(random.IntN(4)) * time.Millisecond)
			}
		})
	}
	for range 5 {
		time.Sleep(k.pause(k.pause(3 * time.Second)))
		k.disturb(t)
	}
	k.ready(t)
	stop()
	clients.Wait()
	k.share(t)
}

// pause returns a random time.
func (k *killed) pause(most time.Duration) time.Duration {
	return time.Duration(k.random.Int64N(int64(most) + 1))
}

// disturb kills some processes, or the one with the coordination service, and starts them again.
func (k *killed) disturb(t *testing.T) {
	t.Helper()
	if k.random.IntN(5) == 0 {
		for _, pid := range k.coordination(t) {
			syscall.Kill(pid, syscall.SIGKILL) //nolint:errcheck // it may have ended
		}
		return // another one is started by itself
	}
	victims := k.random.Perm(proxyNumber + 1)[:1+k.random.IntN(proxyNumber+1)]
	for _, i := range victims {
		p := k.process(i).Program
		if k.random.IntN(4) == 0 { // while it stops, or afterwards
			p.Process.Signal(syscall.SIGTERM) //nolint:errcheck // it may have ended
			time.Sleep(k.pause(time.Second))
		}
		p.Process.Kill() //nolint:errcheck // it may have ended
		<-p.Done
	}
	time.Sleep(k.pause(500 * time.Millisecond))
	for _, i := range victims {
		k.begin(t, i)
	}
	if k.random.IntN(2) == 0 {
		k.ready(t)
	}
}

// coordination returns the ids of processes with the coordination service. Their arguments begin
// with its address and "for".
func (k *killed) coordination(t testing.TB) (pids []int) {
	t.Helper()
	paths, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		args, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(args), "\x00"+k.Location[1]+"\x00for\x00") {
			continue
		}
		if pid, err := strconv.Atoi(strings.Split(path, "/")[2]); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// call makes a call through the proxy and records it.
func (k *killed) call(t *testing.T, pool *rpc.Pool, conn uint64, u update) {
	params := goldentest.Append(nil, append(goldentest.List{k.Group.Name}, u.args...))
	reply, err := pool.Call(t.Context(), k.Proxy.Addr, conn, u.method, params)
	if err != nil {
		if mayBeExecuted(err) {
			k.tally.add(u.counted(nil), false)
			k.unanswered.Add(1)
		}
		return
	}
	answer, err := goldentest.Decode(reply)
	if err != nil {
		t.Errorf("%s: %v", u.method, err)
		return
	}
	k.tally.add(u.counted(answer), true)
	k.answered.Add(1)
}

// mayBeExecuted reports whether a server may have executed a call through a proxy that failed.
func mayBeExecuted(err error) bool {
	if rpc.NotSent(err) {
		return false
	}
	return !slices.ContainsFunc([]string{"no server found", "connect error in proxy", tables.Leaving, "failed to fetch list of CHT entry"},
		func(text string) bool { return strings.Contains(err.Error(), text) })
}

// share mixes until all servers have learned the same.
func (k *killed) share(t *testing.T) {
	t.Helper()
	poll.Until(t, "all servers share what they have learned", func() bool {
		if answer, err := k.Servers[0].Client(t, k.Group.Name).RPC.CallArgs(t.Context(), "do_mix"); err != nil || answer[0] != 0xc3 {
			return false
		}
		for _, s := range k.Servers {
			status := s.Client(t, k.Group.Name).Status()
			if status.Get("linear_mixer.count") != "0" || status.Get("linear_mixer.is_obsolete") != "0" {
				return false
			}
		}
		return true
	})
}

// check compares the models with the answered calls.
func (k *killed) check(t *testing.T) {
	t.Helper()
	all := map[string]int{}
	for i, s := range k.Servers {
		counts := k.counts(s.Client(t, k.Group.Name))
		if !k.divided {
			k.tally.check(t, fmt.Sprint("server ", i), counts)
		}
		for name, n := range counts {
			all[name] += n
		}
	}
	if k.divided {
		k.tally.check(t, "all servers", all)
	}
	t.Logf("%d calls were answered, and %d others may have been executed", k.answered.Load(), k.unanswered.Load())
}
