package goldentest

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// changes records the changes of a server.
type changes struct {
	calls atomic.Uint64
	mu    sync.Mutex
	list  []engine.Change // guarded by mu
}

// Changed implements engine.Recorder.
func (r *changes) Changed(c engine.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Args, c.Outside = bytes.Clone(c.Args), bytes.Clone(c.Outside)
	r.list = append(r.list, c)
}

// Between implements engine.Recorder.
func (r *changes) Between() {}

// Replay replays all changes that calls have made to the i-th server on a new engine, and returns the engine. It
// reports an error if the engine calls another server meanwhile.
func (c *Cluster) Replay(t testing.TB, i int) engine.Engine {
	t.Helper()
	env, peers := c.env(i), &alone{}
	env.Peers = peers
	env.Now = func() time.Time { return time.Unix(1, 0) } // the recorded time counts
	e := Build(t, c.factory, c.config, env)
	m := c.members[i]
	Load(t, e, m.first, engine.FromFile)
	r := mpack.NewReader(m.state)
	if err := engine.ReadState(&r, e); err != nil {
		t.Fatal(err)
	}
	peers.t, c.alone = t, peers
	c.ReplayOn(t, i, e)
	return e
}

// Checkpoint makes Replay start from saved copies of the current models.
func (c *Cluster) Checkpoint() {
	for i, e := range c.Engines {
		m := c.members[i]
		m.first, m.state, m.changes.list = e.Pack(nil), engine.AppendState(nil, e), nil
	}
}

// ReplayOn is like Replay for an existing engine.
func (c *Cluster) ReplayOn(t testing.TB, i int, e engine.Engine) {
	t.Helper()
	handlers := e.Handlers()
	var model sync.RWMutex
	for _, change := range c.members[i].changes.list {
		switch change.Method {
		case "": // the end of a call
			continue
		case mixSent:
			Diff(e)
			continue
		case mixPut:
			c.alone.mixes = true
			put(t, e, change.Args)
			c.alone.mixes = false
			continue
		}
		m, ok := c.service.Method(change.Method)
		if !ok {
			t.Fatalf("a change is recorded as %q", change.Method)
		}
		call := engine.Call{Context: context.Background()}
		call.Begin(&model, m.Lock)
		call.Replay(change)
		handlers[change.Method](&call) //nolint:errcheck // calls that failed do so again
		call.Unlock()
	}
}

// The methods of the changes that Mix records.
const (
	mixSent = "get_diff"
	mixPut  = "put_diff"
)

// Mix makes one round of linear MIX.
func (c *Cluster) Mix() {
	c.t.Helper()
	c.MixAround(func() {})
}

// MixAround is like Mix, and calls a function between the collection of the diffs and their distribution.
func (c *Cluster) MixAround(meanwhile func()) {
	c.t.Helper()
	var folds []engine.Fold
	for _, m := range c.Engines[0].Mixables() {
		folds = append(folds, m.NewFold())
	}
	for i, e := range c.Engines {
		for j, m := range e.Mixables() {
			if err := engine.FoldDiff(folds[j], m); err != nil {
				c.t.Fatal(err)
			}
		}
		c.members[i].changes.Changed(engine.Change{Method: mixSent})
	}
	meanwhile()

	var mixed []byte
	for _, f := range folds {
		mixed = engine.AppendResult(mixed, f)
	}
	for i, e := range c.Engines {
		put(c.t, e, mixed)
		c.members[i].changes.Changed(engine.Change{Method: mixPut, Args: mixed})
	}
}

// put applies the result of a MIX.
func put(t testing.TB, e engine.Engine, mixed []byte) {
	t.Helper()
	r := mpack.NewReader(mixed)
	for _, m := range e.Mixables() {
		if ok, err := engine.PutResult(m, &r); !ok || err != nil {
			t.Fatalf("mixed: %v, %v", ok, err)
		}
	}
}

// alone is an engine.Peers that fails the test if it is used after t is set. The engine may only look up the ring while
// it applies the result of a MIX.
type alone struct {
	engine.Unrecorded
	t     testing.TB
	mixes bool
}

var errAlone = errors.New("there are no other nodes")

func (a *alone) wrong(method string) {
	if a.t != nil {
		a.t.Errorf("%s is called while changes are repeated", method)
	}
}

func (a *alone) NextID(context.Context, uint64) (uint64, error) {
	a.wrong("NextID")
	return 0, errAlone
}

func (a *alone) Owners(context.Context, []byte, int) ([]engine.Peer, error) {
	a.wrong("Owners")
	return nil, errAlone
}

func (a *alone) Owns([]byte, int) bool {
	if !a.mixes {
		a.wrong("Owns")
	}
	return false
}

func (a *alone) Generation() uint64 {
	if !a.mixes {
		a.wrong("Generation")
	}
	return 0
}

func (a *alone) Call(_ context.Context, _ engine.Peer, method string, _ ...[]byte) ([]byte, error) {
	a.wrong(method)
	return nil, errAlone
}

// Rejoin calls the hook that the i-th engine runs when its server rejoins the cluster.
func (c *Cluster) Rejoin(i int) error {
	m := c.members[i]
	call := engine.Call{Context: context.Background()}
	call.Begin(&m.model, service.None)
	call.Record(&m.changes, "", m.changes.calls.Add(1))
	defer call.Recorded()
	return c.Engines[i].(engine.Rejoiner).Rejoin(&call)
}
