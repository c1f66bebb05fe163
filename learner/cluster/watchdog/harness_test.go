package watchdog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/connecting"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/stall"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	typ, name = "classifier", "c"
	ownConfig = `{"method": "PA"}`

	// Servers are known by their ports.
	self, peerA, peerB, stranger = 1, 2, 3, 4
)

var (
	quiet     = slog.New(slog.DiscardHandler)
	claimNode = coord.ClusterPath(typ, name) + "/withdrawing"

	errInjected = errors.New("injected failure")
)

func identity(port int) coord.Identity { return coord.Identity{Host: "127.0.0.1", Port: port} }

// healthy returns the report of a server without faults, which has a machine of its own.
func healthy(port int) health.Report {
	return health.Report{Server: identity(port), Type: typ, Name: name, ID: fmt.Sprint("id", port), Machine: fmt.Sprint("machine", port)}
}

// rig is a cluster of three active servers. One has a watchdog, and the test writes the reports of the others.
type rig struct {
	*Watchdog
	t      *testing.T
	fake   *coordtest.Fake
	client *hookedClient     // belongs to the watched server
	others coord.Coordinator // belongs to all other processes

	refused, dropped atomic.Bool // what happens to the server's new connections
	dials, returns   atomic.Int64
	lastWrite        stall.Write // see writesWithin
}

// request is a call to the coordination service.
type request struct{ method, path string }

// hookedClient lets a test fail requests, and change the cluster just before the server claims the right to withdraw.
type hookedClient struct {
	*coordtest.FakeClient
	beforeClaim func()
	keepsNodes  atomic.Bool // Delete fails

	failing  atomic.Pointer[request] // fails with errInjected, unless it is nil
	failures atomic.Int64            // how often errInjected was returned
}

// inject returns errInjected if the request is the failing one.
func (c *hookedClient) inject(req request) error {
	if failing := c.failing.Load(); failing == nil || *failing != req {
		return nil
	}
	c.failures.Add(1)
	return errInjected
}

func (c *hookedClient) Get(ctx context.Context, path string) (coord.Node, error) {
	if err := c.inject(request{"Get", path}); err != nil {
		return coord.Node{}, err
	}
	return c.FakeClient.Get(ctx, path)
}

func (c *hookedClient) Children(ctx context.Context, path string) ([]string, error) {
	if err := c.inject(request{"Children", path}); err != nil {
		return nil, err
	}
	return c.FakeClient.Children(ctx, path)
}

func (c *hookedClient) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	if err := c.inject(request{"List", path}); err != nil {
		return nil, err
	}
	return c.FakeClient.List(ctx, path, known)
}

func (c *hookedClient) Delete(ctx context.Context, path string) error {
	if c.keepsNodes.Load() {
		return coord.ErrUncertain
	}
	if err := c.inject(request{"Delete", path}); err != nil {
		return err
	}
	return c.FakeClient.Delete(ctx, path)
}

func (c *hookedClient) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if path == claimNode {
		c.beforeClaim()
	}
	if err := c.inject(request{"Create", path}); err != nil {
		return "", err
	}
	return c.FakeClient.Create(ctx, path, data, kind)
}

// simulate runs test with a rig whose watchdog has not started yet.
func simulate(t *testing.T, test func(*testing.T, *rig)) {
	nettest.Simulate(t, func(t *testing.T) {
		r := &rig{t: t, fake: coordtest.NewFake()}
		r.client, r.others = &hookedClient{FakeClient: r.fake.Open(), beforeClaim: func() {}}, r.fake.Open()
		r.must(coord.Prepare(t.Context(), r.others, typ, name))
		r.must(coord.CreateDirs(t.Context(), r.others, coord.NodesPath(typ, name), coord.ActivesPath(typ, name), health.Path))

		c := connecting.New()
		store := manifest.Store{Coordinator: c, Type: typ, Name: name}
		r.Watchdog = New(Server{
			Member:      member.New(member.Options{Store: store, Identity: identity(self), Machine: healthy(self).Machine, Epochs: true, Log: quiet}),
			Coordinator: c, Client: rpc.ClientOptions{Dial: r.dial}, Log: quiet,
			Contents: func() Contents { return Contents{} },
			Rejoining: func() {
				r.returns.Add(1)
				if r.Withdrawn() == "" {
					t.Error("the server accepts calls before Returning has ended")
				}
			},
		})

		roster := map[string]manifest.Member{r.Member.Server().ID: {Disk: true}}
		for _, port := range []int{peerA, peerB} {
			roster[healthy(port).ID] = manifest.Member{Disk: true}
			r.put(coord.NodePath(typ, name, identity(port)), nil)
			r.put(coord.ActivePath(typ, name, identity(port)), nil)
			r.putReport(healthy(port))
			r.serve(port, New(Server{}))
		}
		r.changeManifest(func(m *manifest.Manifest) {
			*m = manifest.Manifest{Cluster: "cluster", Epoch: manifest.Epoch{Config: ownConfig}, Roster: roster}
		})
		test(t, r)
	})
}

