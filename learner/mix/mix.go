// Package mix shares what the nodes of a cluster have learned.
//
// The linear mixer combines what all nodes have learned since the last MIX
// into one diff. In every round, the node that holds the cluster's lock is the
// master: it collects the nodes' diffs (get_diff), combines them in the
// order of the nodes, and sends the result to all nodes (put_diff). A node
// whose model is not current copies the whole model of another node
// (get_model). Only nodes with a current model are listed as active, and
// proxies call only these.
//
// The push mixers (random, broadcast, skip) have no master: every node
// exchanges rows with peers that it chooses. This works only for models that
// consist of rows of a table.
//
// The linear mixer consists of a master, which holds the cluster's lock, rounds, which collect and
// distribute diffs, and a participant, which answers other nodes. Package member says which models may
// take part, and follows the cluster's manifest. A master can keep the lock from one round to the next; see tenure.go.
//
// Decisions are made by pure functions (schedule.go, origin.go, fold.go,
// tenure_rules.go, choose_peers.go). The other files carry them out with package rpc and package
// coord. The messages have the original's format, so nodes of both
// implementations can mix with each other. So do log lines that scripts look
// for; in these, "ZooKeeper" means any coordination service.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package mix

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/idle"
	"github.com/jubatus/jubatus-go/internal/waitlock"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/internal/node/member"
	"github.com/jubatus/jubatus-go/learner/internal/node/replica"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixer shares one node's model. Updated and Status may be called as soon as
// New has returned, also concurrently.
type Mixer interface {
	// Start starts mixing. The node must be registered.
	Start(ctx context.Context) error
	// Drain prepares the node for Stop: it removes it from the list of active
	// nodes, waits until its updates have ended, and shares what it has not
	// shared yet, if possible before ctx is done. If there is no other node, it
	// returns at once.
	Drain(ctx context.Context)
	// Stop stops the mixer and waits for all rounds to end. It may be called
	// without Start.
	Stop()
	// Updated counts an update of the model with a number of examples. It does not
	// wait.
	Updated(examples int)
	// Replaced must be called when a client has loaded or cleared the model, before the
	// call is answered.
	Replaced()
	// Active reports whether the node is in the list of active nodes.
	Active() bool
	// Status reports the mixer's keys of get_status.
	Status(set func(key, value string))
	// Stats returns what the mixer has done so far.
	Stats() Stats
}

// Settings are the users' settings for mixing.
type Settings struct {
	Mixer string // its name

	IntervalSec         int // between rounds if there are updates; 0 disables this condition
	IntervalCount       int // the number of updates after which to mix at once; 0 disables this condition
	InterconnectTimeout int // seconds, for each call to another node

	// AcceptLoss lets the cluster use the newest model that is left, although its servers had
	// more on disk before.
	AcceptLoss bool
	// FloorPeriod is the shortest time between the deletions of old changes that one node makes
	// possible; 0 means a minute.
	FloorPeriod time.Duration

	// Prompt makes the linear mixer share updates at once, at most once a
	// second, instead of using the intervals.
	Prompt bool
}

// CallTimeout returns the time limit of a call to another node.
func (s *Settings) CallTimeout() time.Duration {
	return time.Duration(s.InterconnectTimeout) * time.Second
}

// Node is the node whose model a mixer shares, and its place in the cluster.
type Node struct {
	Type, Name string // of the cluster
	Self       coord.Identity

	Coordinator coord.Coordinator
	Presence    *coord.Presence
	View        *coord.View

	Engine engine.Engine
	Model  *sync.RWMutex // guards the engine
	Server *rpc.Server   // where the mixer's methods are registered

	// Shared describes what the nodes' models have in common. Model guards it.
	Shared *changes.Model
	// State keeps the changes that this node makes; nil if it keeps none.
	State *durable.Store
	// Ready returns an error while a node with State must not take part in a MIX.
	Ready func() error

	// FinishUpdates is called before the last MIX, when the node is no longer
	// listed as active. It waits until no client updates the model.
	FinishUpdates func(ctx context.Context)

	// Load replaces the model with that of a model file. With the model locked, it calls replaced
	// with the description of the model before, which returns that of the new one.
	Load func(file []byte, replaced func(before changes.Model) changes.Model) error

	// Membership is set by package learner. If it is nil, the cluster has no manifest.
	Membership *member.Server

	// Shutdown stops the node. It is called if the cluster uses another
	// protocol.
	Shutdown func()

	// Dial connects to other nodes. If it is nil, TCP is used.
	Dial func(ctx context.Context, addr string) (net.Conn, error)

	Log *slog.Logger
}

// The names of the mixers.
const (
	LinearMixer    = "linear_mixer"
	RandomMixer    = "random_mixer"
	BroadcastMixer = "broadcast_mixer"
	SkipMixer      = "skip_mixer"
)

// Known returns an error for users unless there is a mixer with the given name.
func Known(name string) error {
	switch name {
	case LinearMixer, RandomMixer, BroadcastMixer, SkipMixer:
		return nil
	}
	return config.RuntimeError("unsupported mix type (" + name + ")")
}

// New returns a mixer and registers its methods with the node's server. It
// fails if there is no such mixer or if it cannot share the node's model.
// Errors are those of package config.
func New(s Settings, n Node) (Mixer, error) {
	switch s.Mixer {
	case LinearMixer:
		return newLinear(s, n), nil
	case RandomMixer:
		return newPush(s, n, randomPeer)
	case BroadcastMixer:
		return newPush(s, n, otherNodes)
	case SkipMixer:
		return newPush(s, n, skipPeers)
	default:
		return nil, Known(s.Mixer)
	}
}

