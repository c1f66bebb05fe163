package visor

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// DefaultGrace is the time that a process has to exit before it is killed. A
// server first completes pending calls and shares what it has learned.
const DefaultGrace = 30 * time.Second

// Options configure an Agent.
type Options struct {
	// Host is the address with which the agent registers, without the port.
	Host string

	// Bind is the address on which the agent listens.
	Bind string
	// Advertise is set if Host is not the address of one of this machine's network interfaces. The agent then passes
	// Host to the servers with the option --advertise.
	Advertise bool

	// Port is the agent's own port. Children use the ports after it.
	Port int

	// Gateway is the port of the machine's gateway, or 0 if there is none. No child is started on this port. A child
	// that had it before gets another one.
	Gateway int

	// Programs maps the programs that the agent may start to the types of
	// servers.
	Programs map[string]string
	// Executable is the file with all these programs; argv[0] selects one.
	Executable string
	// Where contains the command-line options that select the coordination service, and that precede the others on the
	// command lines of servers.
	Where []string
	// DefaultBind is the address on which servers listen unless the call of start specifies an interface. If it is
	// empty, they listen on all addresses.
	DefaultBind string
	// Address returns the IPv4 address of a network interface.
	Address func(name string) (string, error)
	// Environment is the environment of the agent. Children inherit the variables that childenv.Filter keeps.
	Environment []string

	// Allow lists the directories that RPC clients may choose for the models, logs and log configurations of servers.
	// Symbolic links in these paths must already be resolved. The default paths are always allowed.
	Allow []string

	// Limits restricts the clients of the agent's own RPC server.
	Limits rpc.Limits

	// FileMode is the mode of the servers' models and logs. Zero means files.Private.
	FileMode os.FileMode

	// LogDir gets one file with the output of each child. If it is empty, the output goes to Log.
	LogDir string

	// StateDir is the directory in which the agent records its children for the next agent.
	StateDir string

	// Grace is how long a child may take to exit before it is killed. Zero means DefaultGrace.
	Grace time.Duration

	// Resume makes the next agent start the children again, even after a reboot.
	Resume bool

	// Wanted, if not nil, starts and stops the servers of the models that "jubatus model" has created.
	Wanted *wanted.Reconciler

	// Open connects to the coordination service.
	Open func(ctx context.Context) (coord.Coordinator, error)

	// Connected, if not nil, runs beside the agent while it is connected to the
	// coordination service, until ctx is done.
	Connected func(ctx context.Context, c coord.Coordinator)

	// Registered, if not nil, is called once the agent has registered.
	Registered func()

	// Handle, if not nil, adds methods to the agent's server. Roles has the role that each of these methods requires.
	Handle func(*rpc.Server)
	Roles  map[string]role.Role

	Access     access.Settings
	HTTP       web.Settings
	Engines    service.EngineRules    // for the web page
	Collectors []prometheus.Collector // further metrics for Prometheus
	Log        *slog.Logger
	Overview   overview.Settings
}

// maxChildren returns the maximum number of processes of the agent.
func (o *Options) maxChildren() int {
	if o.Wanted == nil {
		return wanted.DefaultMaxServers
	}
	return o.Wanted.Machine.Capacity()
}
