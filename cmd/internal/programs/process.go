// Package programs implements the programs that run until they are stopped:
// servers, proxies and process agents. It handles options, signals, logs and
// running in the background. Packages learner, proxy and visor do the work.
package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// process is one execution of a program that runs until it is stopped.
type process struct {
	Settings
	program        string
	options        *option.Set
	stdout, stderr io.Writer
	log            *logging.Log
	logger         *slog.Logger           // discards lines until the log is open
	recent         *activity.Log          // the recent lines of logger
	files          os.FileMode            // permissions of new models and logs
	starter        *starter               // nil unless this is a daemon
	daemonPID      int                    // of the daemon that this process has started, or 0
	up             *Up                    // nil unless this is "jubatus up"
	listed         func() running.Process // describes the process for "jubatus status"; nil unless it is "jubatus serve", "jubatus up" or its server
	printed        bool                   // whether fail has printed why the process ends
	private        bool                   // whether it refuses other accounts of this computer even without certificates
	access         access.Settings
	limit          int64 // the process's memory limit in bytes; 0 if it is not known
	limits         rpc.Limits

	addr     string // the process's own address, without the port
	bind     string // the address to listen on
	location coordination.Location
	certs    *cert.Folder                  // nil: connections are not encrypted
	host     atomic.Pointer[ensemble.Host] // nil before the process connects to its cluster
}

// newProcess returns a process without options. called is the name by which the
// program was called.
func newProcess(program, called string, stdout, stderr io.Writer) process {
	return process{program: program, options: option.New(called), stdout: stdout, stderr: stderr, logger: slog.New(slog.DiscardHandler)}
}

// execute parses the command line of one of the original's programs, and starts it.
func (p *process) execute(args []string, check, work func() error) int {
	if err := p.options.Parse(args); err != nil {
		return p.options.Explain(p.stderr, err)
	}
	p.options.WarnOfIgnored(p.stderr)
	return p.start(check, work)
}

// start checks the settings, runs the program and returns the exit code. The log is opened first,
// because the original's programs log why they refuse to start.
func (p *process) start(check, work func() error) int {
	return p.run(p.identify, p.openLog, p.settleMemory, check, p.openAudit, work)
}

// run takes steps until one fails, and returns the exit code. With --version, it only prints that.
func (p *process) run(steps ...func() error) int {
	if p.Version {
		fmt.Fprintf(p.stdout, "jubatus-%s (%s)\njubatus-go %s\n", version.Protocol, p.program, version.Program)
		return 0
	}
	p.starter = newStarter()
	for _, step := range steps {
		if err := step(); err != nil {
			return p.end(err)
		}
	}
	return p.end(nil)
}

// end closes the log and returns the exit code.
func (p *process) end(err error) int {
	code := 0
	if err != nil {
		var exit *daemon.ExitError
		if !errors.As(err, &exit) {
			exit = daemon.Fatal(p.logger, "error in main thread: "+err.Error(), err)
		}
		code = exit.Code
		p.reportFailure(exit)
	}
	if p.access.Audit != nil {
		p.access.Audit.Close() //nolint:errcheck // each line has been written
	}
	if p.log != nil {
		if err := p.log.Close(); err != nil {
			fmt.Fprintln(p.stderr, err)
		}
	}
	return code
}

var errTwoLogs = errors.New("can't use both log_config and log_file")

// openLog opens the log: stdout, a file, or as configured.
func (p *process) openLog() error {
	mode, err := p.mode()
	if err != nil {
		return p.usageError(err.Error())
	}
	p.files = mode
	switch {
	case p.LogConfig != "" && p.LogFile != "":
		return p.usageError(errTwoLogs.Error())
	case p.LogConfig != "":
		err = p.configureLog()
	case p.LogFile != "":
		err = p.openLogFile()
	default:
		p.log = logging.New(p.stdout)
	}
	if err != nil {
		return err
	}
	p.log.Format = logging.Format(p.LogFormat)
	p.recent = &activity.Log{}
	p.logger = p.recent.Logger(p.log.Logger())
	return nil
}

// configureLog opens the log as the log configuration says.
func (p *process) configureLog() error {
	if err := resolve(&p.LogConfig); err != nil {
		return p.unlogged(err)
	}
	var err error
	switch p.log, err = logging.Open(p.LogConfig, p.files, p.logVariable); {
	case err == logging.ErrEmpty:
		return p.unlogged(&config.FileError{Path: p.LogConfig, Err: config.RuntimeError(err.Error())})
	case errors.Is(err, logging.ErrEmpty): // the file cannot be read
		return p.unlogged(&config.FileError{Path: p.LogConfig, Err: config.RuntimeError(logging.ErrEmpty.Error()), Cause: err})
	case err != nil:
		return p.fail(logging.ErrNoAppender.Error()+"\n"+err.Error(), 1)
	}
	return nil
}

// openLogFile makes the path of the log file absolute and opens the file.
func (p *process) openLogFile() error {
	path, err := filepath.Abs(p.LogFile) // the file may not exist yet
	if err == nil {
		p.LogFile = path
		p.log, err = logging.OpenFile(path, p.files)
	}
	if err != nil {
		return p.fail("can't write to the log file "+p.LogFile+": "+err.Error(), 1)
	}
	return nil
}

// pidVariable passes the id of the first process to the one that detach starts.
const pidVariable = "JUBATUS_PID"

