// Package learner implements a learner node: it runs one engine with a network
// port, a configuration, model files and, optionally, a cluster.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
//
// # Running a node
//
//	n, err := learner.New(opts, classifier.New)
//	err = n.Run(ctx)
//
// Run logs the startup, reads the configuration, creates the engine, opens the
// port and answers calls until ctx is done. Then it completes pending calls
// and stops. Test only reads the configuration and creates the engine. Both
// return nil or a *daemon.ExitError with the exit code of the process.
//
// In a cluster, the node opens its port first, is registered in the coordination tree, gets its
// configuration from there, and shares what it learns through package mix. One lifecycle state
// decides whether it is ready, and which calls it executes.
//
// # Packages
//
// The packages below this one form groups. The assembly imports the node and the engines, and the
// node only the base. Each other group imports those after it. docs/architecture.md has the exact rules.
//
//   - Assembly: engines lists all engines, and embedded runs one without a port.
//   - Node and replication: this package, mix, changes, durable, journal, checkpoint, modelfile,
//     packed and saves.
//   - Engines: anomaly, bandit, burst, classifier, clustering, graph, nearestneighbor, recommender,
//     regression, stat and weight. None imports another.
//   - Methods that engines share: adaptive, tails, exact, knn, similar, instances, vectors,
//     evaluation and pending.
//   - Storage of weights and rows: storage and unlearner.
//   - Features: fv, the converter, and moments.
//   - Base: engine, service, config, datum, shared, finite, ids, confidence and mt19937.
//
// # Locks
//
// One read-write lock protects the model. Handlers lock it in the mode that the
// service table declares. Saving and get_status lock it for reading, loading
// and the mixer for writing. Arguments are decoded before the lock is taken,
// and files are decoded and written without it.
package learner

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/node/footprint"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/mix"
	"github.com/jubatus/jubatus-go/learner/packed"
	"github.com/jubatus/jubatus-go/learner/saves"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// Options are the settings of a node. Paths are absolute.
type Options struct {
	Type    string // of the service
	Program string // its name; only the last element of a path is used
	Version string // of the program

	Addr string // the node's own address, part of its identity
	Bind string // the address or host name to listen on
	Port int

	// Machine is equal for nodes that fail together, so that they do not get both copies of a row.
	// The default is Addr.
	Machine string

	Threads int           // calls that execute at the same time
	Timeout time.Duration // for idle connections; 0 means no timeout

	Limits rpc.Limits // for clients

	// MaxModel is the size of the model in bytes at which it drops features, if it can. Otherwise
	// it learns no more, and only answers and deletes. 0 means no limit.
	MaxModel int64

	DataDir    string      // where models are saved
	FileMode   os.FileMode // of saved models; 0 means files.Private
	MaxModels  int         // saved models of this node; 0 means 1000, and there is no limit if it is negative
	LogDir     string      // only reported
	LogConfig  string      // only reported
	ConfigPath string      // the configuration; may be empty with ModelPath, and in a cluster that has one
	ModelPath  string      // a model to start with, which brings its configuration; in a cluster, only for a new State without a manifest

	// State is a directory in which the node keeps all that it learns, as Sync demands: it
	// continues from there after a restart. If it is empty, the node keeps nothing.
	State        string
	DefaultState bool         // as in durable.Options.Default
	Sync         durable.Sync // empty means that it survives the end of the process
	// CheckpointPeriod is the time between checkpoints in State; 0 means 5 minutes.
	CheckpointPeriod time.Duration

	// Checkpoint calls durable.Store.Repeat for the directory and a node with the given id, in
	// a process of its own. If it is nil, calls wait while large models are copied.
	Checkpoint func(ctx context.Context, dir, id string) error

	Versions versions.Options

	// Connect connects to the coordination service of the node's cluster. It fails
	// if the service cannot be reached within the session timeout. If it is nil, the
	// node is standalone, and the options up to DrainTimeout are only reported.
	Connect          func(ctx context.Context) (coord.Coordinator, error)
	Coordinator      string // the service's hosts, for messages
	ZooKeeperTimeout int    // the session timeout in seconds, for messages
	Name             string // of the cluster
	Foreign          bool   // whether the cluster may have nodes of the original
	mix.Settings

	// DrainTimeout is the maximum time for sharing what the node has learned
	// since the last MIX when it stops. If it is 0, the node does not share it.
	DrainTimeout time.Duration

	Access     access.Settings
	HTTP       web.Settings
	Collectors []prometheus.Collector // of further figures for Prometheus
	Log        *slog.Logger           // nil discards the log
	Overview   overview.Settings

	// Serving, if not nil, is called once the node answers calls and, in a
	// cluster, has registered.
	Serving func()

	// Listener is the node's port. If it is nil, Run opens the port.
	Listener net.Listener

	// Dial connects to other nodes, for MIX and for the engine's calls. If it is nil, TCP is used.
	Dial func(ctx context.Context, addr string) (net.Conn, error)

	// Now returns the current time. If it is nil, time.Now is used.
	Now func() time.Time

	// Predicted is as in engine.Env.
	Predicted func(label string, value float64)
}

// id returns the node's identity.
func (o *Options) id() string { return o.Addr + "_" + strconv.Itoa(o.Port) }

// New returns a node, to be started with Run or Open.
func New(opts Options, factory engine.Factory) (*Node, error) {
	s, ok := service.Lookup(opts.Type)
	if !ok {
		return nil, fmt.Errorf("there is no service %q", opts.Type)
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Sync == "" {
		opts.Sync = durable.Process
	}
	if opts.FileMode == 0 {
		opts.FileMode = files.Private
	}
	opts.Log = opts.Overview.Logger(opts.Log)
	opts.Program = filepath.Base(opts.Program)
	n := &Node{opts: opts, service: s, factory: factory, log: opts.Log, life: lifecycle.New(), tally: newTally()}
	n.files = modelFiles{opts: &n.opts, Saver: saves.Saver{
		Copies: &packed.Copies{Model: &n.model, Pack: func(b []byte) []byte { return n.stored.Pack(b) }},
		Prefix: filepath.Join(opts.DataDir, opts.id()+"_"+opts.Type+"_"), Max: opts.MaxModels, Mode: opts.FileMode,
	}}
	n.names = modelNames{cluster: activity.Cluster{Type: opts.Type, Name: opts.Name}, port: opts.Port}
	n.previous = previousModels{opts: &n.opts, writeEmpty: n.writeEmpty, replay: n.replay}
	n.scratch = footprint.NewLimit(2 * opts.Limits.Memory.Stats().Limit) // which is a quarter of the memory
	n.growth = sizeLimiter{max: opts.MaxModel, temporaryBytes: n.temporaryBytes, isLoading: n.isReplacing, sharing: n.mixState, updateSignal: make(chan struct{}, 1)}
	n.secondCopies.partial = make(chan struct{}, 1)
	if opts.Connect != nil {
		n.cluster = newCluster(&n.opts, s)
		n.unshared = n.newUnshared()
	}
	n.server = n.newServer()
	n.registerMethods()
	n.handleVersions()
	site := web.Options{
		Settings: opts.HTTP, Service: s, Name: opts.Name,
		Program: opts.Program, Version: version.Program, Addr: opts.Addr, Log: opts.Log,
		Collectors: append(slices.Clone(opts.Collectors), n.metrics()), Processes: n.processes,
	}
	if n.cluster != nil || opts.State != "" {
		site.Ready = n.checkReady
	}
	n.overview = n.newOverview()
	site.Overview = n.overview
	web.Attach(n.server, site)
	return n, nil
}
