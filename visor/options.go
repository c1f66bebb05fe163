package visor

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/role"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// DefaultGrace is the time that a process has to exit before it is killed. A
// server first completes pending calls and shares what it has learned.
const DefaultGrace = 30 * time.Second

// Options configure an Agent.
type Options struct {
	Host string // the agent's own address, without the port
	Bind string // the address it listens on
	// Advertise is set if Host is not the address of an interface, so that servers must be told it.
	Advertise bool
	Port      int // children use the following ports
	Gateway   int // a port that no child may have, even if it had it before; 0 for none

	// Programs maps the programs that the agent may start to the types of
	// servers.
	Programs map[string]string
	// Executable is the file with all these programs; argv[0] selects one.
	Executable string
	// Where contains the options for the coordination service, which precede
	// the others on the command lines of servers.
	Where []string
	// DefaultBind is the address on which servers listen unless the controller
	// specifies an interface; empty for all addresses.
	DefaultBind string
	// Address returns the IPv4 address of a network interface.
	Address func(name string) (string, error)
	// Environment is the environment of the agent. Children inherit a part of
	// it.
	Environment []string

	// Allow contains the directories that callers may choose for models, logs and log
	// configurations of servers, without symbolic links. The defaults are always allowed.
	Allow []string

	Limits   rpc.Limits    // for clients
	FileMode os.FileMode   // of models and logs; 0 means files.Private
	LogDir   string        // for the output of children, one file each; if empty, output is logged
	StateDir string        // for the list of children
	Grace    time.Duration // 0 means DefaultGrace
	Resume   bool          // whether the next agent starts the children again, also after a reboot

	// Wanted, if not nil, starts and stops the servers of the models that "jubatus model" has created.
	Wanted *wanted.Reconciler

	// Open connects to the coordination service.
	Open func(ctx context.Context) (coord.Coordinator, error)

	// Connected, if not nil, runs beside the agent while it is connected to the
	// coordination service, until ctx is done.
	Connected func(ctx context.Context, c coord.Coordinator)

	// Registered, if not nil, is called each time the agent has registered.
	Registered func()

	// Handle, if not nil, adds methods to the agent's server. Roles has the roles that
	// they require.
	Handle func(*rpc.Server)
	Roles  map[string]role.Role

	Access     access.Settings
	HTTP       web.Settings
	Collectors []prometheus.Collector // of further figures for Prometheus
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
