package visor

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
	"github.com/jubatus/jubatus-go/visor/firewall"
)

const (
	// idleTimeout is the time after which idle connections are closed.
	idleTimeout = 10240 * time.Second
	// maxRequestBytes is the maximum size of a call.
	maxRequestBytes = 1 << 20
	// shutdownTimeout limits the time to delete the agent's node and to complete
	// calls when the agent stops.
	shutdownTimeout = 2 * time.Second
	// maxQuotedLength is the maximum length at which a client's text is quoted in the log and in errors.
	maxQuotedLength = 300
)

// roles has the role that each of the agent's own methods requires.
var roles = map[string]role.Role{
	MethodStart: role.Admin, MethodStop: role.Admin, MethodStopServer: role.Admin, MethodRestartServer: role.Admin,
	MethodList: role.Read, overview.Method: role.Read, statedir.MethodCheck: role.Read,
}

// roleRequiredFor returns the role that a caller of method needs. Unlisted methods are reserved for other nodes of the
// cluster.
func (a *Agent) roleRequiredFor(method string) role.Role {
	if r, ok := roles[method]; ok {
		return r
	}
	if r, ok := a.Roles[method]; ok {
		return r
	}
	return role.Node
}

// newRPCServer returns the RPC server. Its handlers use Run's goroutine for everything
// about the children.
func (a *Agent) newRPCServer() *rpc.Server {
	s := rpc.NewServer(rpc.Options{
		IdleTimeout: idleTimeout, MaxFrame: maxRequestBytes, Limits: a.Limits, Logger: a.Log,
		Access: &access.Policy{Settings: a.Access, Role: a.roleRequiredFor, Log: a.Log},
	})
	code := func(h func(ctx context.Context, args *mpack.Reader, n int) (int, error)) rpc.Handler {
		return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			args := mpack.NewReader(req.Params)
			n, err := args.ArrayHeader()
			if err != nil {
				return out, err
			}
			result, err := h(ctx, &args, n)
			if err != nil {
				return out, err
			}
			return mpack.AppendInt(out, int64(result)), nil
		}
	}
	s.Handle(MethodStart, code(a.handleStart))
	s.Handle(MethodStop, code(a.handleStop))
	s.Handle(MethodStopServer, code(a.newServerActionHandler(func(c *child) []childAction {
		return a.scheduler.stopChildAndLeaveCluster(c, time.Now())
	}, func(*child) bool { return true })))
	s.Handle(MethodRestartServer, code(a.newServerActionHandler(func(c *child) []childAction {
		return a.scheduler.restart(c, time.Now())
	}, func(c *child) bool { return c.State == Running })))
	s.Handle(MethodList, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		args := mpack.NewReader(req.Params)
		if err := args.Tuple(0); err != nil {
			return out, err
		}
		var list []Child
		if !a.runOnEventLoop(ctx, func() { list = a.scheduler.list() }) {
			return out, errAgentStopping
		}
		out = mpack.AppendArrayHeader(out, len(list))
		for _, c := range list {
			out = c.append(out)
		}
		return out, nil
	})
	s.Handle(statedir.MethodCheck, a.handleCheckStateDirectories)
	if a.Wanted != nil {
		firewall.Checker{Self: a.identity(), Certs: a.Access.Certs}.Handle(s, a.withIdlePortsReserved)
	}
	if a.Handle != nil {
		a.Handle(s)
	}
	return s
}

var errAgentStopping = errors.New("the agent is being stopped")

// handleStart serves the RPC method start, which raises the number of a cluster's servers on this machine. Its result
// is 0, or -1 after a failure.
func (a *Agent) handleStart(ctx context.Context, args *mpack.Reader, n int) (int, error) {
	if n != 3 {
		return 0, mpack.ErrLength
	}
	target, err := args.String()
	if err != nil {
		return 0, err
	}
	number, err := args.Uint32()
	if err != nil {
		return 0, err
	}
	o := DefaultStartOptions()
	if err := o.read(args); err != nil {
		return 0, err
	}
	result := -1
	a.runOnEventLoop(ctx, func() {
		if err := a.validateAndStartServers(target, number, &o); err != nil {
			a.logRejectedRequest(err)
			return
		}
		result = 0
	})
	return result, nil
}

