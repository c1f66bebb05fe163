package learner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestTree(t *testing.T) {
	service := newService(t, perceptron)
	a := startMember(t, service, func(o *Options) { o.InterconnectTimeout, o.CompatibilityMode = 11, true })
	own := "[" + a.opts.serverID() + "]"
	poll.Until(t, "the MIX that has made it active releases the lock", func() bool {
		return children(t, service, "/jubatus/actors/classifier/test/master_lock") == "[]"
	})
	for path, want := range map[string]string{
		"/jubatus":                        "[actors config jubaproxies supervisors]",
		"/jubatus/actors/classifier/test": "[actives config_lock master_lock nodes]",
		nodesDir:                          own,
		activesDir:                        own,
		"/jubatus/actors/classifier/test/config_lock": "[rlock_0000000001]", // 0 was the writer's
	} {
		if got := children(t, service, path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
	s := a.status(t)
	for key, want := range map[string]string{
		"connected_zookeeper": a.coordinator.Endpoint(), "configpath": configPath, "is_standalone": "0", "use_cht": "0",
		"zk": "fake", "name": "test", "mixer": "linear_mixer", "interval_sec": "0", "interval_count": "0",
		"zookeeper_timeout": "10", "interconnect_timeout": "11",
		"linear_mixer.count": "0", "linear_mixer.is_obsolete": "0", "linear_mixer.is_running": "1",
		"storage": "local_storage_mixture", "model_version": "1", "weight_manager_version": "1",
	} {
		if s[key] != want {
			t.Errorf("%s = %q, want %q", key, s[key], want)
		}
	}
	if len(s) != 67 {
		t.Errorf("%d keys: %v", len(s), s)
	}
	a.stop(t)
	for _, path := range []string{nodesDir, activesDir, "/jubatus/actors/classifier/test/config_lock"} {
		if got := children(t, service, path); got != "[]" {
			t.Errorf("%s after the end: %s", path, got)
		}
	}
	a.log.inOrder(t, "mode                 : multinode mode", "joining to the cluster test", "load config from zookeeper: fake", "get config from zookeeper: "+configPath,
		"config loaded: ", "start listening", "actor created: "+nodesDir, "watch start: ", "registered group membership",
		"RPC server startup", "active created: "+activesDir, "stopping mixer thread", "leaving from the cluster test", "stopping RPC server")
}

// unconfirmed is a client whose session is invalid the first times that a lock is wanted.
type unconfirmed struct {
	coord.Coordinator
	refusals atomic.Int32
}

func (c *unconfirmed) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if kind == coord.Sequential && c.refusals.Add(1) <= 2 {
		return "", coord.ErrNoSession
	}
	return c.Coordinator.Create(ctx, path, data, kind)
}

func TestStartWaitsForSession(t *testing.T) {
	service := newService(t, perceptron)
	a := startMember(t, service, func(o *Options) {
		o.Connect = func(context.Context) (coord.Coordinator, error) {
			return &unconfirmed{Coordinator: service.Open()}, nil
		}
	})
	if got := children(t, service, activesDir); got != "["+a.opts.serverID()+"]" {
		t.Errorf("active servers: %s", got)
	}
}

// Servers of services with a ring are registered there, and servers that need ids
// can generate them.
func TestRing(t *testing.T) {
	for typ, generator := range map[string]bool{"anomaly": true, "graph": true, "stat": false} {
		declared, ok := service.Lookup(typ)
		if !ok {
			t.Fatalf("no service %s", typ)
		}
		service := coordtest.NewFake()
		c := newCluster(&Options{
			Type: typ, Name: "r", Addr: "192.168.0.1", Port: 9199, Settings: mix.Settings{Mixer: mix.LinearMixer},
			Connect: func(context.Context) (coord.Coordinator, error) { return service.Open(), nil },
			Log:     slog.New(slog.DiscardHandler),
		}, declared)
		c.createPresenceViewAndPool()
		if err := errors.Join(c.connectToCoordinator(t.Context(), false), c.createSharedCoordNodes(t.Context()), c.register(t.Context())); err != nil {
			t.Fatal(err)
		}
		look := service.Open()
		ring := coordtest.Ring(t, look, coord.RingPath(typ, "r"))
		if got := ring.Successors(nil, []byte("user1"), 2); fmt.Sprint(got) != "[192.168.0.1_9199]" {
			t.Errorf("%s: successors %v", typ, got)
		}
		if got := children(t, service, coord.RingPath(typ, "r")); !strings.HasPrefix(got, "[1e9817de45bf7ba36ca352b97b1b1af5 4f5fd9988ebbc4b2a00576b094a1d171 ") ||
			strings.Count(got, " ") != 7 {
			t.Errorf("%s: ring %s", typ, got)
		}
		if _, err := look.Get(t.Context(), coord.IDGeneratorPath(typ, "r")); (err == nil) != generator {
			t.Errorf("%s: id generator: %v", typ, err)
		}
		look.Close()
		c.shutdown()
		if got := children(t, service, coord.RingPath(typ, "r")); got != "[]" {
			t.Errorf("%s: ring after the end: %s", typ, got)
		}
	}
}

func TestClusterStartFailures(t *testing.T) {
	tests := []struct {
		name, stored string
		change       func(*Options)
		log          string
	}{
		{"no service", perceptron, func(o *Options) {
			o.Connect = func(context.Context) (coord.Coordinator, error) { return nil, errors.New("the cause") }
		}, "exception in main thread: jubatus::core::common::exception::runtime_error: cannot connect zk in 10 sec: fake\n    (#0) Message: the cause"},
		{"bad name", perceptron, func(o *Options) { o.Name = "a/b" }, "runtime_error: Failed to prepare lock_service"},
		{"unknown mixer", perceptron, func(o *Options) { o.Mixer = "mix" }, "runtime_error: unsupported mix type (mix)"},
		{"a mixer that cannot", perceptron, func(o *Options) { o.Mixer = "skip_mixer" },
			"runtime_error: skip_mixer does not support this configuration"},
		{"no config", "", nil, "exception when loading config file: jubatus::core::common::exception::runtime_error: config does not exist: " + configPath},
		{"bad config", "{,}", nil, "syntax error in configuration: <zookeeper>:1:2"},
		{"another config", perceptron, configFile(t, `{"method":"PA","converter":{}}`),
			"ERROR exception when loading config file: jubatus::core::common::exception::runtime_error: " +
				"config file differs from the cluster's config\n    (#0) Message: "},
		{"an invalid config of its own", "", configFile(t, `{"method":"nosuch","converter":{}}`), "own.json\n"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			service := newService(t, tt.stored)
			m := prepareMember(t, service, func(o *Options) {
				if tt.change != nil {
					tt.change(o)
				}
			})
			m.fails(t)
			m.log.inOrder(t, tt.log)
			if got := children(t, service, nodesDir); got != "[]" {
				t.Errorf("nodes %s", got)
			}
			if tt.stored == "" && children(t, service, path.Dir(configPath)) != "[]" {
				t.Error("the cluster has a configuration")
			}
		})
	}
}

