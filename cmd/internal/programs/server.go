package programs

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// drainTimeout is the additional time, besides the last MIX, for a server to
// leave its cluster: until proxies no longer call it and pending calls are
// complete.
const drainTimeout = 3 * time.Second

// Server is the command of one type of server.
type Server struct {
	Type           string // the name of the service, such as "classifier"
	Factory        engine.Factory
	Called         string // the name by which it was called, for the usage text
	Stdout, Stderr io.Writer
}

// server is one execution of the command.
type server struct {
	process
	typ     string
	factory engine.Factory
	prompt  bool   // whether to share updates at once
	serving func() // called once the server answers calls; may be nil

	owned    bool
	listener net.Listener // nil without --owned

	dataDir                    string
	configPath, modelPath      string
	configTest                 bool
	name, mixer                string
	intervalSec, intervalCount int
	callTimeout, maxModels     int
	maxModel                   string
	modelSize                  int64 // the maximum size of the model
	state, sync, copies        string
	keepEvery, keepFor         string
	acceptLoss, replaceConfig  bool
	stateDir                   string          // the state directory that is used; empty if there is none
	defaultDir                 bool            // whether stateDir is the default directory
	agentState                 *statedir.State // the directory that an agent offers; may be nil

	zooKeeperState func() (string, error) // as in learner.Options
}

// Run executes the command and returns its exit code.
func (s Server) Run(args []string) int {
	r := s.declare()
	if command := os.Getenv(commandVariable); command != "" {
		os.Unsetenv(commandVariable)
		r.listAs(command)
	}
	r.options.BoolVar(&r.owned, "owned", 0, "choose a free port, write it to the socket on standard input, and end with that socket or the parent process instead of on signals")

	check := func() error {
		if r.owned {
			return r.checkOwned()
		}
		return r.check()
	}
	return r.execute(args, check, r.main)
}

// declare declares the options in the order of the usage text.
func (s Server) declare() *server {
	r := &server{process: newProcess("juba"+s.Type, s.Called, s.Stdout, s.Stderr), typ: s.Type, factory: s.Factory}
	o := r.options
	r.declareAddress(o)
	r.declareLimits(o, 2)
	o.StringVar(&r.dataDir, "datadir", 'd', "directory to save and load models", "/tmp")
	r.declareLog(o)
	o.StringVar(&r.configPath, "configpath", 'f', "config option need to specify json file when standalone mode (without ZK mode)", "")
	o.StringVar(&r.modelPath, "model_file", 'm', "model data to load at startup", "")
	o.BoolVar(&r.Daemon, "daemon", 'D', "launch in daemon mode")
	o.BoolVar(&r.configTest, "config_test", 'T', "run a configuration file syntax test and exit")
	o.StringVar(&r.ZooKeeper, "zookeeper", 'z', "zookeeper location", "")
	o.StringVar(&r.name, "name", 'n', "learning machine instance name", "")
	o.StringVar(&r.mixer, "mixer", 'x', "mixer strategy", "linear_mixer")
	o.IntVar(&r.intervalSec, "interval_sec", 's', "mix interval by seconds", 16, option.Min(0))
	o.IntVar(&r.intervalCount, "interval_count", 'i', "mix interval by update count", 512, option.Min(0))
	r.declareClusterTimeouts(o)
	r.declareLast(o)
	r.declareModelLimits(o)
	r.declareState(o)
	r.declareVersions(o)
	o.BoolVar(&r.replaceConfig, "replace_config", 0, "if the cluster has another configuration than configpath, wait until no server uses it, and replace it")
	return r
}

// main runs the server, or does what the options say instead.
func (r *server) main() error {
	switch {
	case r.configTest:
		return r.test()
	case r.Daemon:
		err := r.background()
		if err == nil && r.serving != nil {
			r.serving()
		}
		return err
	default:
		return r.serve()
	}
}

// test checks the configuration. Only errors are logged.
func (r *server) test() error {
	r.logger = r.log.Errors()
	if err := mix.Known(r.mixer); err != nil {
		return r.fail("Configuration error:\n"+config.Diagnostic(err), 1)
	}
	n, err := r.newServer()
	if err != nil {
		return r.fatal(err)
	}
	return n.Test(context.Background(), r.stderr)
}

// serve answers calls until a signal or its owner stops it.
func (r *server) serve() error {
	if err := mix.Known(r.mixer); err != nil {
		return r.fatal(err)
	}
	if r.owned {
		return r.serveOwner()
	}

	if err := r.checkConfigOfDaemon(); err != nil {
		return r.fatal(err)
	}

	if state, ok := statedir.FromEnvironment(); ok && r.state == "" {
		r.agentState = &state
	}
	n, err := r.newServer()
	if err != nil {
		return r.fatal(err)
	}
	r.listWithMachine()
	return r.untilSignal(n.Run)
}

