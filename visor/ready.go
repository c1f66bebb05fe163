package visor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/version"
)

// resumeReadyTimeout is how long a starting agent waits for its servers to become active before it reports that it is
// ready anyway. Without the limit, one broken model would keep a load balancer away from the machine's other models.
const resumeReadyTimeout = 5 * time.Minute

// checkReady returns an error while this machine is not ready. During that time, clients should call another machine,
// and a rolling restart should wait for this one. Any goroutine may call it.
func (a *Agent) checkReady() error {
	if a.Wanted == nil || a.Wanted.Gateway == nil {
		return a.checkInitialServersReady()
	}

	gateway := a.Wanted.Gateway.Ready()
	if errors.Is(gateway, version.ErrTooOld) { // this is why the agent does not connect
		return gateway
	}
	return cmp.Or(a.checkInitialServersReady(), gateway)
}

// checkInitialServersReady returns an error until the agent is connected and, with Options.Resume, its servers have all
// been active once. The servers of challenger models, which answer no clients, do not count.
func (a *Agent) checkInitialServersReady() error {
	if err := a.checkConnected(); err != nil || !a.Resume || a.resumedServersReady.Load() {
		return err
	}
	ctx, cancel := context.WithTimeout(a.watchCtx, listTimeout)
	defer cancel()
	var starting []serverSpec
	var held bool
	view, names := a.view.Load(), a.Wanted.Names()
	if view == nil || !a.runOnEventLoop(ctx, func() {
		held = a.scheduler.restartsSuspended
		for _, c := range a.scheduler.children {
			if c.State != Failed && c.State != Stopping && !names.Challenges(c.serverSpec.Type, c.serverSpec.Name) && time.Since(a.createdAt) < resumeReadyTimeout {
				starting = append(starting, c.serverSpec)
			}
		}
	}) {
		return errors.New("the agent is starting")
	}
	if held {
		return errors.New("the other machines do not reach this one by its host name yet")
	}
	for _, s := range starting {
		actives, err := view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
		if err != nil || !slices.Contains(actives, coord.Identity{Host: s.Host, Port: s.Port}) {
			return fmt.Errorf("the server at port %d is not active yet", s.Port)
		}
	}

	// Also ask each server itself. After a crash of the machine, its entry among the active servers may be that of the
	// earlier process, whose session has not expired yet.
	for _, s := range starting {
		if err := a.confirmReady(ctx, s); err != nil {
			return fmt.Errorf("the server at port %d is not ready yet: %w", s.Port, err)
		}
	}
	a.resumedServersReady.Store(true)
	return nil
}

// confirmReady returns an error until s itself has reported once that it is ready. Any goroutine may call it.
func (a *Agent) confirmReady(ctx context.Context, s serverSpec) error {
	// Remember which servers have reported that they are ready, because the timeout of one readiness check may be too
	// short to ask all servers.
	if _, done := a.readyPorts.Load(s.Port); done {
		return nil
	}

	local := coord.Identity{Host: s.Host, Port: s.Port}

	// Use a local address, because the machine may not reach itself at its advertised one.
	if a.Advertise && s.Options.BindInterface == "" {
		local.Host = cmp.Or(a.DefaultBind, "127.0.0.1")
	}
	if err := callReadyz(ctx, local.Addr()); err != nil {
		return err
	}

	a.readyPorts.Store(s.Port, true)
	return nil
}

var errUnready = errors.New("its /readyz has the reason")

// callReadyz requests the HTTP route /readyz of the server at addr, and returns an error if the server is not ready.
// The route needs no TLS. A server that does not speak HTTP counts as ready if it accepts the connection and then
// rejects the request.
func callReadyz(ctx context.Context, addr string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/readyz", nil)
	if err != nil {
		return err
	}

	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if failure, ok := errors.AsType[*net.OpError](err); ok && failure.Op == "dial" {
		return err
	}
	if err != nil {
		return ctx.Err()
	}
	defer answer.Body.Close()

	if answer.StatusCode == http.StatusServiceUnavailable {
		return errUnready
	}
	return nil
}