func TestConfigIsBeingWritten(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		writer := service.Open()
		defer writer.Close()
		lock := coord.NewLock(writer, coord.ConfigLockPath("classifier", "test"))
		if ok, err := lock.TryLock(t.Context()); !ok || err != nil {
			t.Fatal(ok, err)
		}
		m := prepareMember(t, service)
		if err := m.Run(t.Context()); err == nil {
			t.Error("it started")
		}
		m.log.inOrder(t, "runtime_error: any user is writing config?")
	})
}

// The first of several servers with equal configuration files stores it in the cluster.
func TestNodesBringTheConfig(t *testing.T) {
	service := newService(t, "")
	a := startMember(t, service, configFile(t, perceptron))
	b := startMember(t, service, configFile(t, strings.ReplaceAll(perceptron, ":", " :\n")))
	for _, m := range []*running{a, b} {
		if v := m.must(t, "get_config", ""); v != perceptron {
			t.Errorf("get_config = %v", v)
		}
	}
	// It is locked as long as they run.
	c := service.Open()
	defer c.Close()
	if ok, err := coord.NewLock(c, coord.ConfigLockPath("classifier", "test")).TryLock(t.Context()); ok || err != nil {
		t.Errorf("the configuration can be changed: %v, %v", ok, err)
	}
}

