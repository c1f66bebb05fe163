package learner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/cluster/latelabel"
	"github.com/jubatus/jubatus-go/learner/cluster/unshared"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/capability"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/limits/footprint"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/redact"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// Node is one server: an engine with its port, its files and its place in a cluster. It cannot be reused.
type Node struct {
	opts     Options
	service  *service.Service
	factory  engine.Factory
	log      *slog.Logger
	server   *rpc.Server
	overview *overview.Node

	// cluster is nil if the node is standalone.
	cluster *cluster
	names   misroutedCallDetector
	life    *lifecycle.Lifecycle

	// handlers has the handler of each method, by name. Each points to a nil handler until buildMethodHandlers sets it.
	handlers map[string]*rpc.Handler

	// These fields are set while the lifecycle is Starting, and constant afterwards.
	replica *replica.Replica
	journal replica.Journal

	// durable is the implementation of journal. It is nil if the node has no state directory.
	durable *durable.Store

	// config is the configuration as the user gave it. The model may use other column declarations, which are in
	// storedEngine.Declarations.
	config     *config.Value
	configText string

	// configPath says where the configuration came from, for get_status.
	configPath string
	engine     engine.Engine

	// capabilities lists what the engine can do beyond engine.Engine.
	capabilities capability.Set

	// storedEngine is the engine together with its read positions in message topics. Files, the journal and MIX use it
	// instead of engine.
	storedEngine *positioned.Engine
	consumers    *consumers.Service

	// skew detects queries whose data differ from the examples that the model has learned. It is nil if the model
	// records no columns.
	skew    *skewWatcher
	started time.Time

	// model is the model's lock. It guards the engine and the field version.
	model sync.RWMutex

	// version is the model's version, which says which changes it has in common with the models of other nodes. Only
	// n.replica changes it.
	version changes.Model

	// callPool is the pool of unused *engine.Call values.
	callPool sync.Pool

	// updates counts the calls that have changed the model, and learnedExamples counts the examples in these calls.
	updates         atomic.Uint64
	learnedExamples atomic.Uint64

	// compareLock is held while the node compares its data with those of other owners, so that only one comparison
	// runs.
	compareLock wait.Mutex

	// stampCheckLock is held while the node checks the engine's timestamps for times in the future, and corrects them.
	stampCheckLock wait.Mutex

	// lastReport is the engine's latest status and quality, which get_status returns if it cannot lock the model in
	// time.
	lastReport atomic.Pointer[engineReport]

	tally        *changeCounters
	history      *versionHistory // nil in a cluster
	files        modelFiles
	previous     previousModels
	secondCopies partialCopyDetector
	unshared     *unshared.Persister // nil if the node is standalone
	lateLabels   *latelabel.Service
	callTracker  callTracker
	processor    *workload.Processor // nil if the node is standalone
	sizeLimiter  sizeLimiter
	scratchLimit *footprint.Limit
}

// Server returns the RPC server with the node's methods.
func (n *Node) Server() *rpc.Server { return n.server }

// Test checks the configuration by creating the engine, as Run would. It writes
// the result to w and returns nil or a *daemon.ExitError.
func (n *Node) Test(ctx context.Context, w io.Writer) error {
	n.logStartup()
	defer n.shutdownCluster(false)
	err := n.dryRun(ctx)
	if exit, ok := errors.AsType[*daemon.ExitError](err); ok {
		return exit
	}
	result := "Configuration OK"
	if err != nil {
		result = "Configuration error:\n" + config.Diagnostic(err)
	}
	if _, failed := fmt.Fprintln(w, result); failed != nil {
		return n.exitError(ctx, fmt.Errorf("report the test's result: %w", failed))
	}
	if err != nil {
		return &daemon.ExitError{Code: 1, Message: result, Err: err}
	}
	return nil
}

// newServer returns the RPC server, without methods yet.
func (n *Node) newServer() *rpc.Server {
	policy := &access.Policy{Settings: n.opts.Access, Role: n.service.RoleOf, Log: n.log}
	policy.Model = func(method string, _ []byte) (own activity.Cluster) {
		if _, ok := n.service.Method(method); ok || positions.Named(method) || method == attemptid.Discard.Name {
			own = activity.Cluster{Type: n.service.Type, Name: n.names.userFacingName()}
		}
		return own
	}
	policy.Query = func(method string) bool {
		m, ok := n.service.Method(method)
		return ok && m.Query || method == attemptid.Discard.Name
	}
	policy.Redactor = func(method string, _ []byte) access.Redactor {
		if !redact.Needed(method) {
			return nil
		}
		return func(result []byte) ([]byte, error) { return redact.Result(n.service, method, result) }
	}
	if n.cluster != nil {
		policy.Members = n.cluster.memberHosts
	}
	return rpc.NewServer(rpc.Options{
		Access:      policy,
		Threads:     n.opts.Threads,
		Limits:      n.opts.Limits,
		IdleTimeout: n.opts.Timeout,
		Logger:      n.log,
		Commit:      n.commitCalls,
		Failed:      n.logFailedCall,
		Stopping:    n.stoppingError(),
	})
}

// logFailedCall logs a failed call with the cause of its error. Clients receive only the error's text.
func (n *Node) logFailedCall(req *rpc.Request, err error) {
	level := slog.LevelWarn
	if refused := lifecycle.Refusal(""); mpack.IsCast(err) || errors.As(err, &refused) || req.Relayed() && outcome.Has(err, outcome.NoPrediction, outcome.NoChoice) {
		// Log at debug level: the client has made a mistake, or the call was meant for another server. The caller
		// receives the error anyway.
		level = slog.LevelDebug
	}
	attrs := []any{"method", string(req.Method), "peer", req.Remote}
	if file, ok := errors.AsType[*modelfile.Error](err); ok && file.Cause != nil {
		attrs = append(attrs, "cause", file.Cause)
	}
	n.log.Log(context.Background(), level, "exception in RPC thread: "+err.Error(), attrs...)
}
