package visor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/childenv"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/web"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// Agent is a process agent: it starts, supervises and stops the servers of one machine. It cannot be reused.
type Agent struct {
	Options
	server *rpc.Server

	// bootID identifies the machine's current boot. Process ids from another boot are meaningless.
	bootID string

	// keepChildrenRunning is set by LeaveChildren. The children then keep running when the agent stops.
	keepChildrenRunning atomic.Bool

	// crashes counts the children's processes that have ended unexpectedly.
	crashes atomic.Uint64

	// overview serves the activity of the agent and its servers to "jubatus top" and the web page.
	overview  *overview.Reporter
	createdAt time.Time

	// resumedServersReady is set once the agent is connected, and the servers that it has adopted or started again have
	// all been ready. Later failures of servers do not clear it.
	resumedServersReady atomic.Bool

	// readyPorts has a key for the port of each server that has reported that it is ready.
	readyPorts sync.Map

	// Only Run's goroutine uses the fields from scheduler to closing. That goroutine also calls all unexported methods,
	// unless their comment states otherwise.
	scheduler      childScheduler
	state          stateFile
	processByChild map[*child]*childProcess

	// waiters has the channels of calls that wait for a child's process to end or to be restarted.
	waiters map[*child][]chan struct{}

	// waitersToWake has the channels of the calls whose child has ended or was restarted. They are closed once the
	// state file is saved.
	waitersToWake []chan struct{}

	// closing is set once Run's context is done.
	closing bool

	// loopCalls passes functions from other goroutines to Run's goroutine, which executes them.
	loopCalls chan func()

	// loopEnded is closed when Run no longer receives from loopCalls.
	loopEnded chan struct{}

	// watchers counts the goroutines that watch processes and delete their nodes and files.
	watchers sync.WaitGroup

	// watchCtx is the context of the watchers. It outlasts Run's context, because children must be watched while they
	// stop.
	watchCtx     context.Context
	stopWatching context.CancelFunc

	// coordinator and view are nil until the agent has connected to the coordination service.
	coordinator atomic.Pointer[coord.Coordinator]
	view        atomic.Pointer[coord.View]
}

// New returns an agent, which does nothing until Run is called.
func New(o Options) *Agent {
	if o.Grace == 0 {
		o.Grace = DefaultGrace
	}
	if o.FileMode == 0 {
		o.FileMode = files.Private
	}
	o.Log = o.Overview.Logger(o.Log)
	a := &Agent{
		Options:        o,
		bootID:         bootID(),
		createdAt:      time.Now(),
		scheduler:      childScheduler{ports: newPortPool(o.Port, o.maxChildren()), stopGrace: o.Grace, backoff: defaultBackoff},
		processByChild: make(map[*child]*childProcess),
		waiters:        make(map[*child][]chan struct{}),
		loopCalls:      make(chan func()),
		loopEnded:      make(chan struct{}),
	}
	a.scheduler.pace = newRestartPacer(runtime.GOMAXPROCS(0))
	a.state.path = filepath.Join(o.StateDir, a.identity().String()+".json")
	a.watchCtx, a.stopWatching = context.WithCancel(context.Background())
	a.server = a.newRPCServer()
	a.overview = a.newActivityOverview()
	web.Attach(a.server, web.Options{
		Settings: o.HTTP, Engines: o.Engines, Program: "jubavisor", Version: version.Program, Addr: o.Host,
		Overview: a.overview, Ready: a.checkReady, Log: o.Log,
		Collectors: append(slices.Clone(o.Collectors), a.newMetricsCollector()), Processes: a.listClusterProcesses,
	})
	return a
}

// checkConnected returns an error until the agent has connected to the coordination service. Before that, tools such as
// jubactl cannot find it.
func (a *Agent) checkConnected() error {
	if a.coordinator.Load() == nil {
		return errors.New("the agent is not connected to the coordination service yet")
	}
	return nil
}

// identity returns the identity with which the agent registers.
func (a *Agent) identity() coord.Identity { return coord.Identity{Host: a.Host, Port: a.Port} }

// LeaveChildren lets children continue when the agent stops. The next agent
// with the same address and port adopts them. LeaveChildren may be called by
// any goroutine.
func (a *Agent) LeaveChildren() { a.keepChildrenRunning.Store(true) }