// A configuration without an edition gets the latest one, unless the cluster or the state directory has a model of it.
func TestEditionOfAnOpenConfig(t *testing.T) {
	const open, first, latest = `{"method": "adaptive"}`, `{"edition": 1, "method": "adaptive"}`, `{"edition": 3,"method": "adaptive"}`
	for stored, want := range map[string]string{"": latest, open: open, latest: latest} {
		if got := startMember(t, newService(t, stored), configFile(t, open)).must(t, "get_config", ""); got != want {
			t.Errorf("in a cluster with %q, get_config = %v", stored, got)
		}
	}

	for stored, want := range map[string]string{first: open, open: latest} {
		state := filepath.Join(t.TempDir(), "state")
		start := func(config string) *running {
			r := prepare(t, configFile(t, config), func(o *Options) { o.Type, o.Program, o.State = "classifier", "jubaclassifier", state })
			r.run(t)
			return r
		}
		start(stored).stop(t)
		if got := start(open).must(t, "get_config", ""); got != want {
			t.Errorf("after a start with %s, get_config = %v", stored, got)
		}
	}
}

// A server that is stopped while the coordination service does not answer does not
// wait for it.
func TestStoppedWhileRegistering(t *testing.T) {
	service := newService(t, perceptron)
	ctx, cancel := context.WithCancel(t.Context())
	var r *running
	r = prepareMember(t, service, func(o *Options) {
		stop := sync.OnceFunc(func() {
			service.Stop()
			time.AfterFunc(10*time.Millisecond, cancel)
		})
		o.Now = func() time.Time { // the server looks at the clock when it writes its first checkpoint
			if r.log.count("start listening") > 0 {
				stop()
			}
			return time.Now()
		}
		o.State = filepath.Join(t.TempDir(), "state")
	})
	var exit *daemon.ExitError
	if err := r.Run(ctx); !errors.As(err, &exit) || exit.Message != "stopped during start-up" {
		t.Errorf("Run = %v", err)
	}
	r.log.inOrder(t, "start listening", "leaving from the cluster test")
}

func TestConfigTestInACluster(t *testing.T) {
	service := newService(t, perceptron)
	m := prepareMember(t, service)
	var out bytes.Buffer
	if err := m.Test(t.Context(), &out); err != nil || out.String() != "Configuration OK\n" {
		t.Errorf("Test = %v, %q", err, out.String())
	}
	if got := children(t, service, "/jubatus/actors/classifier/test"); got != "[config_lock]" {
		t.Errorf("the tree has %s", got)
	}
	if got := children(t, service, "/jubatus/actors/classifier/test/config_lock"); got != "[]" {
		t.Errorf("locks are left: %s", got)
	}
	empty := newService(t, "")
	if err := prepareMember(t, empty, configFile(t, perceptron)).Test(t.Context(), &out); err != nil {
		t.Errorf("Test = %v", err)
	}
	if got := children(t, empty, path.Dir(configPath)); got != "[]" {
		t.Errorf("a test has stored %s", got)
	}
}

// A server stops when its node in the tree is deleted, but not when another of its
// entries is.
func TestDeletedNode(t *testing.T) {
	service := newService(t, perceptron)
	a := startMember(t, service)
	c := service.Open()
	defer c.Close()
	if err := c.Delete(t.Context(), activesDir+"/"+a.opts.serverID()); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the entry returns", func() bool { return registered(t, service, a) })
	a.must(t, "get_labels", "")
	if err := c.Delete(t.Context(), nodesDir+"/"+a.opts.serverID()); err != nil {
		t.Fatal(err)
	}
	a.wait(t)
	a.log.inOrder(t, "My actor ["+nodesDir+"/"+a.opts.serverID()+"] was deleted, preparing for finish", "stopping mixer thread",
		"leaving from the cluster test", "stopping RPC server")
}

// registered reports whether a server has its entries in the tree.
func registered(t *testing.T, service *coordtest.Fake, peers ...*running) bool {
	for _, m := range peers {
		for _, dir := range []string{nodesDir, activesDir} {
			if !strings.Contains(children(t, service, dir), m.opts.serverID()) {
				return false
			}
		}
	}
	locks := children(t, service, "/jubatus/actors/classifier/test/config_lock")
	return strings.Count(locks, "rlock_") == len(peers)
}