// logRejectedRequest logs err as the reason why a call is not executed.
func (a *Agent) logRejectedRequest(err error) {
	var refused *startRefusedError
	if !errors.As(err, &refused) {
		refused = &startRefusedError{lines: []string{err.Error()}}
	}
	for _, line := range refused.lines {
		a.Log.Error(line)
	}
}

// errStart is returned if a process could not be started. The reason has been
// logged.
var errStart = errors.New("not all processes could be started")

// validateAndStartServers validates the arguments of the RPC method start, and then starts servers for target, a
// program/name, until the given number of them runs.
func (a *Agent) validateAndStartServers(target string, number uint32, o *StartOptions) error {
	program, name, ok := parseTarget(target)
	if !ok {
		return startRefusedf("cannot parse %s", activity.Visible(target, maxQuotedLength))
	}
	typ, known := a.Programs[program]
	if !known {
		return startRefusedf("%s is no server that this agent can start", activity.Visible(program, maxQuotedLength))
	}
	if err := checkClusterName(name); err != nil {
		return err
	}
	if err := o.check(); err != nil {
		return err
	}
	if err := o.confinePaths(a.Allow); err != nil {
		return err
	}
	if a.closing {
		return errAgentStopping
	}
	if a.Wanted.Has(typ, name) {
		return newManagedModelError(name)
	}
	return a.startServers(serverSpec{Program: program, Type: typ, Name: name}, int(number), o)
}

// startServers starts servers until this machine has n servers of the same cluster as template. Each is a copy of
// template with its own address.
func (a *Agent) startServers(template serverSpec, n int, o *StartOptions) error {
	if a.Programs[template.Program] != template.Type || checkClusterName(template.Name) != nil {
		return startRefusedf("%s is no server that this agent can start", activity.Visible(template.logName(), maxQuotedLength))
	}

	// host is the address with which the servers register, and bind the one on which they listen.
	host, bind := a.Host, daemon.AllIPv4
	switch {
	case o.BindInterface != "":
		addr, err := a.Address(o.BindInterface)
		if err != nil {
			return fmt.Errorf("network interface %s: %w", activity.Visible(o.BindInterface, maxQuotedLength), err)
		}
		host, bind = addr, addr
	case a.DefaultBind != "":
		bind = a.DefaultBind
	}
	a.Log.Info(fmt.Sprintf("starting %d processes on %s/%s", n, template.Program, template.Name))
	template.Host, template.Cluster, template.Options = host, parseCoordinationAddress(a.Where), o.toStoredOptions()
	actions, err := a.scheduler.start(template.Program, template.Name, n,
		func(port int) bool { return port != a.Gateway && isPortFree(bind, port) },
		func(port int) serverSpec {
			template.Port = port
			return template
		})
	if err != nil {
		return err
	}
	if a.executeActions(actions) > 0 {
		return errStart
	}
	return nil
}

// handleStop serves the RPC method stop, which stops all servers of a cluster on this machine and waits until they have
// ended.
func (a *Agent) handleStop(ctx context.Context, args *mpack.Reader, n int) (int, error) {
	if n != 2 {
		return 0, mpack.ErrLength
	}
	target, err := args.String()
	if err != nil {
		return 0, err
	}

	// The number of processes is ignored, as in the original C++ Jubatus: all servers of the cluster are stopped.
	if _, err := args.Uint32(); err != nil {
		return 0, err
	}
	program, name, ok := parseTarget(target)
	of := func(c *child) bool { return c.Program == program && c.Name == name }
	if a.Wanted.Has(a.Programs[program], name) {
		a.logRejectedRequest(newManagedModelError(name))
		return -1, nil
	}
	failures := 0
	var ends []chan struct{}
	if !a.runOnEventLoop(ctx, func() {
		ends = a.addChildExitWaiters(of)
		if !ok || len(ends) == 0 {
			a.Log.Info(activity.Visible(name, maxQuotedLength) + " is not in children.")
			return
		}
		failures = a.executeActions(a.scheduler.stop(of, time.Now()))
	}) {
		return -1, nil
	}
	if failures > 0 {
		return -failures, nil
	}
	return 0, a.awaitChildExits(ctx, ends)
}

