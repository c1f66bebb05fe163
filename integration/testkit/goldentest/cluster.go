package goldentest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Cluster is a set of engines of one service that call each other within one
// process, for engines that use engine.Peers. Set the fields before the first
// call.
type Cluster struct {
	Engines []engine.Engine

	// RingOrder returns the numbers of all servers in the order of the ring for a
	// key. It must be the same for as long as Generation is not changed.
	RingOrder func(key string) []int
	// Ring is the generation of the ring, first 1.
	Ring atomic.Uint64
	// Passed is the time that has passed for all servers, in nanoseconds.
	Passed atomic.Int64
	// Fault, if set, is called before a server calls another one, and again
	// before it receives the result. If it returns an error, the call fails
	// with it.
	Fault func(c PeerCall) error
	// Alone is set if there are no concurrent calls. The test then fails if a
	// server calls another one while its model is locked.
	Alone bool

	t       testing.TB
	factory engine.Factory
	config  string
	service *service.Service
	members []*member
	lastID  atomic.Uint64
	alone   *alone // set by Replay
}

// PeerCall is a call between two servers of a Cluster.
type PeerCall struct {
	From, To int
	Method   string
	Answered bool // whether the call has been executed
}

type member struct {
	handlers map[string]engine.Handler
	model    sync.RWMutex
	changes  changes
	first    []byte // the initial model, to which the changes apply
	state    []byte // as from engine.AppendState
}

// NewCluster builds n engines of a service from the text of their
// configuration.
func NewCluster(t testing.TB, factory engine.Factory, typ, cfg string, n int) *Cluster {
	t.Helper()
	c := &Cluster{t: t, Alone: true, factory: factory, config: cfg}
	c.Ring.Store(1)
	var ok bool
	if c.service, ok = service.Lookup(typ); !ok {
		t.Fatalf("there is no service %s", typ)
	}
	for i := range n {
		env := c.env(i)
		env.Peers = peersOf{Cluster: c, self: i}
		e := Build(t, factory, cfg, env)
		c.Engines = append(c.Engines, e)
		c.members = append(c.members, &member{
			handlers: e.Handlers(), first: e.Pack(nil), state: engine.AppendState(nil, e),
		})
	}
	return c
}

func (c *Cluster) env(i int) engine.Env {
	env := Env(true)
	env.ID = fmt.Sprintf("127.0.0.%d_9199", i+1)
	start := env.Now()
	env.Now = func() time.Time { return start.Add(time.Duration(c.Passed.Load())) }
	return env
}

// ResetIDs makes generated ids begin at 1 again, as after the loss of the coordination tree.
func (c *Cluster) ResetIDs() { c.lastID.Store(0) }

// Caller returns a Caller for the i-th server. Calls lock the model in the mode
// that the service table declares.
func (c *Cluster) Caller(i int) Caller {
	return func(method string, params []byte) ([]byte, error) {
		out, err := c.execute(context.Background(), i, method, params)
		switch {
		case err == nil:
			return out, nil
		case errors.Is(err, errNoMethod):
			return nil, UnknownMethod
		case mpack.IsCast(err), err == mpack.ErrTruncated:
			return nil, BadArgument
		default:
			return nil, &CallError{err.Error()}
		}
	}
}

var errNoMethod = errors.New("no method error")

func (c *Cluster) execute(ctx context.Context, i int, method string, params []byte) ([]byte, error) {
	m := c.members[i]
	handle := m.handlers[method]
	row, ok := c.service.Method(method)
	if handle == nil || !ok {
		return nil, errNoMethod
	}
	args := mpack.NewReader(params)
	n, err := args.ArrayHeader()
	if err != nil {
		return nil, err
	}
	call := engine.Call{Context: ctx, Args: args, N: n}
	call.Begin(&m.model, row.Lock)
	if row.Role == service.Read {
		defer call.Unlock()
	} else {
		call.Record(&m.changes, method, m.changes.calls.Add(1))
		defer call.Recorded()
	}
	if err := handle(&call); err != nil {
		return nil, err
	}
	return call.Out, nil
}

// peersOf implements engine.Peers for one server of the Cluster.
type peersOf struct {
	engine.Unrecorded
	*Cluster
	self int
}

// NextID skips the ids below floor, as a new era does for all servers.
func (p peersOf) NextID(_ context.Context, floor uint64) (uint64, error) {
	id := p.lastID.Add(1)
	if id < floor {
		id = p.lastID.Add((floor>>32 + 1) << 32)
	}
	return id, nil
}

func (p peersOf) Owners(_ context.Context, key []byte, n int) ([]engine.Peer, error) {
	order := p.RingOrder(string(key))
	if len(order) == 0 {
		return nil, errors.New("no server found in cht: test")
	}
	var owners []engine.Peer
	for _, i := range order[:min(n, len(order))] {
		owners = append(owners, engine.Peer{
			ID: fmt.Sprintf("127.0.0.%d_9199", i+1), Addr: fmt.Sprintf("127.0.0.%d:9199", i+1), Self: i == p.self,
		})
	}
	return owners, nil
}

func (p peersOf) Owns(key []byte, n int) bool {
	order := p.RingOrder(string(key))
	return slices.Contains(order[:min(n, len(order))], p.self)
}

func (p peersOf) Generation() uint64 { return p.Ring.Load() }

func (p peersOf) Call(ctx context.Context, to engine.Peer, method string, args ...[]byte) ([]byte, error) {
	if p.Alone {
		if !p.members[p.self].model.TryLock() {
			p.t.Errorf("node %d calls %s of another one with its model held", p.self, method)
		} else {
			p.members[p.self].model.Unlock()
		}
	}
	var last byte
	if _, err := fmt.Sscanf(to.Addr, "127.0.0.%d:9199", &last); err != nil {
		return nil, fmt.Errorf("there is no node %s", to.Addr)
	}
	call := PeerCall{From: p.self, To: int(last) - 1, Method: method}
	if err := p.fault(call); err != nil {
		return nil, err
	}
	params := mpack.AppendArrayHeader(nil, len(args))
	for _, a := range args {
		params = append(params, a...)
	}
	result, err := p.execute(ctx, call.To, method, params)
	call.Answered = true
	if lost := p.fault(call); lost != nil {
		return nil, lost
	}
	return result, err
}

func (c *Cluster) fault(call PeerCall) error {
	if c.Fault == nil {
		return nil
	}
	return c.Fault(call)
}
