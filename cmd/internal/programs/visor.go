package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/visor"
)

const (
	// connectLimit is how long an agent tries to connect to ZooKeeper, which may be
	// started after it when the machine boots.
	connectLimit = 1024 * time.Second
	connectPause = time.Second
)

// Visor is the command of the process agent.
type Visor struct {
	Called         string // the name by which it was called, for the usage text
	Stdout, Stderr io.Writer
}

// agent is one execution of the command.
type agent struct {
	process
	leave    bool
	stateDir string
	allow    string
	allowed  []string // the directories that callers may choose, as resolved paths
}

// Run executes the command and returns its exit code.
func (v Visor) Run(args []string) int {
	r := v.declare()
	if len(args) == 0 && environment() == (coordination.Environment{}) {
		fmt.Fprint(v.Stderr, r.options.Usage()) // like programs with required options
		return 0
	}
	return r.execute(args, r.check, r.main)
}

// declare declares the options in the order of the usage text.
func (v Visor) declare() *agent {
	r := &agent{process: newProcess("jubavisor", v.Called, v.Stdout, v.Stderr)}
	o := r.options
	o.IntVar(&r.Port, "rpc-port", 'p', "port number; processes get the next ones", 9198, option.Range(1, 65534))
	o.StringVar(&r.ListenAddr, "listen_addr", 'b', "bind IP address, also of processes", "")
	o.StringVar(&r.ListenIf, "listen_if", 'B', "bind network interface, also of processes", "")
	o.StringVar(&r.ZooKeeper, "zookeeper", 'z', "zookeeper location", "")
	o.StringVar(&r.LogDir, "logdir", 'l', "directory to keep the output of processes, a file each (instead of the agent's log)", "")
	o.StringVar(&r.LogConfig, "log_config", 'g', "log4cxx XML configuration file", "")
	o.Int("timeout", 't', "time out (sec); not used", 10, nil)
	o.BoolVar(&r.Daemon, "daemon", 'd', "launch in daemon mode")
	o.BoolVar(&r.leave, "leave-children", 0, "leave processes running when the agent is stopped")
	o.StringVar(&r.stateDir, "state_dir", 0, "directory to note the processes in", "")
	o.StringVar(&r.allow, "allow", 0, "directories that jubactl may choose for models, logs and log configurations: dir,...", "")
	r.declareLast(o)
	r.ZooKeeperTimeout, r.InterconnectTimeout = 10, 10 // seconds
	return r
}

// check returns an error for invalid settings and makes all paths absolute.
func (r *agent) check() error {
	if err := r.http().Check(); err != nil {
		return r.usageError(err.Error())
	}
	if err := r.locate(environment(), coordination.Location{}); err != nil {
		return err
	}
	if r.location.IsZero() {
		return r.usageError("need option: --zookeeper or --cluster")
	}
	if err := r.checkCluster(); err != nil {
		return err
	}
	if err := r.settleStateDir(); err != nil {
		return r.fatal(err)
	}
	if err := r.settleAllowed(); err != nil {
		return r.fatal(err)
	}
	return r.checkLogDir()
}

// settleAllowed resolves the directories that callers may choose.
func (r *agent) settleAllowed() error {
	r.allowed = strings.FieldsFunc(r.allow, func(c rune) bool { return c == ',' })
	for i := range r.allowed {
		if err := resolve(&r.allowed[i]); err != nil {
			return err
		}
	}
	r.allow = strings.Join(r.allowed, ",")
	return nil
}

// settleStateDir determines the directory for the agent's state. By default, it is in
// the directory of the coordination data if that is given.
func (r *agent) settleStateDir() error {
	dir := &r.stateDir
	var err error
	switch {
	case *dir != "":
		*dir, err = filepath.Abs(*dir)
	case r.Coordination.Dir != "":
		*dir = filepath.Join(r.Coordination.Dir, "visor")
	default:
		*dir, err = visor.DefaultStateDir()
	}
	return err
}

