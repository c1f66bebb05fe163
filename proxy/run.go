package proxy

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// shutdownGrace is the maximum time to wait for pending calls when the proxy stops.
const shutdownGrace = 2 * time.Second

// Run opens the port, registers the proxy in the coordination tree, which must
// have been prepared, and answers calls until ctx is done. Then it returns nil;
// earlier errors are *daemon.ExitError. Run closes the proxy, but neither the
// coordinator nor the view.
func (p *Proxy) Run(ctx context.Context) error {
	defer p.Close()

	// Track which models have challengers. Only clusters of "jubatus up", which have certificates, can have any.
	if c := p.opt.Coordinator; c != nil && p.routes == nil && p.opt.Access.Certs != nil {
		first, cancel := context.WithTimeout(ctx, p.opt.InterconnectTimeout)

		// An error can be ignored, because p.pairs.Follow reads the list of challengers again.
		_ = p.pairs.Read(first, c)
		cancel()
		p.spawn(func() { p.pairs.Follow(p.ctx, c) })
	}
	if p.routes != nil {
		p.awaitModels(ctx)
	}

	l, err := p.listen()
	if err != nil {
		return err
	}
	served := make(chan error, 1)
	go func() { served <- p.Serve(l) }()
	stop := func() {
		p.log.Info("stopping RPC server")
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
		defer cancel()
		p.Shutdown(ctx)
		<-served
	}

	leave := func() {}
	if c := p.opt.Coordinator; c != nil {
		presence := coord.NewPresence(c, p.log)
		leave = sync.OnceFunc(func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
			defer cancel()
			presence.Close(ctx)
		})
		defer leave()
		if err := p.register(ctx, presence); err != nil {
			stop()
			return err
		}
	}
	p.log.Info(p.opt.Program + " RPC server startup")
	if p.opt.Serving != nil {
		p.opt.Serving()
	}
	select {
	case <-ctx.Done():
		p.leaving.Store(true)

		// Unregister first, so that others see a clean stop and not a failure.
		leave()
		p.waitForIncomingCallsToStop()
		stop()
		return nil
	case err := <-served:
		// Only Shutdown closes the listener, so this is an error of the
		// operating system.
		return daemon.Fatal(p.log, "RPC server: "+err.Error(), err)
	}
}

// awaitModelsTimeout is how long a starting gateway keeps its port closed while it does not know the models.
const awaitModelsTimeout = 5 * time.Second

// awaitModels waits until a gateway has looked for the cluster's models once, but at most for awaitModelsTimeout.
//
// Until then, the gateway would answer every call with an error. A load balancer without health checks, such as nginx,
// passes that error to its client, while it tries another gateway if the port is still closed.
func (p *Proxy) awaitModels(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, awaitModelsTimeout)
	defer cancel()

	for {
		_, err := p.models.List()
		if err == nil || !wait.Sleep(ctx, minRetryPause) {
			return
		}
	}
}

// A stopping proxy exits once it has received no call for drainStep, or at the latest after drainSteps such periods.
const drainStep, drainSteps = time.Second, 3

// waitForIncomingCallsToStop continues to answer while load balancers notice that the proxy is not ready.
func (p *Proxy) waitForIncomingCallsToStop() {
	for range drainSteps {
		before := p.requests.Load()
		time.Sleep(drainStep)
		if p.requests.Load() == before {
			return
		}
	}
}

// register announces the proxy in the coordination tree.
func (p *Proxy) register(ctx context.Context, presence *coord.Presence) error {
	path := coord.ProxyPath(p.typ, *p.id.Load())
	var err error

	// A gateway keeps trying to register and answers calls meanwhile, while a proxy for one type fails at the first
	// error.
	if p.routes != nil {
		if !wait.For(ctx, presence.Keep(path, []byte(manifest.ProxyEntry))) {
			return nil
		}

		// Wait until the gateway knows the models, so that it does not report its start before it can route calls.
		for p.routes.Ready() != nil && ctx.Err() == nil {
			time.Sleep(minRetryPause)
		}
	} else if err = coord.CreateDirs(ctx, p.opt.Coordinator, coord.ProxiesPath(p.typ)); err == nil {
		err = presence.Add(ctx, path, []byte(manifest.ProxyEntry))
	}
	switch {
	case ctx.Err() != nil:
		return &daemon.ExitError{Code: 1, Message: "stopped during start-up", Err: ctx.Err()}
	case err != nil:
		return daemon.Fatal(p.log, "exception when starting RPC server: Failed to register_proxy: "+err.Error(), err)
	}
	p.log.Info("registered group membership")
	return nil
}

// listen opens the port on which the proxy accepts clients.
func (p *Proxy) listen() (net.Listener, error) {
	l, err := daemon.Listen(p.opt.Bind, p.opt.Port)
	if err != nil {
		return nil, daemon.Fatal(p.log, err.Error(), err)
	}
	p.id.Store(&coord.Identity{Host: p.opt.Addr, Port: l.Addr().(*net.TCPAddr).Port})
	p.log.Info(fmt.Sprintf("start listening at port %d", p.id.Load().Port))
	return l, nil
}