// exitFailure is the exit code of an agent that fails.
const exitFailure = 255

// logFatalError logs message, and returns the error with which Run makes the program exit.
func (a *Agent) logFatalError(message string, err error) error {
	a.Log.ErrorContext(activity.Lines, message)
	return &daemon.ExitError{Code: exitFailure, Message: message, Err: err}
}

// Run adopts the children of the previous agent, registers the agent and
// answers calls until ctx is done. Then it stops all children; with Options.Resume, the
// next agent starts them again. If the agent cannot start, Run returns a *daemon.ExitError,
// and children continue.
func (a *Agent) Run(ctx context.Context) error {
	defer a.stopWatching()
	listener, err := daemon.Listen(a.Bind, a.Port)
	if err != nil {
		return a.logFatalError(err.Error(), err)
	}
	if err := os.MkdirAll(a.StateDir, 0o700); err != nil {
		listener.Close()
		return a.logFatalError("directory for the state of the agent: "+err.Error(), err)
	}
	if err := a.adoptChildrenFromStateFile(); err != nil {
		listener.Close()
		return a.logFatalError(err.Error(), err)
	}
	a.overview.Start()
	defer a.overview.Close()
	serving := make(chan struct{})
	go func() {
		defer close(serving)
		a.server.Serve(listener) //nolint:errcheck // Serve only returns after Shutdown
	}()
	ctx, cancel := context.WithCancel(ctx)
	joined := make(chan error, 1)
	adopted := len(a.processByChild) > 0
	go func() { joined <- a.stayRegistered(ctx, adopted) }()

	err = a.runEventLoop(ctx, joined)
	cancel()
	close(a.loopEnded)
	a.stopWatching()
	a.watchers.Wait()
	for _, p := range a.processByChild {
		p.closeHandles()
	}
	// Wait until the agent has unregistered before the RPC server stops, so that others see a clean stop and not a
	// failure.
	if failed := <-joined; err == nil {
		err = failed
	}
	completing, stop := context.WithTimeout(context.Background(), shutdownTimeout)
	defer stop()
	a.server.Shutdown(completing) //nolint:errcheck // the server has stopped, with or without an error
	<-serving
	if v := a.view.Load(); v != nil {
		v.Close()
	}
	if c := a.coordinator.Load(); c != nil {
		if err := (*c).Close(); err != nil {
			a.Log.Warn("the session was not closed: " + err.Error())
		}
	}
	return err
}

// runEventLoop is the agent's event loop: it starts, restarts and stops children when they are due, and executes the
// functions from other goroutines. It returns once ctx is done and all children have ended or are left running, or if
// joined delivers an error of the registration.
func (a *Agent) runEventLoop(ctx context.Context, joined chan error) error {
	done := ctx.Done()
	var reachable <-chan struct{}
	if a.Wanted != nil {
		reachable = a.Wanted.Reachable
	}
	a.scheduler.restartsSuspended = reachable != nil
	for {
		a.executeActions(a.scheduler.popDueActions(time.Now()))
		a.saveState()
		a.notifyQueuedExitWaiters()
		if a.closing && (a.keepChildrenRunning.Load() || len(a.scheduler.children) == 0) {
			return nil
		}
		var due <-chan time.Time
		if next := a.scheduler.nextDueTime(); !next.IsZero() {
			due = time.After(time.Until(next))
		}
		select {
		case <-due:
		case <-reachable:
			reachable, a.scheduler.restartsSuspended = nil, ctx.Err() != nil
		case call := <-a.loopCalls:
			call()
		case err := <-joined:
			// Put a value back, because Run receives from joined once more and would otherwise block.
			joined <- nil
			if err != nil {
				return err
			}
			joined = nil
		case <-done:
			done = nil
			a.closing = true
			if !a.keepChildrenRunning.Load() {
				a.Log.Info("stopping all processes")
				a.executeActions(a.scheduler.stop(func(*child) bool { return true }, time.Now()))
			}
		}
	}
}

// runOnEventLoop calls call on Run's goroutine and waits for it. It reports false if ctx or the loop has ended first.
// Any goroutine but Run's may use it.
func (a *Agent) runOnEventLoop(ctx context.Context, call func()) bool {
	done := make(chan struct{})
	select {
	case a.loopCalls <- func() { defer close(done); call() }:
		<-done
		return true
	case <-ctx.Done():
	case <-a.loopEnded:
	}
	return false
}