// checkConfigOfDaemon returns an error if a daemon's configuration file is invalid. A server reads it only after
// it has waited for the other machines, and a daemon has left its terminal by then.
func (r *server) checkConfigOfDaemon() error {
	mayWait := r.starter != nil && r.location.Cluster != ""
	if !mayWait || r.configPath == "" {
		return nil
	}

	text, err := os.ReadFile(r.configPath)
	if err != nil {
		return err
	}
	v, err := config.Parse(text)
	if err == nil {
		_, err = r.factory(v, engine.Env{Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	}
	if err != nil {
		return &config.FileError{Path: r.configPath, Err: err}
	}
	return nil
}

// machineName returns the name of the server's machine, or "" if only its address identifies that. Unless the user
// gives one, it is the name of the machine of "jubatus up" whose certificate the server uses. Other certificates
// do not identify a machine, because several hosts may share one.
func (r *server) machineName() string {
	if given := os.Getenv(coordination.MachineVariable); given != "" || r.certs == nil {
		return given
	}

	machine := coordination.MachineWith(r.certs.Dir())
	if machine == nil || !machine.Owns(r.certs.Dir()) {
		return ""
	}
	return r.certs.Certificate().Subject.CommonName
}

// newServer returns a learner.Server with these settings.
func (r *server) newServer() (*learner.Server, error) {
	o := learner.Options{
		Type:    r.typ,
		Program: r.program,
		Version: version.Protocol,

		Addr:     r.addr,
		Bind:     r.bind,
		Port:     r.Port,
		Listener: r.listener,

		Machine: r.machineName(),

		Threads: r.Threads,
		Timeout: time.Duration(r.Timeout) * time.Second,

		Limits:    r.limits,
		MaxModel:  r.modelSize,
		MaxModels: orNone(r.maxModels),

		DataDir:    r.dataDir,
		FileMode:   r.files,
		LogDir:     r.LogDir,
		LogConfig:  r.LogConfig,
		ConfigPath: r.configPath,
		ModelPath:  r.modelPath,

		State:          r.stateDir,
		DefaultState:   r.defaultDir,
		ZooKeeperState: r.zooKeeperState,
		AgentState:     r.agentState,
		Sync:           durable.Sync(r.sync),
		OneCopy:        r.copies == oneCopy,
		Checkpoint:     startCheckpoint,

		Coordinator:       r.location.String(),
		ZooKeeperTimeout:  r.ZooKeeperTimeout,
		Name:              r.name,
		CompatibilityMode: r.location.Cluster == "",
		Settings: mix.Settings{
			Mixer:               r.mixer,
			IntervalSec:         r.intervalSec,
			IntervalCount:       r.intervalCount,
			InterconnectTimeout: r.InterconnectTimeout,
			Prompt:              r.prompt,
			AcceptLoss:          r.acceptLoss,
		},
		DrainTimeout: drainTimeout + time.Duration(r.InterconnectTimeout)*time.Second,

		Access:     r.access,
		HTTP:       r.http(),
		Collectors: r.collectors(),
		Log:        r.logger,
		Serving:    r.started,
		Overview:   r.overview(),
	}
	if !r.location.IsZero() {
		// A configuration test reads from the cluster but does not join it.
		o.Connect = r.connect
		o.AwaitPeers = func(ctx context.Context, c coord.Coordinator, refused func(error)) error {
			return r.awaitPeers(ctx, c, r.typ, r.name, refused)
		}
	}
	r.addVersions(&o)
	return learner.New(o, r.factory)
}

// started reports that the server answers calls.
func (r *server) started() {
	r.starter.report(serving, "")
	if r.serving != nil {
		r.serving()
	}
}

// check returns an error for invalid settings and makes all paths absolute. It
// must be called after identify and settleMemory, and changes no files.
func (r *server) check() error {
	if err := r.http().Check(); err != nil {
		return r.usageError(err.Error())
	}
	ownModel := r.configPath != "" || r.modelPath != "" || r.quick() // "jubatus serve" has a configuration for each type
	env := coordination.ServerEnvironment(environment(), r.name, ownModel)
	var fallback coordination.Location
	if r.name != "" && !ownModel {
		fallback = coordination.OfThisMachine(fallback)
	}
	r.private = r.quick() || r.owned
	if err := r.locate(env, fallback); err != nil {
		return err
	}
	standalone := r.location.IsZero()
	if !standalone && r.name == "" {
		return r.usageError("can't start multinode mode without name specified")
	}
	if r.replaceConfig && (standalone || r.configPath == "") {
		return r.usageError("replace_config needs a cluster and configpath")
	}
	if standalone && !ownModel {
		return r.usageError("config path or model file must be specified for standalone mode")
	}
	for _, path := range []*string{&r.configPath, &r.modelPath} {
		if err := resolve(path); err != nil {
			return r.fatal(err)
		}
	}
	if !standalone {
		if err := r.checkCluster(); err != nil {
			return err
		}
	}
	if err := r.settleState(); err != nil {
		return err
	}
	if err := r.checkVersions(); err != nil {
		return err
	}
	if err := resolve(&r.dataDir); err != nil {
		return r.fatal(err)
	}
	if err := writable(r.dataDir); err != nil {
		return r.usageError("can't use datadir: " + err.Error())
	}
	r.settlePace()
	if err := r.settleModelLimits(); err != nil {
		return err
	}
	return r.checkLogDir()
}

// settlePace makes servers of a cluster without ZooKeeper share updates at
// once, unless the command line specifies how often to mix. It also sets the
// two options to the nearest equivalent values, for the status and the log.
func (r *server) settlePace() {
	given := r.options.Given("interval_sec") || r.options.Given("interval_count")
	if r.location.Cluster != "" && r.mixer == mix.LinearMixer && !given {
		r.prompt = true
		r.intervalSec, r.intervalCount = 1, 1
	}
}
