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
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/idle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixer shares one server's model. Updated and Status may be called as soon as
// New has returned, also concurrently.
type Mixer interface {
	// Start starts mixing. The server must be registered.
	Start(ctx context.Context) error
	// Drain prepares the server for Stop. It removes the server from the list of active servers, waits until its updates have
	// ended, and shares what is not shared yet, as far as that is possible before ctx is done. If there is no other
	// server, it returns at once.
	Drain(ctx context.Context)
	// Stop stops the mixer and waits for all rounds to end. It may be called
	// without Start.
	Stop()
	// Updated counts one update of the model, in which it has learned the given number of examples. It does not block.
	Updated(examples int)
	// Replaced must be called when a client has loaded or cleared the model, before the
	// call is answered.
	Replaced()
	// Active reports whether the server is in the list of active servers.
	Active() bool
	// Status calls set with the mixer's entries of get_status.
	Status(set func(key, value string))
	// Stats returns what the mixer has done so far.
	Stats() Stats
}

// Settings are the users' settings for mixing.
type Settings struct {
	// Mixer is the name of the mixer, such as LinearMixer.
	Mixer string

	// IntervalSec is the number of seconds between rounds while there are updates. Zero disables this condition.
	IntervalSec int

	// IntervalCount is the number of updates after which a round begins at once. Zero disables this condition.
	IntervalCount int

	// InterconnectTimeout limits each call to another server, in seconds.
	InterconnectTimeout int

	// AcceptLoss lets the cluster continue with the newest model that is left, even if that lacks changes which its
	// servers once had on disk.
	AcceptLoss bool
	// LowWaterMarkPeriod is how often, at most, a server raises the cluster's low-water mark: the set of changes that every
	// model must contain. Each raise lets the servers delete old records of their journals. Zero means one minute.
	LowWaterMarkPeriod time.Duration

	// Prompt makes the linear mixer share updates as soon as possible, with at most one round a second, instead of
	// following IntervalSec and IntervalCount.
	Prompt bool
}

// CallTimeout returns the time limit of a call to another server.
func (s *Settings) CallTimeout() time.Duration {
	return time.Duration(s.InterconnectTimeout) * time.Second
}

// Server describes the server whose model a mixer shares, and its place in the cluster.
type Server struct {
	// Type and Name identify the cluster, and Self this server in it.
	Type, Name string
	Self       coord.Identity

	Coordinator coord.Coordinator
	Presence    *coord.Presence
	View        *coord.View

	Engine engine.Engine

	// Model guards Engine and Version.
	Model *sync.RWMutex

	// RPC is where New registers the methods for other servers.
	RPC *rpc.Server

	// Version is the version of the model: what it has in common with those of the other servers.
	Version *changes.ModelVersion
	// State journals this server's changes. It is nil if the server has no state directory.
	State *durable.Store
	// Ready returns an error while the server must not take part in a MIX, for example because it is still restoring its
	// model from State.
	Ready func() error

	// FinishUpdates is called before the last MIX, when the server is no longer
	// listed as active. It waits until no client updates the model.
	FinishUpdates func(ctx context.Context)

	// Load replaces the model by the one in file. While it holds the model's lock, it passes the old model's version to
	// the callback replaced, which returns the version for the new model.
	Load func(file []byte, replaced func(before changes.ModelVersion) changes.ModelVersion) error

	// Membership lets the mixer follow the cluster's manifest. It is nil if the cluster has none.
	Membership *member.Server

	// Shutdown stops the server. It is called if the cluster uses another version of the MIX protocol.
	Shutdown func()

	// Dial connects to other servers. If it is nil, TCP is used.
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

// Known returns an error, worded for users, unless there is a mixer with the given name.
func Known(name string) error {
	switch name {
	case LinearMixer, RandomMixer, BroadcastMixer, SkipMixer:
		return nil
	}
	return config.RuntimeError("unsupported mix type (" + name + ")")
}

// New returns a mixer and registers its methods with Server.RPC. It
// fails if there is no such mixer or if it cannot share the server's model.
// Errors are those of package config.
func New(s Settings, n Server) (Mixer, error) {
	switch s.Mixer {
	case LinearMixer:
		return newLinearMixer(s, n), nil
	case RandomMixer:
		return newPushMixer(s, n, randomPeer)
	case BroadcastMixer:
		return newPushMixer(s, n, otherServers)
	case SkipMixer:
		return newPushMixer(s, n, peersAtHalvingDistances)
	default:
		return nil, Known(s.Mixer)
	}
}

// mixer is what all mixers have in common.
type mixer struct {
	Settings
	Server
	replica   *replica.Replica
	server    *member.Server
	scheduler *mixScheduler
	backlog   sharingDelayTracker
	history   roundHistory
	transfers *chunkedTransfers
	conns     reusablePool

	// modelChanges counts how often a MIX has changed the model, or the model was replaced. A copy of the model that
	// was made for other servers to fetch is valid as long as this counter stays the same.
	modelChanges atomic.Uint64

	// roundLock is held during a round, so that this process leads only one at a time.
	roundLock wait.Mutex
	running   atomic.Bool

	// ctx is canceled by Stop. It is the context for all of the mixer's work, except for handling calls from other
	// servers.
	ctx     context.Context
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	stopped sync.Once

	// diffLock is held while a diff is read from the model or put into it. It
	// is always locked before the model.
	diffLock wait.Mutex
}

func newMixer(s Settings, n Server) *mixer {
	if n.Version == nil {
		n.Version = new(changes.ModelVersion)
	}
	m := &mixer{Settings: s, Server: n}
	m.replica = replica.New(n.Engine, n.Model, n.Version)
	if m.server = n.Membership; m.server == nil {
		store := manifest.Store{Coordinator: n.Coordinator, Type: n.Type, Name: n.Name}
		m.server = &member.Server{Member: member.New(member.Options{Store: store, Identity: n.Self, Log: n.Log}), Life: lifecycle.New()}
	}
	m.scheduler = newMixScheduler(mixThresholds{minUpdates: uint64(max(s.IntervalCount, 0)), interval: time.Duration(s.IntervalSec) * time.Second})
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.transfers = newChunkedTransfers()
	m.transfers.callWatcher = m.server.Watched
	m.conns.newPool = m.newPool
	return m
}

// start calls run, the mixer's main loop, in a goroutine for which Stop waits.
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
		m.scheduler.requestRoundAfter(0)
		m.transfers.close()
		m.conns.close()
		// Wait for the current round, and never unlock, so that no other round starts.
		m.roundLock.Lock()
	})
}