// newServerActionHandler returns a handler for an RPC method whose argument is the id of one server. The handler
// executes the actions that the function do returns for that server, and waits until its process has ended or was
// restarted. The call succeeds if the function done then reports true.
func (a *Agent) newServerActionHandler(do func(*child) []childAction, done func(*child) bool) func(context.Context, *mpack.Reader, int) (int, error) {
	return func(ctx context.Context, args *mpack.Reader, n int) (int, error) {
		if n != 1 {
			return 0, mpack.ErrLength
		}
		id, err := args.String()
		if err != nil {
			return 0, err
		}
		result := -1
		var c *child
		var ends []chan struct{}
		a.runOnEventLoop(ctx, func() {
			c = a.scheduler.find(id)
			if c == nil || a.closing {
				a.Log.Info(activity.Visible(id, maxQuotedLength) + " is not in children.")
				return
			}
			ends = a.addChildExitWaiters(func(other *child) bool { return other == c })
			if a.executeActions(do(c)) == 0 {
				result = 0
			}
		})
		if result != 0 {
			return result, nil
		}
		if err := a.awaitChildExits(ctx, ends); err != nil {
			return -1, err
		}
		a.runOnEventLoop(ctx, func() {
			if !done(c) {
				result = -1
			}
		})
		return result, nil
	}
}

// addChildExitWaiters returns a channel for each child for which match reports true. The channel is closed when that
// child's process has ended or was restarted.
func (a *Agent) addChildExitWaiters(match func(*child) bool) []chan struct{} {
	var ends []chan struct{}
	for _, c := range a.scheduler.children {
		if match(c) {
			end := make(chan struct{})
			a.waiters[c] = append(a.waiters[c], end)
			ends = append(ends, end)
		}
	}
	return ends
}

// awaitChildExits waits until all of ends are closed. It fails if ctx is done or the agent stops first.
func (a *Agent) awaitChildExits(ctx context.Context, ends []chan struct{}) error {
	for _, end := range ends {
		select {
		case <-end:
		case <-ctx.Done():
			return ctx.Err()
		case <-a.loopEnded:
			return errAgentStopping
		}
	}
	return nil
}

// stayRegistered connects to the coordination service and keeps the agent registered until ctx is done. adopted says
// whether servers of the previous agent still run.
func (a *Agent) stayRegistered(ctx context.Context, adopted bool) error {
	c, err := a.Open(ctx)
	if ctx.Err() != nil {
		if err == nil {
			a.coordinator.Store(&c)
		}
		return nil
	}
	if err != nil {
		return a.logFatalError(err.Error(), err)
	}

	path := coord.SupervisorPath(a.identity())
	// Replace the previous agent's registration only if its servers still run. If they were killed with that agent,
	// their registrations are stale too. The old agent's registration is then left to expire together with theirs, and
	// this agent can only register afterwards. So a script that waits for this agent to register also waits until the
	// stale registrations of the servers are gone.
	if adopted {
		if err := replaceStaleRegistration(ctx, c, path); err != nil {
			a.Log.Debug("the registration of the previous agent stays until its session expires", "error", err)
		}
	}

	a.coordinator.Store(&c)
	a.view.Store(coord.NewView(c, a.Log))
	var beside sync.WaitGroup
	defer beside.Wait()
	if a.Connected != nil {
		beside.Go(func() { a.Connected(ctx, c) })
	}
	if a.Wanted != nil {
		beside.Go(func() { a.Wanted.Run(ctx, c, a.view.Load(), reconcilerAdapter{a}) })
	}
	presence := coord.NewPresence(c, a.Log)
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer cancel()
		presence.Close(ctx)
	}()
	if wait.For(ctx, presence.Keep(path, nil)) && a.Registered != nil {
		a.Registered()
	}
	<-ctx.Done()
	return nil
}

// replaceStaleRegistration replaces the node at path, if a killed agent has left it. Otherwise the node would expire
// some seconds after this agent is ready, and a command at that moment would miss the machine. The caller listens on
// the registered port, which proves that the node's owner has ended.
func replaceStaleRegistration(ctx context.Context, c coord.Coordinator, path string) error {
	ctx, cancel := context.WithTimeout(ctx, nodeCleanupTimeout)
	defer cancel()

	_, err := c.Get(ctx, path)
	if errors.Is(err, coord.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}

	if err := c.Delete(ctx, path); err != nil {
		return err
	}
	_, err = c.Create(ctx, path, nil, coord.Ephemeral)
	return err
}