// stopSignals has the signal for each action that stops a server. After SIGINT, a server stays a member of its cluster,
// and after SIGTERM, it leaves. Servers of the original C++ Jubatus treat both signals alike.
var stopSignals = map[actionKind]syscall.Signal{terminate: syscall.SIGINT, retire: syscall.SIGTERM}

// executeActions executes actions, and returns how many processes could not be started or asked to stop.
func (a *Agent) executeActions(actions []childAction) (failures int) {
	for _, next := range actions {
		c := next.child
		switch next.kind {
		case spawn:
			if err := a.spawn(c); err != nil {
				a.Log.Error(err.Error())
				failures++
				a.executeActions(a.scheduler.recordStartFailure(c, err.Error(), time.Now()))
				a.queueExitWaitersToNotify(c)
			}
		case terminate, retire:
			if err := a.processByChild[c].signal(stopSignals[next.kind]); err != nil {
				a.Log.Error(fmt.Sprintf("cannot stop %s: %v", c.logName(), err), "pid", c.PID)
				failures++
			}
		case kill:
			a.Log.Warn(fmt.Sprintf("%s does not stop and is killed", c.logName()), "pid", c.PID)
			if err := a.processByChild[c].signal(syscall.SIGKILL); err != nil {
				a.Log.Error(fmt.Sprintf("cannot kill %s: %v", c.logName(), err), "pid", c.PID)
			}
		case cleanNodes:
			a.deregisterServerInBackground(c)
		case releaseFiles:
			if a.LogDir == "" {
				// The error is ignored, because the file may not exist.
				os.Remove(a.outputPath(c))
			}
			a.releaseStateDirectory(c)
			a.queueExitWaitersToNotify(c)
		}
	}
	return failures
}

// queueExitWaitersToNotify records that the process of c has ended or was restarted, and queues the RPC calls that wait
// for this event. They are only woken after the state file is saved. Otherwise, a call could report a server as stopped
// while the file still lists it, and the next agent would start the server again.
func (a *Agent) queueExitWaitersToNotify(c *child) {
	a.waitersToWake = append(a.waitersToWake, a.waiters[c]...)
	delete(a.waiters, c)
}

// notifyQueuedExitWaiters wakes the RPC calls whose child has ended or was restarted. The caller must have saved the
// state file first.
func (a *Agent) notifyQueuedExitWaiters() {
	for _, w := range a.waitersToWake {
		close(w)
	}
	a.waitersToWake = nil
}

// spawn starts a child's process.
func (a *Agent) spawn(c *child) error {
	if c.Port == a.Gateway {
		if err := a.scheduler.assignOtherPort(c, func(port int) bool { return port != a.Gateway && isPortFree(a.Bind, port) }); err != nil {
			return err
		}
	}
	a.Log.Info(fmt.Sprintf("forking %s with port %d", c.Program, c.Port))

	// Rebuild the command line only if the child uses the agent's coordination service. A child of an earlier agent may
	// use another service. It keeps its command line, so that it continues to use that service.
	if a.usesCoordinationServiceAt(c.Cluster) {
		if c.Options.BindInterface == "" {
			// Use the agent's current address, because the machine's may have changed since the child was last started.
			c.Host = a.Host
		}
		c.Cluster, c.Args = parseCoordinationAddress(a.Where), a.commandLine(&c.serverSpec)
	}
	a.assignStateDirectory(c, time.Now())

	// Save first, so that the next agent can find the process by its command line if this agent is killed before it has
	// recorded the process id.
	a.saveState()
	out, err := openAppend(a.outputPath(c), a.outputFileMode())
	if err != nil {
		return err
	}
	defer out.Close()

	env := childenv.Filter(a.Environment)
	if c.Directory != nil {
		env = append(env, c.Directory.Variable())
	}
	p, err := startProcess(a.Executable, &c.serverSpec, env, out)
	if err != nil {
		return err
	}
	a.Log.Info(fmt.Sprintf("forked - pid: %d", p.pid))
	a.scheduler.recordSpawn(c, p.pid, p.startTime, time.Now())
	a.watchProcess(c, p)
	a.queueExitWaitersToNotify(c)
	return nil
}

