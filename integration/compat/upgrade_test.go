package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/rpc"
)

// A cluster with three slots is upgraded from the latest release as docs/operations.md
// describes: agents, proxies and servers, one process at a time, while clients train. No call fails.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	const config = `{"edition": 3, "method": "adaptive"}` + "\n"
	old, now := latest.program(t), current(t)
	c := newSite(t)
	var agents, proxies []*process
	for i := range c.slots {
		agents = append(agents, c.agent(t, old, i))
	}
	c.awaitHealth(t, old)
	dir := t.TempDir()
	cluster := []string{"-t", "classifier", "-n", clusterName, c.list[0], c.list[1]}
	old.run(t, "jubaconfig", "-c", "write", "-f", writeFile(t, []byte(config), dir, configFile), cluster)
	old.run(t, "jubactl", "-c", "start", "-s", "jubaclassifier", "-N", 3, "--interval_sec", 1, "--timeout", 600, cluster)
	for i := range c.proxyPorts {
		proxies = append(proxies, c.proxy(t, old, i))
	}
	before := c.servers(t)
	first := c.awaitManifest(t)

	load := startLoad(t, proxies[0].addr, proxies[1].addr)
	load.awaitProgress(t)
	for i, agent := range agents {
		agent.stop(t, syscall.SIGKILL) // which leaves its server running
		agents[i] = c.agent(t, now, i).ready(t)
		c.awaitHealth(t, now)
		load.awaitProgress(t)
	}
	for i, proxy := range proxies {
		load.without(i, func() {
			proxy.stop(t, syscall.SIGTERM)
			c.proxy(t, now, i)
		})
		load.awaitProgress(t)
	}
	if out, err := now.try("cluster", "check", c.list); err == nil || strings.Count(out, "runs an earlier release") != len(before) {
		t.Errorf("check does not name the old servers: %v: %s", err, out)
	}
	for _, agent := range agents { // each is briefly absent from the tree when the session of the killed one expires
		poll.Within(t, deadline, "the agent has registered", func() bool {
			log, _ := os.ReadFile(agent.log)
			return bytes.Contains(log, []byte("supervisor created"))
		})
	}
	old.run(t, "jubactl", "-c", "restart", "-s", "jubaclassifier", "--wait", deadline.Seconds(), cluster)
	m := c.awaitManifest(t)
	sameMember := func(a, b manifest.Member) bool { return a.Address == b.Address && a.Disk == b.Disk }
	if m.Cluster != first.Cluster || m.Epoch != first.Epoch || !maps.EqualFunc(m.Roster, first.Roster, sameMember) {
		t.Errorf("the manifest was %+v, and is %+v", first, m)
	}
	load.awaitProgress(t)
	load.stop()

	var servers []*process
	for id, status := range c.servers(t) {
		if before[id]["pid"] == "" || status["pid"] == before[id]["pid"] {
			t.Errorf("the server %s was not replaced: its process was %q, and is %q", id, before[id]["pid"], status["pid"])
		}
		if got := status["program_version"]; got != version.Program {
			t.Errorf("the server %s has the version %q, want %s", id, got, version.Program)
		}
		if got := m.Roster[status["server_id"]]; got != (manifest.Member{Address: strings.Replace(id, "_", ":", 1), Disk: true, Machine: "127.0.0.1"}) {
			t.Errorf("the server %s has the id %q, and the roster is %v", id, status["server_id"], m.Roster)
		}
		servers = append(servers, &process{addr: strings.Replace(id, "_", ":", 1)})
	}
	mix(t, servers...)
	for _, s := range servers {
		load.expectCounts(t, s.addr, call[map[string]int](t, dial(t, s.addr), "get_labels", clusterName))
	}
	(&ensemble{program: now, list: c.list}).expectConfig(t, "classifier", clusterName, dir)
	now.run(t, "cluster", "check", c.list)
}

// site has the addresses and directories of three machines.
type site struct {
	list       []string // the option --cluster
	slots      []string
	dirs       []string
	agentPorts []int
	proxyPorts []int
}

func newSite(t *testing.T) *site {
	c := &site{proxyPorts: []int{porttest.Reserve(t, 1), porttest.Reserve(t, 1)}}
	for range 3 {
		c.slots = append(c.slots, address(porttest.Reserve(t, 2)))
		c.dirs = append(c.dirs, t.TempDir())
		c.agentPorts = append(c.agentPorts, porttest.Reserve(t, 17)) // servers get the next ones
	}
	c.list = []string{"--cluster", strings.Join(c.slots, ",")}
	return c
}

func (c *site) agent(t *testing.T, p program, i int) *process {
	return p.listen(t, "jubavisor", c.agentPorts[i], c.list, "--coord_slot", c.slots[i], "--coord_dir", c.dirs[i])
}