// During an outage of the coordination service, servers answer calls but do not
// mix. Afterwards all are registered again, even if all sessions were lost.
func TestServiceIsAway(t *testing.T) {
	for _, expire := range []bool{false, true} {
		t.Run(fmt.Sprintf("sessions lost: %v", expire), func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				service := newService(t, perceptron)
				a, b := startMember(t, service), startMember(t, service)
				a.train(t, "yes", "x", 1)
				service.Stop()
				if expire {
					a.coordinator.Expire()
					b.coordinator.Expire()
				}
				poll.Until(t, "the session may have expired", func() bool { return !a.coordinator.Session().Valid })
				b.train(t, "no", "x", -1)
				if got, want := a.labels(t)+b.labels(t), "[{yes 1}][{no 1}]"; got != want {
					t.Errorf("labels %s, want %s", got, want)
				}
				if v := a.must(t, "do_mix"); v != false {
					t.Errorf("do_mix = %v", v)
				}
				a.status(t)
				service.Start()
				poll.Until(t, "all servers are registered", func() bool { return registered(t, service, a, b) })
				b.mix(t)
				for _, m := range []*running{a, b} {
					if got, want := m.labels(t), "[{no 1} {yes 1}]"; got != want {
						t.Errorf("labels %s, want %s", got, want)
					}
					if m.status(t)["linear_mixer.is_obsolete"] != "0" {
						t.Errorf("a node is obsolete:\n%s", m.log)
					}
				}
			})
		})
	}
}

// A server that was disconnected and has missed MIXes copies the model of another
// server before it becomes active again.
func TestHealedNodeCatchesUp(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		a, b := startMember(t, service), startMember(t, service)
		b.coordinator.Cut()
		b.coordinator.Expire()
		poll.Until(t, "b is not registered any more", func() bool { return !strings.Contains(children(t, service, nodesDir), b.opts.serverID()) })
		a.train(t, "yes", "x", 1)
		a.mix(t)
		if got, want := a.labels(t)+b.labels(t), "[{yes 1}][]"; got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
		b.coordinator.Heal()
		poll.Until(t, "b has caught up", func() bool { return b.labels(t) == "[{yes 1}]" && registered(t, service, a, b) })
		log := a.log.String() + b.log.String() // either may have been the master
		for _, line := range []string{"I'm obsolete. I become inactive.", "active removed: ", "got model(serialized data)",
			"I got latest model. So I become active."} {
			if !strings.Contains(log, line) {
				t.Errorf("the logs lack %q:\n%s\n%s", line, a.log, b.log)
			}
		}
	})
}

// A server that joins gets the model of an active one, and what that one has not
// mixed yet is not counted twice.
func TestJoinerGetsTheModel(t *testing.T) {
	service := newService(t, perceptron)
	a := startMember(t, service)
	a.train(t, "yes", "x", 1)
	a.mix(t)
	a.train(t, "no", "x", -1)
	// One that is not active is tried last, and therefore never.
	join(t, service, map[string]answer{"get_model": raw("garbage")})
	b := startMember(t, service)
	for _, m := range []*running{a, b} {
		if got, want := m.labels(t), "[{no 1} {yes 1}]"; got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
		if err := m.admission.checkReady(); err != nil {
			t.Errorf("an active node is not ready: %v", err)
		}
	}
	// Without an active one all others are tried.
	bad := newService(t, perceptron)
	ids := map[string]answer{"get_model": raw("garbage")}
	for range 3 {
		join(t, bad, ids)
	}
	c := prepareMember(t, bad)
	c.run(t)
	poll.Until(t, "a step has failed", func() bool { return c.log.count("error in mix thread: no server has a model to give") > 0 })
	if n := c.log.count("get_model failed (std::bad_cast"); n < 3 {
		t.Errorf("only %d attempts", n)
	}
	if c.status(t)["linear_mixer.is_obsolete"] != "1" || children(t, bad, activesDir) != "[]" {
		t.Error("it is active without a model")
	}
	if c.admission.checkReady() == nil {
		t.Error("it is ready without a model")
	}
}

