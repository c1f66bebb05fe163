package handover

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var peerB, peerC = peer("B"), peer("C")

// peer returns a server whose id is also the name of its host and of its machine.
func peer(id string) manifest.Server {
	return manifest.Server{Identity: coord.Identity{Host: id, Port: 9199}, ID: id, Disk: true, Machine: id}
}

// ring is the handover of one of three owners. The others, peerB and peerC, are fakes that answer barriers and probes.
type ring struct {
	*testing.T
	*Handover
	self   manifest.Server
	client *coordtest.FakeClient

	silent        sync.Map      // has the ids of the peers that cannot be reached
	peersHaveData atomic.Bool   // their answer to a barrier
	witnessed     atomic.Uint64 // their answer to BypassedMethod
	compareFails  atomic.Bool

	mu       sync.Mutex
	compared []bool // for each comparison, whether it was allowed to drop data
}

// inRing runs a test in simulated time. The server is serving, but does not follow the ring yet.
func inRing(t *testing.T, copies int, test func(*ring)) {
	synctest.Test(t, func(t *testing.T) {
		r := &ring{T: t, client: coordtest.NewFake().Open()}
		t.Cleanup(func() { r.client.Close() })
		log := slog.New(slog.DiscardHandler)

		m := member.New(member.Options{
			Store:    manifest.Store{Coordinator: r.client, Type: "graph", Name: "m"},
			Identity: peer("A").Identity, Machine: "A", Epochs: true, Dir: "never opened", Log: log,
		})
		r.self = m.Server()
		r.Handover = New(Server{
			Member: m, Life: lifecycle.New(), Copies: copies, Conditional: func(method string) bool { return method == "remove_node" },
			Reconcile: r.reconcile, Call: r.answer, Probe: r.answer, Log: log,
			Empty: func() bool { return true },
			Epoch: func() uint64 { return 0 },
			Ready: func() {},
		})
		r.Life.Set(lifecycle.State{Phase: lifecycle.Serving})

		r.found(manifest.Servers{r.self, peerB, peerC})
		test(r)
	})
}

func (r *ring) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// found registers servers, and makes them the owners of a new ring.
func (r *ring) found(all manifest.Servers) {
	r.must(coord.Prepare(r.Context(), r.client, "graph", "m"))
	r.must(coord.CreateDirs(r.Context(), r.client, coord.NodesPath("graph", "m")))

	first := manifest.Manifest{Cluster: "cluster"}
	for _, s := range all {
		r.register(s)
		first = first.Admit(s, all)
	}
	r.change(func(manifest.Manifest) manifest.Manifest { return first.Found(r.Copies) })
}

func (r *ring) register(s manifest.Server) {
	_, err := r.client.Create(r.Context(), coord.NodePath("graph", "m", s.Identity), s.Entry(), coord.Ephemeral)
	r.must(err)
}

func (r *ring) unregister(s manifest.Server) {
	r.must(r.client.Delete(r.Context(), coord.NodePath("graph", "m", s.Identity)))
}

// change changes the manifest, and waits until the server has reacted.
func (r *ring) change(do func(manifest.Manifest) manifest.Manifest) {
	_, err := r.Member.Update(r.Context(), func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) { return do(m), nil })
	r.must(err)
	synctest.Wait()
}

func (r *ring) resign() {
	r.change(func(m manifest.Manifest) manifest.Manifest { return m.Resign(r.self.ID) })
}

func (r *ring) serveFromCache() { r.Life.Set(lifecycle.State{Phase: lifecycle.Serving, Cached: true}) }

// receipt records that a peer has collected under the present version.
func (r *ring) receipt(s manifest.Server) {
	r.change(func(m manifest.Manifest) manifest.Manifest { return m.Collect(s.ID, m.Ring.Version) })
}

// hasCollected reports whether the manifest has the server's receipt for the present version.
func (r *ring) hasCollected() bool {
	now := r.Placement().Ring
	return now.Progress[r.self.ID].Collected == now.Version
}

// start follows the ring until the test ends, and waits for the first step.
func (r *ring) start() {
	r.Cleanup(r.Start())
	synctest.Wait()
}

// pass lets some time pass, and waits until the server has done what is due.
func (r *ring) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *ring) reconcile(ctx context.Context) error {
	if r.compareFails.Load() {
		return errors.New("the comparison fails")
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.compared = append(r.compared, Releasing(ctx))
	return nil
}

func (r *ring) comparisons() []bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.compared)
}

// answer executes a call on a peer.
func (r *ring) answer(_ context.Context, addr, method string, _ ...[]byte) ([]byte, error) {
	id, _, err := net.SplitHostPort(addr)
	if _, silent := r.silent.Load(id); silent {
		return nil, rpc.ErrConnect
	}

	if method == BypassedMethod {
		return mpack.AppendUint(nil, r.witnessed.Load()), err
	}
	result := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), id)
	return mpack.AppendBool(result, !r.peersHaveData.Load()), err
}