// outputPath returns the file to which a child writes.
func (a *Agent) outputPath(c *child) string {
	if a.LogDir != "" {
		return logPath(a.LogDir, &c.serverSpec)
	}
	return filepath.Join(a.StateDir, fmt.Sprintf("%s.%d.out", a.identity(), c.Port))
}

func (a *Agent) outputFileMode() os.FileMode {
	if a.LogDir != "" {
		return a.FileMode
	}
	return files.Private
}

// watchProcess starts goroutines that log the output of p, the process of c, and that call handleExit when p has ended.
func (a *Agent) watchProcess(c *child, p *childProcess) {
	a.processByChild[c] = p
	var output *outputFollower

	// last has the most recent lines of output. The goroutine that follows the output owns it until followed is closed.
	var last outputTail
	if a.LogDir == "" {
		var err error
		label := c.logName()
		output, err = openOutputFollower(a.outputPath(c), func(line string) {
			a.Log.InfoContext(activity.Copied, label+": "+line)
			last.add(line)
		})
		if err != nil {
			a.Log.Warn(err.Error())
		}
	}
	ended := make(chan struct{})
	followed := make(chan struct{})
	a.watchers.Go(func() {
		defer close(followed)
		if output == nil {
			return
		}
		if err := output.run(a.watchCtx, ended); err != nil {
			a.Log.Warn(err.Error())
		}
	})
	pid, path := p.pid, a.outputPath(c)
	a.watchers.Go(func() {
		how, err := p.wait(a.watchCtx)
		if err != nil {
			if a.watchCtx.Err() == nil {
				a.Log.Error(fmt.Sprintf("cannot wait for process %d: %v", pid, err))
			}
			return
		}
		close(ended)

		// The last lines explain a crash, so the exit is only reported once all output has been read.
		<-followed
		if a.LogDir != "" {
			if last, err = readTail(path); err != nil {
				a.Log.Warn(err.Error())
			}
		}
		how.output = last
		a.runOnEventLoop(a.watchCtx, func() { a.handleExit(c, p, how) })
	})
}

// handleExit logs that p, the process of c, has ended, and then restarts or drops c as its state requires.
func (a *Agent) handleExit(c *child, p *childProcess, how exitInfo) {
	p.closeHandles()
	delete(a.processByChild, c)
	asked := c.State == Stopping
	if !asked && !how.exitedZero {
		a.crashes.Add(1)
	}
	a.Log.Info(fmt.Sprintf("%s with port %d exited pid: %d", c.Program, c.Port, p.pid), "status", how.text)
	a.executeActions(a.scheduler.recordExit(c, how, time.Now()))
	switch {
	case asked:
	case c.State == Failed:
		a.Log.Error(fmt.Sprintf("%s crashed %d times within a minute and is not started again", c.logName(), maxCrashes+1))
	case c.State == Backoff:
		a.Log.Warn(fmt.Sprintf("%s crashed and is started again", c.logName()), "in", time.Until(c.Due).Round(10*time.Millisecond))
	}
}

// nodeCleanupTimeout limits the time to delete a server's nodes. Giving up is harmless, because they also vanish when
// its session expires.
const nodeCleanupTimeout = 2 * time.Second

// deregisterServerInBackground deletes, in the background, the nodes that the crashed process of c has left in the
// coordination service. Otherwise proxies would keep calling it, and its successor would have to wait for its session
// to expire.
func (a *Agent) deregisterServerInBackground(c *child) {
	s := c.serverSpec
	a.watchers.Go(func() {
		ctx, cancel := context.WithTimeout(a.watchCtx, nodeCleanupTimeout)
		defer cancel()
		if err := a.deregisterServer(ctx, &s); err != nil {
			a.Log.Warn(fmt.Sprintf("cannot delete the nodes of %s: %v", s.logName(), err))
		}
		a.runOnEventLoop(a.watchCtx, func() { a.executeActions(a.scheduler.recordServerDeregistered(c, time.Now())) })
	})
}