func (c *site) proxy(t *testing.T, p program, i int) *process {
	return p.listen(t, "jubaclassifier_proxy", c.proxyPorts[i], c.list, "--coord_slot", "none", "--timeout", 600).ready(t)
}

// awaitHealth waits until all members answer and all agents are ready.
func (c *site) awaitHealth(t *testing.T, p program) {
	waitForCommand(t, "all members answer", func() bool {
		_, err := p.try("cluster", "members", c.list)
		return err == nil
	})
	for _, port := range c.agentPorts {
		(&process{addr: address(port)}).ready(t)
	}
}

// servers waits until there are three active servers, and returns their status by id.
func (c *site) servers(t *testing.T) (status map[string]map[string]string) {
	proxy := dial(t, address(c.proxyPorts[0]))
	waitForCommand(t, "three servers are active", func() bool {
		status = nil
		text, err := newExchange(t, "get_status", clusterName).send(t.Context(), proxy)
		return err == nil && json.Unmarshal(text, &status) == nil && len(status) == 3
	})
	return status
}

// awaitManifest waits until the cluster's record is a manifest with three servers in its roster.
func (c *site) awaitManifest(t *testing.T) manifest.Manifest {
	tree, err := etcd.Open(t.Context(), etcd.Config{Endpoints: c.slots})
	check(t, err)
	defer tree.Close()
	store := manifest.Store{Coordinator: tree, Type: "classifier", Name: clusterName}
	var r manifest.Record
	waitForCommand(t, "the manifest has three servers", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), deadline)
		defer cancel()
		r, err = store.Read(ctx)
		return err == nil && !r.Legacy && len(r.Roster) == 3
	})
	return r.Manifest
}

// load trains through proxies. Each update has a label of its own, whose count shows how
// often the cluster has learned it.
type load struct {
	stop    func()       // waits for the calls in flight
	calling []sync.Mutex // by proxy

	mu           sync.Mutex
	acknowledged map[string]bool // by label; false if the call failed
	byProxy      []int           // number of acknowledged updates
}

func startLoad(t *testing.T, proxies ...string) *load {
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	l := &load{acknowledged: map[string]bool{}, byProxy: make([]int, len(proxies)), calling: make([]sync.Mutex, len(proxies))}
	l.stop = func() {
		cancel()
		clients.Wait()
	}
	t.Cleanup(l.stop)
	for i, addr := range proxies {
		clients.Go(func() {
			rate := time.NewTicker(20 * time.Millisecond)
			defer rate.Stop()
			for n := 0; ctx.Err() == nil; n++ {
				<-rate.C
				label := fmt.Sprintf("%d-%d", i, n)
				l.calling[i].Lock()
				err := train(context.WithoutCancel(ctx), addr, label)
				l.calling[i].Unlock()
				if err != nil {
					t.Errorf("train through %s: %v", addr, err)
				}
				l.mu.Lock()
				l.acknowledged[label] = err == nil
				if err == nil {
					l.byProxy[i]++
				}
				l.mu.Unlock()
			}
		})
	}
	return l
}

// without keeps clients from calling a proxy while it is replaced, as a load balancer does.
func (l *load) without(proxy int, replace func()) {
	l.calling[proxy].Lock()
	defer l.calling[proxy].Unlock()
	replace()
}

func train(ctx context.Context, addr, label string) error {
	c, err := rpc.Dial(ctx, addr, deadline)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = exchange{Method: "train", Params: fmt.Appendf(nil, `[%q,[[%q,[[],[["x",1.0]],[]]]]]`, clusterName, label)}.send(ctx, c)
	return err
}

// awaitProgress waits until each proxy has acknowledged further updates.
func (l *load) awaitProgress(t *testing.T) {
	count := func(i int) int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.byProxy[i]
	}
	for i := range l.byProxy {
		goal := count(i) + 10
		waitUntil(t, "updates are acknowledged", func() bool { return count(i) >= goal })
	}
}

// expectCounts checks the labels of a server after the load has stopped. An update whose
// call failed may have been learned, but not twice.
func (l *load) expectCounts(t *testing.T, server string, counts map[string]int) {
	var wrong []string
	for label, acknowledged := range l.acknowledged {
		if n := counts[label]; n > 1 || n == 0 && acknowledged {
			wrong = append(wrong, fmt.Sprintf("%s counts %d times", label, n))
		}
	}
	t.Logf("%s: %d updates were sent, %v acknowledged, %d learned", server, len(l.acknowledged), l.byProxy, len(counts))
	if len(wrong) > 0 {
		t.Errorf("on %s, %d updates do not count once, such as: %q", server, len(wrong), wrong[:min(len(wrong), 10)])
	}
}