// register caches the manifest, and registers the server.
func (r *rig) register() {
	if !r.Coordinator.Attached() {
		r.Coordinator.Attach(r.client)
	}
	_, err := r.Member.Read(r.t.Context())
	r.must(err)

	presence := coord.NewPresence(r.Coordinator, quiet)
	r.t.Cleanup(func() { presence.Close(r.t.Context()) })
	<-presence.Keep(coord.NodePath(typ, name, identity(self)), nil)
	<-presence.Keep(coord.ActivePath(typ, name, identity(self)), nil)
}

// start registers the server, and starts the watchdog.
func (r *rig) start() {
	r.register()

	view := coord.NewView(r.Coordinator, quiet)
	r.t.Cleanup(view.Close)
	r.t.Cleanup(r.Start(view))
	pass(time.Second)
}

// serve answers the probes of a port with the handlers of w.
func (r *rig) serve(port int, w *Watchdog) {
	s := rpc.NewServer(rpc.Options{})
	w.Handle(s)
	l := nettest.Listen(r.t, port)
	go func() { _ = s.Serve(l) }()
	r.t.Cleanup(s.Close)
}

func (r *rig) dial(ctx context.Context, addr string) (net.Conn, error) {
	r.dials.Add(1)
	switch {
	case r.refused.Load():
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	case r.dropped.Load():
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return nettest.Dialer(r.t)(ctx, addr)
}

// pass lets simulated time pass, and waits until the watchdog is idle.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Errorf("setting up the cluster: %v", err)
	}
}

// put creates or changes a node of another process.
func (r *rig) put(path string, data []byte) {
	if _, err := r.others.Set(r.t.Context(), path, data); err != nil {
		_, err = r.others.Create(r.t.Context(), path, data, coord.Ephemeral)
		r.must(err)
	}
}

func (r *rig) exists(path string) bool { return slices.Contains(r.fake.Tree(), path) }

func reportNode(port int) string { return health.Path + "/" + identity(port).String() }

func (r *rig) putReport(report health.Report) { r.put(reportNode(report.Server.Port), report.Text()) }

// putDisk reports the condition of another server's disk.
func (r *rig) putDisk(port int, disk health.Disk) {
	report := healthy(port)
	report.Disk = disk
	r.putReport(report)
}

// ownReport returns the stored report of the watched server.
func (r *rig) ownReport() (report health.Report, found bool) {
	node, err := r.others.Get(r.t.Context(), reportNode(self))
	if err != nil {
		return report, false
	}
	report, err = health.Parse(identity(self), node.Data)
	r.must(err)
	return report, true
}

// stopPeers deletes all nodes of the other servers.
func (r *rig) stopPeers() {
	for _, port := range []int{peerA, peerB} {
		for _, path := range []string{coord.NodePath(typ, name, identity(port)), coord.ActivePath(typ, name, identity(port)), reportNode(port)} {
			r.must(r.others.Delete(r.t.Context(), path))
		}
	}
}

// changeManifest changes the stored manifest, but not the server's copy.
func (r *rig) changeManifest(change func(*manifest.Manifest)) {
	store := manifest.Store{Coordinator: r.others, Type: typ, Name: name}
	read, err := store.Read(r.t.Context())
	r.must(err)
	next := read.Manifest
	change(&next)
	_, err = store.Replace(r.t.Context(), read, next)
	r.must(err)
}

// hangDisk begins a write that lasts until end is called.
func (r *rig) hangDisk() (end func()) {
	write := r.Member.Writes.Begin()
	return func() { r.Member.Writes.End(write) }
}

// failCall makes a call to a peer that ends with err.
func (r *rig) failCall(err error) {
	_, _ = r.Call(r.t.Context(), identity(peerA).Addr(), func(context.Context) ([]byte, error) { return nil, err })
}

// expectWithdrawn checks both what the server says and whether it is registered.
func (r *rig) expectWithdrawn(when string, want bool) {
	r.t.Helper()
	registered := r.exists(coord.NodePath(typ, name, identity(self)))
	if cause := r.Withdrawn(); (cause != "") != want || registered == want {
		r.t.Fatalf("%s: the cause of withdrawal is %q and registered is %t, want withdrawn to be %t", when, cause, registered, want)
	}
}

// withdraw hangs the disk until the server has withdrawn. The disk recovers when end is called.
func (r *rig) withdraw() (end func()) {
	r.t.Helper()
	end = r.hangDisk()
	pass(7 * time.Second)
	r.expectWithdrawn("with a hung disk", true)
	return end
}