func (r *agent) main() error {
	if r.Daemon {
		r.logger.Info(fmt.Sprintf("starting with daemon mode on port %d", r.Port))
		return r.background()
	}
	executable, err := os.Executable()
	if err != nil {
		return r.fatal(fmt.Errorf("find own executable: %w", err))
	}
	return r.untilSignal(func(ctx context.Context) error { return r.serve(ctx, executable) })
}

// where returns the options of servers for the coordination service, including
// the part of it that they may host.
func (r *agent) where() []string {
	var args []string
	if r.certs != nil {
		args = []string{"--tls", r.certs.Dir()}
	}
	if r.location.Cluster == "" {
		return append(args, "-z", r.location.ZooKeeper)
	}
	list := r.location.Cluster
	if r.up != nil {
		list = r.Coordination.Slot // servers find the current list in the machine's directory
	}
	args = append(args, "--cluster", list)
	if dir := r.Coordination.Dir; dir != "" {
		args = append(args, "--coord_dir", dir)
	}
	if slot := r.Coordination.Slot; slot != "" {
		args = append(args, "--coord_slot", slot)
	}
	if r.Coordination.Insecure {
		args = append(args, "--insecure")
	}
	return args
}

// openWithRetry connects to the coordination service, which may be started
// after the agent.
func (r *agent) openWithRetry(ctx context.Context) (coord.Coordinator, error) {
	if r.up != nil {
		stopRenewing := wait.Go(ctx, func(ctx context.Context) { keepValid(ctx, r.certs, r.addr, r.up.Lifetime, r.logger) })
		defer stopRenewing()
	}

	deadline := time.Now().Add(connectLimit)
	for {
		c, err := r.openAndAwaitMachines(ctx)
		switch {
		case err == nil || ctx.Err() != nil || errors.Is(err, ensemble.ErrInsecure):
			return c, err
		case r.up == nil && time.Now().After(deadline): // "jubatus up" keeps trying, because its gateway answers meanwhile
			return nil, errors.New(config.Unreachable(r.location.String(), int(connectLimit.Seconds()), err).Diagnostic())
		}
		r.logger.Warn("cannot connect yet: " + err.Error())
		r.report(waiting, err.Error())
		if !wait.Sleep(ctx, connectPause) {
			return nil, ctx.Err()
		}
	}
}

// serve runs the agent until ctx is done.
func (r *agent) serve(ctx context.Context, executable string) error {
	programs := make(map[string]string)
	for _, s := range service.Services() {
		programs["juba"+s.Type] = s.Type
	}
	handDown := ""
	if r.restricted() {
		handDown = r.bind
	}
	o := visor.Options{
		Host: r.addr, Bind: r.bind, Port: r.Port, Advertise: r.Advertise != "",

		Programs:    programs,
		Executable:  executable,
		Where:       append(r.where(), r.accessOptions()...),
		DefaultBind: handDown,
		Address:     interfaceAddr,
		Environment: os.Environ(),

		Allow:      r.allowed,
		FileMode:   r.files,
		Limits:     r.limits,
		LogDir:     r.LogDir,
		StateDir:   r.stateDir,
		Access:     r.access,
		HTTP:       r.http(),
		Engines:    learner.Rules,
		Collectors: r.collectors(),
		Log:        r.logger,
		Overview:   r.overview(),

		Open:       r.openWithRetry,
		Registered: func() { r.report(serving, "") },
	}
	if r.up != nil {
		r.extend(&o)
	}
	if r.access.Audit != nil {
		r.auditCommands(&o)
	}
	a := visor.New(o)
	if r.leave {
		a.LeaveChildren()
	}
	r.logger.Info(fmt.Sprintf(" starting with interactive mode on port %d", r.Port))
	r.logger.Info("servers that can be started: " + strings.Join(slices.Sorted(maps.Keys(programs)), " "))
	return a.Run(ctx)
}