// A server does not stay in a cluster with another protocol version.
func TestOtherProtocol(t *testing.T) {
	service := newService(t, perceptron)
	b := mpack.AppendUint(mpack.AppendArrayHeader(nil, 2), 2)
	join(t, service, map[string]answer{"get_model": respondWith(mpack.AppendRaw(b, "x"))})
	m := prepareMember(t, service)
	if err := m.Run(t.Context()); err != nil {
		t.Errorf("Run = %v", err)
	}
	m.log.inOrder(t, "ERROR MIX protocol version mismatch detected, going down; expected 1, got 2\n",
		"stopping mixer thread", "leaving from the cluster test")
}

// Servers of the original send and accept one argument of put_diff.
func TestOldMaster(t *testing.T) {
	service := newService(t, perceptron)
	a := startMember(t, service)
	a.train(t, "yes", "x", 1)
	diff := a.must(t, "get_diff", 0)
	a.train(t, "yes", "x", 1)
	if v := a.must(t, "put_diff", diff); v != int64(0) {
		t.Errorf("put_diff = %v", v)
	}
	if got, want := a.labels(t), "[{yes 2}]"; got != want {
		t.Errorf("labels %s, want %s", got, want)
	}
	// As a master, this server sends the diff as the first argument.
	var params goldentest.Value
	join(t, service, map[string]answer{
		"get_diff": raw("\xc1"),
		"put_diff": func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			var err error
			params, err = goldentest.Decode(req.Params)
			return mpack.AppendUint(out, 0), err
		},
	})
	a.mix(t)
	got, ok := params.(goldentest.List)
	if !ok || len(got) < 2 {
		t.Fatalf("params %s", goldentest.Show(params))
	}
	if _, ok := got[0].(string); !ok || goldentest.Show(got[1]) != "["+a.opts.serverID()+"]" {
		t.Errorf("params %s", goldentest.Show(params))
	}
}

// A server that starts at the address of one that was killed a moment ago is not
// called until it has a model, although the other's session still exists.
func TestSupersede(t *testing.T) { nettest.Simulate(t, supersede) }

func supersede(t *testing.T) {
	service := newService(t, perceptron)
	startMember(t, service)
	earlier := service.Open()
	defer earlier.Close()
	var active string
	listed := func() bool {
		_, err := earlier.Get(t.Context(), active)
		return err == nil
	}
	next := prepareMember(t, service, func(o *Options) {
		active = coord.ActivePath("classifier", "test", coord.Identity{Host: o.Addr, Port: o.Port})
		if _, err := earlier.Create(t.Context(), active, nil, coord.Ephemeral); err != nil {
			t.Fatal(err)
		}
	})
	// It cannot get the model while the earlier process is the master.
	lock := coord.NewLock(earlier, coord.MasterLockPath("classifier", "test"))
	if _, err := lock.Lock(t.Context(), coord.NoLimit); err != nil {
		t.Fatal(err)
	}
	next.run(t)
	if listed() {
		t.Error("it is listed as active")
	}
	proxy := rpc.NewClient(next.addr(), rpc.ClientOptions{Dial: nettest.Dialer(t), Relay: true})
	defer proxy.Close()
	for _, test := range []struct {
		client *rpc.Client
		wait   time.Duration
	}{{proxy, 0}, {next.client, lifecycle.Patience}, {next.client, 0}} {
		began := time.Now()
		_, err := test.client.CallArgs(t.Context(), "train", "", []any{})
		if took := time.Since(began); !strings.HasPrefix(fmt.Sprint(err), "this server is not ready") || took != test.wait {
			t.Errorf("train fails after %v with %v, want a refusal after %v", took, err, test.wait)
		}
	}
}

// get_status has the age of an update until a MIX has shared it.
func TestUnsharedAge(t *testing.T) {
	service := newService(t, perceptron)
	a, b := startMember(t, service), startMember(t, service)
	a.mix(t)
	a.train(t, "x", "k", 1)
	poll.Until(t, "the update ages", func() bool { return a.status(t)["unshared_age"] > "0.000" })
	if got := b.status(t)["unshared_age"]; got != "0.000" {
		t.Errorf("a server without updates reports %q", got)
	}
	b.mix(t)
	if got := a.status(t)["unshared_age"]; got != "0.000" {
		t.Errorf("after a MIX, the server reports %q", got)
	}
}
