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

// Server is one server: an engine with its port, its files and its place in a cluster. It cannot be reused.
type Server struct {
	opts      Options
	service   *service.Service
	factory   engine.Factory
	log       *slog.Logger
	rpcServer *rpc.Server
	overview  *overview.Reporter

	// cluster is nil if the server is standalone.
	cluster *cluster
	names   misroutedCallDetector
	life    *lifecycle.Lifecycle

	// handlers has the handler of each method, by name. Each points to a nil handler until buildMethodHandlers sets it.
	handlers map[string]*rpc.Handler

	// These fields are set while the lifecycle is Starting, and constant afterwards.
	replica *replica.Replica
	journal replica.Journal

	// durable is the implementation of journal. It is nil if the server has no state directory.
	durable *durable.Store

	// config is the configuration as the user gave it. The model may use other column declarations, which are in
	// storedEngine.Declarations.
	config     *config.Value
	configText string

	// configPath says where the configuration came from, for get_status.
	configPath string
	engine     engine.Engine

	// capabilities lists what the engine can do beyond engine.Engine.
	capabilities engine.Capabilities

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

	// version is the model's version, which says which changes it has in common with the models of other servers. Only
	// n.replica changes it.
	version changes.ModelVersion

	// callPool is the pool of unused *engine.Call values.
	callPool sync.Pool

	// updates counts the calls that have changed the model, and learnedExamples counts the examples in these calls.
	updates         atomic.Uint64
	learnedExamples atomic.Uint64

	// antiEntropyLock is held while the server compares its data with those of other owners, so that only one comparison
	// runs.
	antiEntropyLock wait.Mutex

	// stampCheckLock is held while the server checks the engine's timestamps for times in the future, and corrects them.
	stampCheckLock wait.Mutex

	// lastReport is the engine's latest status and quality, which get_status returns if it cannot lock the model in
	// time.
	lastReport atomic.Pointer[engineReport]

	tally        *changeCounters
	history      *versionHistory // nil in a cluster
	files        modelFiles
	previous     previousModels
	secondCopies partialCopyDetector
	unshared     *unshared.Persister // nil if the server is standalone
	lateLabels   *latelabel.Service
	callTracker  callTracker
	processor    *workload.Processor // nil if the server is standalone
	sizeLimiter  sizeLimiter
	scratchLimit *footprint.Limit
}

// RPCServer returns the RPC server with the server's methods.
func (s *Server) RPCServer() *rpc.Server { return s.rpcServer }

// Test checks the configuration by creating the engine, as Run would. It writes
// the result to w and returns nil or a *daemon.ExitError.
func (s *Server) Test(ctx context.Context, w io.Writer) error {
	s.logStartup()
	defer s.shutdownCluster(false)
	err := s.dryRun(ctx)
	if exit, ok := errors.AsType[*daemon.ExitError](err); ok {
		return exit
	}
	result := "Configuration OK"
	if err != nil {
		result = "Configuration error:\n" + config.Diagnostic(err)
	}
	if _, failed := fmt.Fprintln(w, result); failed != nil {
		return s.exitError(ctx, fmt.Errorf("report the test's result: %w", failed))
	}
	if err != nil {
		return &daemon.ExitError{Code: 1, Message: result, Err: err}
	}
	return nil
}

// newRPCServer returns the RPC server, without methods yet.
func (s *Server) newRPCServer() *rpc.Server {
	policy := &access.Policy{Settings: s.opts.Access, Role: s.service.RoleOf, Log: s.log}
	policy.Model = func(method string, _ []byte) (own activity.Cluster) {
		if _, ok := s.service.Method(method); ok || positions.Named(method) || method == attemptid.Discard.Name {
			own = activity.Cluster{Type: s.service.Type, Name: s.names.userFacingName()}
		}
		return own
	}
	policy.Query = func(method string) bool {
		m, ok := s.service.Method(method)
		return ok && m.Query || method == attemptid.Discard.Name
	}
	policy.Redactor = func(method string, _ []byte) access.Redactor {
		if !redact.Needed(method) {
			return nil
		}
		return func(result []byte) ([]byte, error) { return redact.Result(s.service, method, result) }
	}
	if s.cluster != nil {
		policy.Members = s.cluster.memberHosts
	}
	return rpc.NewServer(rpc.Options{
		Access:      policy,
		Threads:     s.opts.Threads,
		Limits:      s.opts.Limits,
		IdleTimeout: s.opts.Timeout,
		Logger:      s.log,
		Commit:      s.commitCalls,
		Failed:      s.logFailedCall,
		Stopping:    s.stoppingError(),
	})
}

// logFailedCall logs a failed call with the cause of its error. Clients receive only the error's text.
func (s *Server) logFailedCall(req *rpc.Request, err error) {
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
	s.log.Log(context.Background(), level, "exception in RPC thread: "+err.Error(), attrs...)
}
