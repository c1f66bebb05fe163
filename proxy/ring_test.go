package proxy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// callLimit is the timeout of a testRing's proxy.
const callLimit = 5 * time.Second

// probeDelay is how long the probes of a testRing's proxy take.
const probeDelay = time.Millisecond

// errLost makes a server of a testRing execute a call, and lose the connection before its response.
var errLost = errors.New("the connection is lost")

// testRing is the cluster "c" with a proxy. Its three servers refuse calls that were routed by an earlier manifest than theirs.
// They are numbered in the order of the ring for managedKey, and answer reads with their number.
type testRing struct {
	*testing.T
	typ     string
	p       *Proxy
	client  *rpc.Client
	view    *fakeView
	servers []*server
	first   manifest.Manifest

	mu        sync.Mutex
	manifests [3]manifest.Manifest
	failures  map[string][]error // the results of the next calls, by event
	during    map[string]func()  // is called when an event occurs
	events    []string           // such as "clear_row0", if server 0 has executed that method
}

// onRing runs a subtest on a simulated network. The proxy does not know the manifest yet.
func onRing(t *testing.T, name, typ string, copies int, test func(*testRing)) {
	t.Run(name, func(t *testing.T) {
		nettest.Simulate(t, func(t *testing.T) {
			x := &testRing{T: t, typ: typ, first: manifest.Manifest{Cluster: "first"}, failures: map[string][]error{}}
			var unordered []*server
			x.p, x.client, unordered, x.view = setup(t, typ, 3, func(o *Options) { o.InterconnectTimeout = callLimit })
			x.delayProbes()

			byID := map[string]*server{}
			for i, s := range unordered {
				id := fmt.Sprint("member", i)
				x.first = x.first.Admit(manifest.Server{Identity: s.id, ID: id, Disk: true}, nil)
				byID[id] = s
			}
			for i, id := range x.first.Found(1).Placement().Successors(nil, []byte(managedKey), 3) {
				x.servers = append(x.servers, byID[id])
				x.serve(i)
			}

			if copies > 0 {
				x.first = x.first.Found(copies)
			}
			x.publish(x.first, 0, 1, 2)
			test(x)
		})
	})
}

// delayProbes lets each probe take some time. A lost connection starts both a probe and the call's next round. On a
// network without delays, the scheduler would decide whether that round already knows the result of the probe.
func (x *testRing) delayProbes() {
	probe := x.p.backends.probe
	x.p.backends.probe = func(ctx context.Context, addr string) error {
		time.Sleep(probeDelay)
		return probe(ctx, addr)
	}
}

// awaitProbes returns when the probes that have just begun have ended, and the proxy has recorded their results.
func (x *testRing) awaitProbes() {
	time.Sleep(probeDelay)
	// The probes wake at the same instant as the test, so they may not have run yet.
	synctest.Wait()
}

func (x *testRing) serve(i int) {
	s := x.servers[i]
	s.does(func(method string, params []byte) ([]byte, error) {
		result, err := x.execute(i, method, params)
		if errors.Is(err, errLost) {
			s.accept.reset()
		}
		return result, err
	})
	s.srv.Handle(manifest.GetMethod, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		x.mu.Lock()
		defer x.mu.Unlock()
		return mpack.AppendRaw(out, x.manifests[i].Text()), x.nextFailure(fmt.Sprint(manifest.GetMethod, i))
	})
}

func (x *testRing) execute(i int, method string, params []byte) ([]byte, error) {
	x.mu.Lock()
	defer x.mu.Unlock()

	table, _ := service.Lookup(x.typ)
	m, known := table.Method(method)
	routedByManifest := known && (m.Commits || m.Routing == service.Hashed) && !x.manifests[i].Legacy
	if routedByManifest {
		r := mpack.NewReader(params)
		d := mpack.Decode(&r)
		d.Array()
		stamp, stamped := manifest.ReadStamp(d.Raw())
		if !stamped || stamp.Before(x.manifests[i].Placement().Stamp) {
			return nil, manifest.ErrOutdated
		}
	}

	event := fmt.Sprint(method, i)
	err := x.nextFailure(event)
	if err == nil || errors.Is(err, errLost) {
		x.events = append(x.events, event)
	}
	if happen := x.during[event]; happen != nil {
		happen()
	}
	if known && m.Lock == service.Analysis {
		return []byte{byte(i)}, err
	}
	return []byte{0xc3}, err
}

// nextFailure consumes the result of a call. The caller holds the lock.
func (x *testRing) nextFailure(event string) error {
	results := x.failures[event]
	if len(results) == 0 {
		return nil
	}
	x.failures[event] = results[1:]
	return results[0]
}

// always is more than the number of attempts that a call can make.
const always = 1000

// fail makes n further calls that would be an event return an error.
func (x *testRing) fail(event string, n int, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.failures[event] = append(x.failures[event], slices.Repeat([]error{err}, n)...)
}

// at makes something happen whenever a server receives a call.
func (x *testRing) at(event string, happen func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.during = map[string]func(){event: happen}
}

// publish gives some servers a manifest.
func (x *testRing) publish(m manifest.Manifest, servers ...int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, i := range servers {
		x.manifests[i] = m
	}
}

// member returns the id of a server in the roster.
func (x *testRing) member(i int) string { return x.first.MemberAt(x.servers[i].id.Addr()) }

func (x *testRing) backend(i int) *backend { return x.p.backends.get(x.servers[i].id) }

// activate makes only some servers active, in this order.
func (x *testRing) activate(servers ...int) {
	var ids []coord.Identity
	for _, i := range servers {
		ids = append(ids, x.servers[i].id)
	}
	x.view.set(x.typ, "c", ids...)
}

// learn gives the proxy the first manifest, and returns its cluster.
func (x *testRing) learn() *cluster {
	c := x.p.cluster([]byte("c"), nil)
	c.adoptPlacement(nil, x.first.Placement())
	c.addToProxyCache()
	return c
}

// call calls a method for managedKey, or with that as its first argument.
func (x *testRing) call(method string) ([]byte, error) {
	return x.client.CallArgs(x.Context(), method, "c", managedKey, 1.0)
}

// expect compares the events since its last call, in sorted order. It first gives the proxy the time to report missed updates.
func (x *testRing) expect(events string) {
	x.Helper()
	time.Sleep(time.Second)
	synctest.Wait()

	x.mu.Lock()
	defer x.mu.Unlock()
	slices.Sort(x.events)
	if got := strings.Join(x.events, " "); got != events {
		x.Errorf("the servers have executed %q, want %q", got, events)
	}
	x.events = nil
}

// The outcomes of a call for its client.
const (
	succeeds  = "success"
	isRefused = "an error without any effect"
	isUnsure  = "an error with an unknown effect"
)

func outcomeOf(err error) string {
	switch {
	case err == nil:
		return succeeds
	case outcome.Of(err).Effect == outcome.UnknownEffect:
		return isUnsure
	}
	return isRefused
}

// expectCall makes a call, and compares its outcome and the events.
func (x *testRing) expectCall(method, want, events string) {
	x.Helper()
	if _, err := x.call(method); outcomeOf(err) != want {
		x.Errorf("%s returns %v, want %s", method, err, want)
	}
	x.expect(events)
}

// failAll is like fail for a method on each server.
func (x *testRing) failAll(method string, n int, err error) {
	for i := range x.servers {
		x.fail(fmt.Sprint(method, i), n, err)
	}
}

func (x *testRing) kill(servers ...int) {
	for _, i := range servers {
		x.servers[i].kill()
	}
}