func pid() string { return strconv.Itoa(os.Getpid()) }

// logVariable returns the value of ${NAME} in a log configuration.
func (p *process) logVariable(name string) string {
	switch name {
	case pidVariable:
		if pid := os.Getenv(pidVariable); pid != "" {
			return pid
		}
		return pid()
	case "JUBATUS_PROCESS":
		return p.program
	case "JUBATUS_HOST":
		return p.addr
	case "JUBATUS_PORT":
		return strconv.Itoa(p.Port)
	default:
		return os.Getenv(name)
	}
}

// untilSignal runs work until a signal stops it.
func (p *process) untilSignal(work func(context.Context) error) error {
	p.logAccess()
	return untilSignal(func(ctx context.Context) error {
		if p.listed == nil {
			return work(ctx)
		}
		if remove, err := running.Record(p.listed()); err != nil {
			p.logger.Warn(`"jubatus status" and "jubatus stop" will not find this process: ` + err.Error())
		} else {
			defer remove()
		}
		return work(ctx)
	}, p.logger, p.reopen)
}

// reopening returns what to log before the log is opened again. It is empty if that is
// not possible.
func (p *process) reopening() string {
	switch {
	case p.LogConfig != "":
		return "reloading log configuration: " + p.LogConfig
	case p.LogFile != "":
		return "reopening log file: " + p.LogFile
	default:
		return ""
	}
}

// locate determines the coordination service.
func (p *process) locate(env coordination.Environment, fallback coordination.Location) error {
	given := coordination.Location{Cluster: p.Coordination.Cluster}
	if p.options.Given("zookeeper") {
		given.ZooKeeper = p.ZooKeeper
	}
	location, err := coordination.Locate(given, env, fallback)
	if err != nil {
		return p.usageError(err.Error())
	}
	if p.location, err = location.WithTLS(p.Coordination.TLS); err != nil {
		return p.usageError(err.Error())
	}
	p.certs = p.location.TLS
	if dir := &p.Coordination.Dir; *dir != "" {
		// The directory may not exist yet, so do not resolve symbolic links.
		if *dir, err = filepath.Abs(*dir); err != nil {
			return p.fatal(err)
		}
	}
	return p.settleAccess()
}

// checkCluster returns an error for settings that do not work in a cluster.
func (p *process) checkCluster() error {
	self := coord.Identity{Host: p.addr, Port: p.Port}
	switch parsed, err := coord.ParseIdentity(self.String()); {
	case p.ZooKeeperTimeout < 1:
		return p.usageError("can't start with zookeeper_timeout less than 1")
	case p.InterconnectTimeout < 1:
		return p.usageError("can't start with interconnect_timeout less than 1")
	case err != nil || parsed != self || net.ParseIP(p.addr).IsUnspecified():
		return p.usageError("can't register the address " + p.addr +
			": say by listen_addr or listen_if where others reach this process")
	}
	return nil
}

// environment returns the environment variables for the cluster.
func environment() coordination.Environment {
	return coordination.Environment{
		Cluster:   os.Getenv(coordination.ClusterVariable),
		ZooKeeper: os.Getenv(coordination.ZooKeeperVariable),
	}
}

// open connects to the coordination service. If host is set, the process may
// host a part of it.
func (p *process) open(ctx context.Context, host bool) (coord.Coordinator, error) {
	o := coordination.Options{
		Location:       p.location,
		Dir:            p.Coordination.Dir,
		Slot:           p.Coordination.Slot,
		Host:           host,
		Insecure:       p.Coordination.Insecure,
		SessionTimeout: time.Duration(p.ZooKeeperTimeout) * time.Second,
		Started:        p.host.Store,
		Waiting:        func(reason string) { p.report(waiting, reason) },
		Log:            p.logger,
	}
	if p.up != nil {
		o.Offer, o.Voters, o.ReplaceAfter = true, p.up.Voters, p.up.ReplaceAfter
	}
	return coordination.Open(ctx, o)
}

// collectors returns the metrics that only this package has.
func (p *process) collectors() []prometheus.Collector {
	return []prometheus.Collector{metrics.Collector(func(set metrics.Set) {
		if h := p.host.Load(); h != nil {
			h.Metrics(set)
		}
		if p.certs != nil {
			set(certificateExpiry, float64(p.certs.Certificate().NotAfter.Unix()))
		}
		if p.up != nil {
			p.reportRisks(set)
			p.reportCredentials(set)
		}
	})}
}

var certificateExpiry = metrics.Gauge("jubatus_certificate_expiry_timestamp_seconds",
	"When the certificate of this process expires.")

// overview returns what the overview of the cluster shows of this program.
func (p *process) overview() overview.Settings {
	s := overview.Settings{Log: p.recent}
	if !p.location.IsZero() {
		s.Ensemble = p.location.Ensemble
	}
	if p.up != nil {
		s.Conditions, s.Versions = p.conditions, p.versions
		s.Risks, s.Ensemble = p.checkWarnings, p.ensemble
	}
	return s
}

// checkLogDir returns an error if logs cannot be written to their directory.
func (p *process) checkLogDir() error {
	if err := resolve(&p.LogDir); err != nil {
		return p.fatal(err)
	}
	if err := writable(p.LogDir); err != nil {
		return p.fail("can't write to the ZooKeeper log directory: "+err.Error(), 1)
	}
	return nil
}