// Updated implements Mixer.
func (m *mixer) Updated(examples int) {
	m.backlog.noteUpdate()
	m.scheduler.noteUpdate(uint64(examples))
}

// Replaced implements Mixer.
func (m *mixer) Replaced() { m.modelChanges.Add(1) }

// Stats implements Mixer.
func (m *mixer) Stats() Stats {
	s := m.history.stats()
	s.Unshared = m.scheduler.unsharedExamples()
	s.Delay, s.Sustained = m.backlog.currentAndSustainedDelay()
	return s
}

// Active implements Mixer.
func (m *mixer) Active() bool { return m.Presence.Has(m.ownActiveEntryPath()) }

// setActive adds the server to the list of active servers, or removes it. The returned channel is closed when that is done.
func (m *mixer) setActive(active bool) <-chan struct{} {
	if active {
		return m.Presence.Keep(m.ownActiveEntryPath(), nil)
	}
	return m.Presence.Drop(m.ownActiveEntryPath())
}

func (m *mixer) ownActiveEntryPath() string { return coord.ActivePath(m.Type, m.Name, m.Self) }

func (m *mixer) withReadLock(f func()) {
	m.Model.RLock()
	defer m.Model.RUnlock()
	f()
}

// registerManualMixMethod registers the method do_mix, which calls round and returns whether that has succeeded.
func (m *mixer) registerManualMixMethod(round func(ctx context.Context) error) {
	m.RPC.HandleUnbounded("do_mix", func(ctx context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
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

// newPool returns a pool that replaces idle connections before other servers close them.
func (m *mixer) newPool() *rpc.Pool {
	client := rpc.ClientOptions{
		Timeout: m.CallTimeout(), ConnectTimeout: m.CallTimeout(), Dial: m.Dial, TLS: m.RPC.Certs().Client, Relay: true,
	}
	return rpc.NewPool(rpc.PoolOptions{Client: client, Expire: idle.Limit(maxTenureIdleTime, client.TLS)})
}

// skipIntegerArgument checks that req has an integer argument, which the original Jubatus's methods require and do not
// use.
func skipIntegerArgument(req *rpc.Request) error {
	args, _, err := readArguments(req, 1)
	if err != nil {
		return err
	}
	_, err = args.Int64()
	return err
}

// unusedArgument is the encoded params [0], for the original Jubatus's methods that require an integer and ignore it.
var unusedArgument = []byte{0x91, 0x00}

// readArguments returns a reader for the arguments of req, and their number. It fails if there are fewer than n.
func readArguments(req *rpc.Request, n int) (args mpack.Reader, argc int, err error) {
	args = mpack.NewReader(req.Params)
	argc, err = args.ArrayHeader()
	if err == nil && argc < n {
		err = mpack.ErrLength
	}
	return args, argc, err
}

// appendRaw appends payload to b as a MessagePack raw, as the original Jubatus's methods need it. It fails if payload
// is too large for that.
func appendRaw(b, payload []byte) ([]byte, error) {
	if len(payload) > math.MaxUint32 {
		return nil, tooLargeError(len(payload))
	}
	return mpack.AppendRaw(b, payload), nil
}

func tooLargeError(size int) error {
	return fmt.Errorf("%d bytes are too many for a server that does not receive them in parts (at most %d)", size, math.MaxUint32)
}

// recoverAsError must be deferred. It turns a panic into an error in *err, which contains the stack.
func recoverAsError(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("panic: %v stack=%q", cause, debug.Stack())
	}
}
