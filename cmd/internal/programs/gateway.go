package programs

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/connecting"
	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/visor"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

const (
	// gatewayPause is the time between two attempts to start the gateway.
	gatewayPause = 5 * time.Second
	// gatewayIdle is how long the gateway keeps a connection without calls.
	gatewayIdle = 5 * time.Minute
	// gatewayPoolIdle is how long the gateway keeps an idle connection to a server.
	gatewayPoolIdle = 5 * time.Second
	// joinLimit is how long a new machine waits for what its gateway needs. It checks after each joinPause.
	joinLimit, joinPause = time.Minute, 50 * time.Millisecond
)

// withGateway makes the agent run the gateway from its start, whether or not the coordination service answers.
// o.Connected must call the returned function before it returns, to wait until the gateway has stopped.
func (r *agent) withGateway(o *visor.Options, started chan<- error) (wait func()) {
	var running sync.WaitGroup
	open := o.Open
	o.Open = func(ctx context.Context) (coord.Coordinator, error) {
		serving, cancel := context.WithCancel(ctx)
		later := connecting.New()
		running.Go(func() {
			defer cancel()
			r.runGateway(serving, later, started)
		})
		c, err := open(ctx)
		if err == nil {
			later.Attach(c)
		}
		if err != nil || ctx.Err() != nil {
			cancel()
			running.Wait()
		}
		return c, err
	}
	return running.Wait
}

// runGateway serves all models until ctx is done. It sends the result of its first attempt to started.
// The agent continues without a gateway while another program has the port.
func (r *agent) runGateway(ctx context.Context, c coord.Coordinator, started chan<- error) {
	var first sync.Once
	report := func(err error) {
		first.Do(func() {
			started <- err
			if err != nil {
				r.logger.Error("there is no gateway yet: " + err.Error())
			}
		})
	}
	defer report(nil)
	if r.up.Gateway == 0 {
		return
	}
	bind := daemon.All // clients need not be in the network of the machines
	if net.ParseIP(r.bind).IsLoopback() {
		bind = r.bind
	}
	view := coord.NewView(c, r.logger)
	defer view.Close()
	table := &routes.Table{
		View: view, Coordinator: c, File: r.routesFile(), Obstacle: r.up.gate.Obstacle,
		Agent: coord.Identity{Host: r.addr, Port: r.Port}.Addr(), Log: r.logger,
	}
	for ctx.Err() == nil {
		l, err := daemon.Listen(bind, r.up.Gateway)
		again := false
		if err == nil {
			l.Close()
			again, err = r.up.gate.Run(ctx, table, r.gateway(c, table, bind, func() { report(nil) }).Run)
		}
		report(err)
		if !again {
			wait.Sleep(ctx, gatewayPause)
		}
	}
}

// routesFile returns the path of a file that exists once the gateway has read all models.
func (r *agent) routesFile() string { return filepath.Join(r.machineDir(), "routes.json") }

func (r *agent) hasRoutes() bool {
	_, err := os.Stat(r.routesFile())
	return err == nil
}

// awaitJoined waits until the gateway of a new machine accepts the same calls as the others.
func (r *agent) awaitJoined(ctx context.Context, c coord.Coordinator) {
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	for !(r.hasRoutes() && r.hasCredentials(ctx, c)) && wait.Sleep(ctx, joinPause) {
	}
}

// hasCredentials reports whether the machine's certificate has all its names, and it knows the cluster's tokens.
func (r *agent) hasCredentials(ctx context.Context, c coord.Coordinator) bool {
	if slices.ContainsFunc(r.http().Hosts, func(host string) bool { return r.certs.Certificate().VerifyHostname(host) != nil }) {
		return false
	}
	text, err := enroll.Tokens(ctx, c)
	if err != nil {
		return false
	}
	tokens, err := token.Parse(text)
	return err == nil && !slices.ContainsFunc(tokens, func(t token.Token) bool { return !t.Expired(time.Now()) && !r.certs.Valid(t) })
}

func (r *agent) gateway(c coord.Coordinator, view proxy.View, bind string, serving func()) *proxy.Proxy {
	overview := r.overview()
	overview.Log = nil // the agent already shows this process's log
	return proxy.New(proxy.Options{
		View: view, Coordinator: c, Program: "gateway", Version: version.Protocol,
		Addr: r.addr, Bind: bind, Port: r.up.Gateway,
		Threads: daemon.Threads(), Timeout: gatewayIdle, PoolExpire: gatewayPoolIdle,
		InterconnectTimeout: time.Duration(r.InterconnectTimeout) * time.Second,
		ZooKeeper:           r.location.String(), ZooKeeperTimeout: r.ZooKeeperTimeout,
		Limits: r.limits, Access: r.access, HTTP: r.http(), Engines: learner.Rules, Overview: overview,
		Serving: serving, Log: r.logger,
	})
}