// deregisterServer deletes the nodes of a server from the coordination service. Any goroutine may call it.
func (a *Agent) deregisterServer(ctx context.Context, s *serverSpec) error {
	c := a.coordinator.Load()
	if c == nil {
		return nil
	}
	id := coord.Identity{Host: s.Host, Port: s.Port}
	paths := []string{coord.ActivePath(s.Type, s.Name, id), coord.NodePath(s.Type, s.Name, id)}
	for _, v := range coord.VirtualNodes(id) {
		paths = append(paths, coord.RingPath(s.Type, s.Name)+"/"+v)
	}
	for _, path := range paths {
		if err := (*c).Delete(ctx, path); err != nil {
			return err
		}
	}
	return nil
}

// saveState records all children for the next agent.
func (a *Agent) saveState() {
	if a.Resume && a.closing {
		// The children are being stopped only because the agent stops. Leave the state file as it is, or the next agent
		// would not start them again.
		return
	}
	err := a.state.save(savedState{Boot: a.bootID, Children: a.scheduler.children, Former: a.scheduler.ports.formerPorts})
	if err != nil {
		a.Log.Error(err.Error())
	}
}

// adoptChildrenFromStateFile takes over the children in the previous agent's state file. If it returns an error, it has
// changed nothing.
func (a *Agent) adoptChildrenFromStateFile() error {
	left, err := a.state.load()

	// A file of a later format is left in place, so that a later release can still read it.
	if later := (*format.LaterError)(nil); errors.As(err, &later) {
		return err
	}
	if err != nil {
		// The state file is unreadable, so the previous agent's children continue without an agent. Their ports are in use,
		// so new children get others.
		a.Log.Error("children of the previous agent are unknown: "+err.Error(), "kept", a.state.renameUnreadable())
	}
	kept := ""
	if slices.ContainsFunc(left.Children, func(c *child) bool { return !a.isValidChild(c) || !a.usesCoordinationServiceAt(c.Cluster) }) {
		if kept, err = a.state.backUp(); err != nil {
			return err
		}
	}
	for _, f := range left.Former {
		a.scheduler.ports.recordLastAssignment(f)
	}
	sameBoot := left.Boot == a.bootID
	for _, c := range left.Children {
		if !a.isValidChild(c) {
			a.Log.Error("the state file has an invalid child", "kept", kept)
			continue
		}
		var p *childProcess
		if sameBoot && len(c.Args) > 0 {
			p = findProcess(c)
		}
		switch {
		case p != nil:
			c.PID, c.StartTime = p.pid, p.startTime
			a.watchProcess(c, p)
			a.Log.Info(fmt.Sprintf("adopted %s with port %d pid: %d", c.Program, c.Port, c.PID))
			a.executeActions(a.scheduler.adopt(c, true, time.Now()))
			if c.State != Stopping && (a.shouldRestartForNewOptions(&c.serverSpec) || c.Port == a.Gateway) {
				a.Log.Info(c.logName() + " is restarted, because the options for servers have changed")
				a.executeActions(a.scheduler.restart(c, time.Now()))
			}
		case !a.usesCoordinationServiceAt(c.Cluster):
			a.Log.Warn(fmt.Sprintf("%s has ended and is not started again: it belongs to another cluster, at %s",
				c.logName(), strings.Join(c.Cluster.Hosts, ",")), "kept", kept)
		case !sameBoot && !a.Resume:
			a.Log.Info(c.logName() + " has ended and is not started again: the machine was booted")
			a.releaseStateDirectory(c)
			a.scheduler.ports.recordLastAssignment(lastPortAssignment{Program: c.Program, Name: c.Name, Port: c.Port})
		case a.Resume && (c.State != Stopping || c.Again):
			a.Log.Info(fmt.Sprintf("starting %s with port %d again", c.Program, c.Port))
			a.scheduler.resumeChild(c, time.Now())
		default:
			a.executeActions(a.scheduler.adopt(c, false, time.Now()))
		}
	}
	return nil
}

// isValidChild reports whether c, which comes from a state file, is a server that the agent may start.
func (a *Agent) isValidChild(c *child) bool {
	return c != nil && c.Type != "" && a.Programs[c.Program] == c.Type && checkClusterName(c.Name) == nil
}

// isPortFree reports whether a server could listen on port at the address bind.
func isPortFree(bind string, port int) bool { return daemon.CheckPort(bind, port) == nil }