// mixer is what all mixers have in common.
type mixer struct {
	Settings
	Node
	replica      *replica.Replica
	server       *member.Server
	counter      *mixScheduler
	backlog      backlog
	history      history
	transfers    *transfers
	conns        connections
	modelChanges atomic.Uint64 // how often what the nodes have in common has changed

	roundLock waitlock.Mutex // held during a round; only one runs at a time in this process
	running   atomic.Bool
	ctx       context.Context // of everything except calls from other nodes; ends with Stop
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	stopped   sync.Once

	// exchange is held while a diff is read from the model or put into it. It
	// is always locked before the model.
	exchange waitlock.Mutex
}

func newMixer(s Settings, n Node) *mixer {
	if n.Shared == nil {
		n.Shared = new(changes.Model)
	}
	m := &mixer{Settings: s, Node: n}
	m.replica = replica.New(n.Engine, n.Model, n.Shared)
	if m.server = n.Membership; m.server == nil {
		store := manifest.Store{Coordinator: n.Coordinator, Type: n.Type, Name: n.Name}
		m.server = &member.Server{Member: member.New(member.Options{Store: store, Identity: n.Self, Log: n.Log}), Life: lifecycle.New()}
	}
	m.counter = newCounter(trigger{count: uint64(max(s.IntervalCount, 0)), interval: time.Duration(s.IntervalSec) * time.Second})
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.transfers = newTransfers()
	m.transfers.watched = m.server.Watched
	m.conns.newPool = m.newPool
	return m
}

// start runs the mixer until Stop.
func (m *mixer) start(run func()) {
	m.running.Store(true)
	m.wg.Go(run)
}

// Stop implements Mixer.
func (m *mixer) Stop() {
	m.stopped.Do(func() {
		m.running.Store(false)
		m.cancel()
		m.wg.Wait()
		m.counter.planRound(0)
		m.transfers.close()
		m.conns.close()
		m.roundLock.Lock() // waits for the current round and prevents others
	})
}

// Updated implements Mixer.
func (m *mixer) Updated(examples int) {
	m.backlog.noteUpdate()
	m.counter.updated(uint64(examples))
}

// Replaced implements Mixer.
func (m *mixer) Replaced() { m.modelChanges.Add(1) }

// Stats implements Mixer.
func (m *mixer) Stats() Stats {
	s := m.history.stats()
	s.Unshared = m.counter.unshared()
	s.Delay, s.Sustained = m.backlog.delays()
	return s
}

// Active implements Mixer.
func (m *mixer) Active() bool { return m.Presence.Has(m.activePath()) }

// setActive adds the node to the list of active nodes or removes it. The
// channel is closed when that is done.
func (m *mixer) setActive(active bool) <-chan struct{} {
	if active {
		return m.Presence.Keep(m.activePath(), nil)
	}
	return m.Presence.Drop(m.activePath())
}

func (m *mixer) activePath() string { return coord.ActivePath(m.Type, m.Name, m.Self) }

// withReadLock calls f with the model held for reading.
func (m *mixer) withReadLock(f func()) {
	m.Model.RLock()
	defer m.Model.RUnlock()
	f()
}

// handleDoMix registers the method do_mix, which starts a round as soon as
// possible. It returns true unless that is impossible.
func (m *mixer) handleDoMix(round func(ctx context.Context) error) {
	m.Server.HandleUnbounded("do_mix", func(ctx context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		m.Log.Info("forced to mix by user RPC")
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(m.ctx, cancel)()
		err := round(ctx)
		if err != nil {
			m.Log.Error("exception in manual mix: " + err.Error())
		}
		return mpack.AppendBool(out, err == nil), nil
	})
}

// newPool returns a pool that replaces idle connections before other nodes close them.
func (m *mixer) newPool() *rpc.Pool {
	client := rpc.ClientOptions{
		Timeout: m.CallTimeout(), ConnectTimeout: m.CallTimeout(), Dial: m.Dial, TLS: m.Server.Certs().Client, Relay: true,
	}
	return rpc.NewPool(rpc.PoolOptions{Client: client, Expire: idle.Limit(tenureIdle, client.TLS)})
}

// skipIntegerArgument reads and ignores the argument of methods that have an unused one.
func skipIntegerArgument(req *rpc.Request) error {
	args, _, err := readArguments(req, 1)
	if err != nil {
		return err
	}
	_, err = args.Int64()
	return err
}

// unusedArgument are the params for such methods.
var unusedArgument = []byte{0x91, 0x00}

// readArguments returns the arguments of a call that needs at least n.
func readArguments(req *rpc.Request, n int) (args mpack.Reader, argc int, err error) {
	args = mpack.NewReader(req.Params)
	argc, err = args.ArrayHeader()
	if err == nil && argc < n {
		err = mpack.ErrLength
	}
	return args, argc, err
}

// appendRaw appends a payload to a message of the original's methods.
func appendRaw(b, payload []byte) ([]byte, error) {
	if len(payload) > math.MaxUint32 {
		return nil, tooLargeError(len(payload))
	}
	return mpack.AppendRaw(b, payload), nil
}

// tooLargeError returns the error for a payload that no single message can contain.
func tooLargeError(size int) error {
	return fmt.Errorf("%d bytes are too many for a server that does not receive them in parts (at most %d)", size, math.MaxUint32)
}

// recoverAsError, when deferred, turns a panic into an error that contains the stack.
func recoverAsError(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("panic: %v stack=%q", cause, debug.Stack())
	}
}
