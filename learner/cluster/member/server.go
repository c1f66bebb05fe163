package member

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Server is a server in its cluster. Package learner sets the first group of fields, and the linear
// mixer those of the second with Attach.
type Server struct {
	Member  *Member
	Life    *lifecycle.Lifecycle
	Config  string                   // the text of the configuration
	Fits    func(config string) bool // reports whether a model with another configuration fits this server
	Divided bool                     // as in service.Service
	// Ring has the paths of the server's ring nodes, if it creates them only once it serves.
	Ring []string
	// Quiesce is set if the manifest assigns keys to the server, which then waits for the event
	// Collected. It waits until nothing that was begun under an earlier manifest changes the model.
	Quiesce func(ctx context.Context)
	// Find returns the path of the model that was saved with an id.
	Find func(id string) (path string, err error)
	// Unpack checks and decodes a model. commit replaces the current model, and must be called with the model's lock held.
	Unpack func(f *modelfile.File, source string) (commit func(), err error)
	// ConfigFor returns the configuration that the server has after it loads a model with the configuration learned.
	ConfigFor func(learned string) string
	// Scratch returns a second engine with the model in f, or nil if loading f into the server could give a different model. The
	// field may be nil.
	Scratch func(f *modelfile.File) (engine.Engine, error)
	// Keep archives the model of an epoch as a version, if the model keeps versions. It is called before the method clear ends
	// the epoch, and after the method load has ended it. cause is the method's name.
	Keep func(ctx context.Context, cause string, epoch uint64)
	// Retired is called when the model is set aside, before it is replaced. Previous then returns a model file of it, given
	// its epoch. Both may be nil.
	Retired  func(aside replica.Aside, ended time.Time)
	Previous func(ctx context.Context, epoch uint64) (content []byte, release func(), err error)
	// Preserve calls a function that empties the model, and keeps the predictions that wait for labels. It may be nil.
	Preserve func(empty func() error) error
	// Watched wraps the mixer's calls to other servers. It may be nil.
	Watched Watcher

	Protocol     Protocol
	Status       *Status
	LowWaterMark *LowWaterMark
	Fence        *Fence

	Staging atomic.Bool // whether a second model may be in memory

	// ActiveEpoch asks an active server for the epoch of its model, and returns 0 if none reports it. The linear mixer sets it.
	ActiveEpoch func(ctx context.Context) uint64
}

// Watcher makes a call to the server at an address. It may cancel the call if that server cannot answer.
type Watcher func(ctx context.Context, addr string, call func(context.Context) ([]byte, error)) ([]byte, error)

// Call makes a call through the watcher, or directly if that is nil.
func (w Watcher) Call(ctx context.Context, addr string, call func(context.Context) ([]byte, error)) ([]byte, error) {
	if w == nil {
		return call(ctx)
	}
	return w(ctx, addr, call)
}

// Disk is what membership needs of a *durable.Store, which documents the methods.
type Disk interface {
	Imported() bool
	Updated() bool
	Updates() changes.VersionVector
}

// Mixer is what membership needs of the linear mixer.
type Mixer struct {
	Context  context.Context // ends when the mixer stops
	Presence *coord.Presence
	Replica  *replica.Replica
	Journal  replica.Journal
	Disk     Disk // nil without a state directory

	Running       func() bool
	Changed       func(mix bool) // called after the state has changed; mix is as in membership.Ready
	FinishUpdates func(ctx context.Context)

	// Exchange keeps diffs from being made or applied. While it is held, Settle marks everything in the locked model as shared,
	// and Reset forgets what a replaced model had not shared.
	Exchange sync.Locker
	Settle   func() error
	Reset    func()
	// SettleScratch is like Settle for an engine of Server.Scratch.
	SettleScratch func(engine.Engine) error

	Master Master
	// Mix leads a round of MIX, and calls seal to complete its result. CatchUp copies a peer's model. Both need the master lock.
	Mix     func(ctx context.Context, seal func(Round) []engine.Change) (Round, error)
	CatchUp func(ctx context.Context) error

	// Dial returns connections to other servers, and Limit is how long a call may take.
	Dial  func() (call Caller, close func())
	Limit time.Duration
}

// Master runs functions while the server holds the cluster's master lock.
type Master interface {
	// Try waits for the lock until waiting is done, and then runs do with the context working. It returns nil early once needed
	// is false, as when another master has done the work.
	Try(waiting, working context.Context, needed func() bool, do func(context.Context) error) error
	// Lead is like Try, but also waits for servers that are registering again.
	Lead(ctx context.Context, do func(context.Context) error) error
	// Answering returns a context that ends with ctx or stop, or when the coordination service stops answering.
	Answering(ctx context.Context) (answering context.Context, stop func())
}

// Caller calls a method of another server.
type Caller func(ctx context.Context, addr, method string, argument []byte) ([]byte, error)

// Round is what the master knows of a MIX.
type Round struct {
	Reading                  // the cluster's record, as read before the MIX
	Nodes   []coord.Identity // the servers that take part
	From    []coord.Identity // the servers whose diffs are in the result
	Result  *changes.Result  // nil if no diff had a model version
}

// The delays before a retry after a conflict with other servers and after a failure, and the timeout of a request to the
// coordination service.
const (
	othersPause  = 50 * time.Millisecond
	failurePause = 500 * time.Millisecond
	requestLimit = 5 * time.Second
)

// base has the parts of a server that all of its protocol uses. They do not change.
type base struct {
	*Server
	Mixer
	log         *slog.Logger
	coordinator coord.Coordinator
}

// Attach gives the server its linear mixer, and sets Protocol, Status, LowWaterMark and Fence.
func (s *Server) Attach(m Mixer, mark LowWaterMarkOptions) {
	n := &base{s, m, s.Member.Log, s.Member.Store.Coordinator}
	s.Protocol, s.Status, s.LowWaterMark = Unmanaged{}, newStatus(n), &LowWaterMark{n: n, options: mark}
	s.Fence = &Fence{n: n}
	if s.Member.Epochs {
		f, c := &follower{base: n}, &committer{base: n, incarnation: NewName()}
		saved := savedFiles{n, f, new(wait.Mutex)}
		s.Protocol = managed{f, replacer{n, f, c, saved, new(atomic.Uint64)}, c, saved}
	}
}

// NewName returns a random, nonzero name for a model or a marker.
func NewName() uint64 { return 1 + rand.Uint64N(1<<63) }

func (n *base) registered(ctx context.Context) (manifest.Servers, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	return n.Member.Store.Registered(ctx)
}

// others returns the other registered servers that follow the manifest.
func (n *base) others(ctx context.Context) (manifest.Servers, error) {
	registered, err := n.registered(ctx)
	return slices.DeleteFunc(registered, func(s manifest.Server) bool { return s.ID == "" || s.Identity == n.Member.Identity }), err
}

// watchNodes returns a channel that reports changes of the registered servers.
func (n *base) watchNodes(ctx context.Context) <-chan struct{} {
	return n.coordinator.Watch(ctx, coord.NodesPath(n.Member.Store.Type, n.Member.Store.Name))
}
