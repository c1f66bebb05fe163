package learner

import (
	"context"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// Options are the settings of a server. Paths are absolute.
type Options struct {
	// Type is the type of the service, such as "classifier".
	Type string

	// Program and Version identify the program in the status. Of a path, only the last element is used.
	Program string
	Version string

	// Addr is the server's own IP address, which is part of its identity.
	Addr string

	// Bind is the address or host name to listen on.
	Bind string
	Port int

	// Machine names the machine on which the server runs. Servers that fail together must have the same value, so that the
	// two copies of a row are not both stored on such servers. The default is Addr.
	Machine string

	// Threads is how many calls execute at the same time.
	Threads int

	// Timeout is how long a connection may be idle. Zero means no limit.
	Timeout time.Duration

	// Limits bounds the connections and the memory of clients.
	Limits rpc.Limits

	// MaxModel limits the model's size in bytes. At that size, a model drops features if it can. Otherwise it refuses
	// to learn more, and only answers queries and deletes data. Zero means no limit.
	MaxModel int64

	// DataDir is the directory in which the method save writes its files.
	DataDir string

	// FileMode is the mode of the files that save writes. Zero means files.Private.
	FileMode os.FileMode

	// MaxModels limits how many saved model files this server may have in DataDir. Zero means 1000, and a negative value
	// no limit.
	MaxModels int

	// LogDir and LogConfig are only reported in the status.
	LogDir    string
	LogConfig string

	// ConfigPath is the configuration file. It may be empty if ModelPath is set, or if the server joins a cluster that
	// already has a configuration.
	ConfigPath string

	// ModelPath is a model file to start with, which brings its own configuration. In a cluster, it is only used if the
	// directory State is new and the cluster has no manifest.
	ModelPath string

	// State is the directory in which the server keeps all that it learns, and from which it continues after a restart.
	// If it is empty, the model is only in memory.
	State string

	// DefaultState is set if the user has not chosen State; see durable.Options.Default.
	DefaultState bool

	// ZooKeeperState returns the default directory for a server on ZooKeeper whose model has edition 2 or a later one. It
	// is nil if State does not depend on the edition.
	ZooKeeperState func() (string, error)

	// Sync says which failures an acknowledged update survives. By default, it survives a power failure.
	Sync durable.Sync
	// OneCopy is set if the server acknowledges updates that no other machine of its cluster has.
	OneCopy bool
	// CheckpointPeriod is the time between checkpoints in State. Zero means five minutes.
	CheckpointPeriod time.Duration

	// Checkpoint writes a checkpoint in a child process, which calls durable.Store.Replay for dir, the directory of the
	// server with the given id. If Checkpoint is nil, clients' calls wait while a large model is copied.
	Checkpoint func(ctx context.Context, dir, id string) error

	Versions versions.Options

	// AgentState is the state directory that the server's agent offers on ZooKeeper. It is used on a best-effort basis.
	AgentState *statedir.State

	// Connect connects to the coordination service of the server's cluster. It fails if the service cannot be reached
	// within the session timeout. If it is nil, the server is standalone, and the following options, up to DrainTimeout,
	// have no effect apart from being reported.
	Connect func(ctx context.Context) (coord.Coordinator, error)

	// AwaitPeers waits until the server may run beside the other processes of its cluster, and passes each reason why it
	// may not to refused. The server calls it once it is connected, before it changes anything. It may be nil.
	AwaitPeers func(ctx context.Context, c coord.Coordinator, refused func(error)) error

	// Coordinator and ZooKeeperTimeout are the coordination service's hosts and its session timeout in seconds. They
	// are only used in messages.
	Coordinator      string
	ZooKeeperTimeout int

	// Name is the name of the cluster.
	Name string

	// CompatibilityMode is set if the cluster may have servers of the original Jubatus.
	CompatibilityMode bool
	mix.Settings

	// DrainTimeout is the maximum time for sharing what the server has learned
	// since the last MIX when it stops. If it is 0, the server does not share it.
	DrainTimeout time.Duration

	Access access.Settings
	HTTP   web.Settings

	// Collectors add further metrics to those of the server.
	Collectors []prometheus.Collector
	Log        *slog.Logger // nil discards the log
	Overview   overview.Settings

	// Serving, if not nil, is called once the server answers calls and, in a
	// cluster, has registered.
	Serving func()

	// Listener is the server's port. If it is nil, Run opens the port.
	Listener net.Listener

	// Dial connects to other servers, for MIX and for the engine's calls. If it is nil, TCP is used.
	Dial func(ctx context.Context, addr string) (net.Conn, error)

	// Now returns the current time. If it is nil, time.Now is used.
	Now func() time.Time

	// Predicted is passed to the engine as engine.Env.Predicted.
	Predicted func(label string, value float64)
}

// serverID returns the server's identity.
func (o *Options) serverID() string { return o.Addr + "_" + strconv.Itoa(o.Port) }
