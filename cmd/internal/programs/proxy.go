package programs

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Proxy is the command of the proxy for one type of server.
type Proxy struct {
	Service        *service.Service
	Called         string // the name by which it was called, for the usage text
	Stdout, Stderr io.Writer
}

// proxyServer is one execution of the command.
type proxyServer struct {
	process
	service              *service.Service
	poolExpire, poolSize int
}

// Run executes the command and returns its exit code.
func (p Proxy) Run(args []string) int {
	r := p.declare()
	return r.execute(args, r.check, r.main)
}

// declare declares the options in the order of the usage text.
func (p Proxy) declare() *proxyServer {
	r := &proxyServer{process: newProcess("juba"+p.Service.Type+"_proxy", p.Called, p.Stdout, p.Stderr), service: p.Service}
	o := r.options
	r.declareAddress(o)
	r.declareLimits(o, 4)
	r.declareClusterTimeouts(o)
	o.BoolVar(&r.Daemon, "daemon", 'D', "launch in daemon mode")
	o.StringVar(&r.ZooKeeper, "zookeeper", 'z', "zookeeper location", coordination.DefaultZooKeeper)
	o.IntVar(&r.poolExpire, "pool_expire", 'E', "session-pool expire time (sec)", 60, option.Min(0))
	o.IntVar(&r.poolSize, "pool_size", 'S', "session-pool maximum size", 0, option.Min(0))
	r.declareLog(o)
	r.declareLast(o)
	return r
}

// check returns an error for invalid settings and makes all paths absolute.
func (r *proxyServer) check() error {
	if err := r.http().Check(); err != nil {
		return r.usageError(err.Error())
	}
	if err := r.locate(environment(), coordination.OfThisMachine(coordination.Location{ZooKeeper: coordination.DefaultZooKeeper})); err != nil {
		return err
	}
	if err := r.checkCluster(); err != nil {
		return err
	}
	return r.checkLogDir()
}

func (r *proxyServer) main() error {
	if r.Daemon {
		return r.background()
	}
	r.logStartup()
	return r.untilSignal(r.serve)
}

func (r *proxyServer) logStartup() {
	var b strings.Builder
	fmt.Fprintf(&b, "starting %s %s RPC server at %s:%d", r.program, version.Protocol, r.addr, r.Port)
	for _, line := range []struct {
		name  string
		value any
	}{
		{"pid", os.Getpid()},
		{"user", procinfo.User()},
		{"timeout", r.Timeout},
		{"zookeeper timeout", r.ZooKeeperTimeout},
		{"interconnect timeout", r.InterconnectTimeout},
		{"thread", r.Threads},
		{"logdir", r.LogDir},
		{"log config", r.LogConfig},
		{"zookeeper", r.location},
		{"pool expire", r.poolExpire},
		{"pool size", r.poolSize},
		{"program version", version.Program},
	} {
		fmt.Fprintf(&b, "\n    %-21s: %v", line.name, line.value)
	}
	r.logger.InfoContext(activity.Lines, b.String())
}

// serve answers calls until ctx is done.
func (r *proxyServer) serve(ctx context.Context) (err error) {
	if err := r.checkPortOfDaemon(); err != nil {
		return err
	}

	coordinator, err := r.open(ctx, true)
	if ctx.Err() != nil {
		return &daemon.ExitError{Code: 1, Message: "stopped during start-up", Err: ctx.Err()}
	}
	if err != nil {
		return r.failed(config.Unreachable(r.location.String(), r.ZooKeeperTimeout, err))
	}
	defer func() {
		if closing := coordinator.Close(); closing != nil {
			r.logger.Warn("the session was not closed: " + closing.Error())
		}
	}()
	if err := r.awaitPeers(ctx, coordinator, r.service.Type, "", func(error) {}); err != nil {
		return r.failed(err)
	}
	if err := coord.Prepare(ctx, coordinator, r.service.Type, ""); err != nil {
		return r.failed(err)
	}
	view := coord.NewView(coordinator, r.logger)
	defer view.Close()
	p := proxy.New(proxy.Options{
		Service: r.service,
		View:    view,

		Program: r.program,
		Version: version.Protocol,

		Addr: r.addr,
		Bind: r.bind,
		Port: r.Port,

		Threads:             r.Threads,
		Timeout:             time.Duration(r.Timeout) * time.Second,
		InterconnectTimeout: time.Duration(r.InterconnectTimeout) * time.Second,
		PoolExpire:          time.Duration(r.poolExpire) * time.Second,
		PoolSize:            r.poolSize,

		LogDir:           r.LogDir,
		LogConfig:        r.LogConfig,
		ZooKeeper:        r.location.String(),
		ZooKeeperTimeout: r.ZooKeeperTimeout,

		Limits:     r.limits,
		Access:     r.access,
		HTTP:       r.http(),
		Engines:    learner.Rules,
		Collectors: r.collectors(),
		Overview:   r.overview(),

		Coordinator: coordinator,
		Serving:     func() { r.starter.report(serving, "") },
		Log:         r.logger,
	})
	return p.Run(ctx)
}

// checkPortOfDaemon returns an error if a daemon cannot open its port. A proxy opens it only after it has waited for
// the other machines, and a daemon has left its terminal by then.
func (r *proxyServer) checkPortOfDaemon() error {
	if r.starter == nil || r.location.Cluster == "" {
		return nil
	}

	l, err := daemon.Listen(r.bind, r.Port)
	if err != nil {
		return daemon.Fatal(r.logger, err.Error(), err)
	}
	return l.Close()
}

// failed logs an error that ends the proxy.
func (r *proxyServer) failed(err error) error {
	return daemon.Fatal(r.logger, "exception in proxy main thread: "+config.Diagnostic(err), err)
}
