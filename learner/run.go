package learner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// runner has the state of one execution of Run.
type runner struct {
	*Server
	listener net.Listener

	// serveErr receives the error with which the RPC server ends. The channel is nil until the server has been started.
	serveErr chan error

	// stopFuncs has the functions that stop the background tasks.
	stopFuncs []func()

	// notifyServing calls Options.Serving, at most once.
	notifyServing func()

	stopWatchdog func()
}

// Run starts the server and answers calls. It stops gracefully and returns nil when ctx is done or the server is removed
// from its cluster. It returns a *daemon.ExitError if the server could not be started, or if ctx was done before the server
// had started.
func (s *Server) Run(ctx context.Context) error {
	s.opts.logStartup()
	s.useStateDirFromAgent(s.opts.AgentState)
	r := &runner{Server: s, notifyServing: func() {}, stopWatchdog: func() {}}
	if s.opts.Serving != nil {
		r.notifyServing = sync.OnceFunc(s.opts.Serving)
	}
	if store := s.opts.Versions.Store; store != "" {
		// Register a callback that deletes old versions when the disk is full. It is registered for the parent of the
		// state directory, because a default state directory can be renamed within its parent.
		defer files.OnFull(filepath.Dir(s.opts.State), store.Reclaim)()
	}
	start := r.startStandalone
	if s.cluster != nil {
		start = r.startInCluster
	}
	err := start(ctx)
	if err == nil {
		r.notifyServing()
		err = r.awaitStop(ctx)
	} else if ctx.Err() != nil && s.life.State().Cached {
		// The server has already served its stored model, so being stopped now is not a failed start.
		err = nil
	}
	if failed := r.stop(ctx); failed != nil && err == nil {
		return s.exitError(context.WithoutCancel(ctx), failed)
	}
	return s.exitError(ctx, err)
}

// restoreWait is how long clients of a standalone server wait for a connection while it restores its model.
const restoreWait = 2 * time.Second

// startStandalone starts a standalone server.
func (r *runner) startStandalone(ctx context.Context) error {
	if err := r.buildComponents(ctx); err != nil {
		return err
	}
	if err := r.listen(); err != nil {
		return err
	}
	r.startBackground()

	// Accept connections once the model is restored. If that takes long, accept them earlier, so that clients can be
	// told how far the restore has progressed.
	serve := sync.OnceFunc(r.serve)
	defer serve()
	defer time.AfterFunc(restoreWait, serve).Stop()
	if err := r.restoreFromStateDir(ctx); err != nil {
		return err
	}
	stop, err := r.history.start(ctx)
	if err != nil {
		return err
	}
	r.stopFuncs = append(r.stopFuncs, stop)
	r.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	r.log.Info(r.opts.Program + " RPC server startup")
	return nil
}

// startInCluster starts a server of a cluster. Its port is open from the beginning, so that it can say
// what it is waiting for.
func (r *runner) startInCluster(ctx context.Context) error {
	c := r.cluster
	c.createPresenceViewAndPool()
	if err := r.listen(); err != nil {
		return err
	}
	r.life.Set(lifecycle.State{Reason: "it is waiting for the coordination service at " + r.opts.Coordinator})
	r.serve()
	offline, err := r.awaitCoordinator(ctx)
	if err != nil {
		return err
	}
	if err := r.awaitPeers(ctx); err != nil {
		return err
	}
	r.stopFuncs = append(r.stopFuncs, r.admission.names.watchOtherModels(ctx, c.coordinator))
	if offline {
		err = r.verifyOfflineStart(ctx)
	} else if err = r.buildComponents(ctx); err == nil {
		r.startBackground()
	}
	if err == nil {
		err = c.deactivateEarlierProcess(ctx, r.life)
	}
	if err == nil && !offline {
		if err = r.restoreFromStateDir(ctx); err != nil {
			r.unshared.RestoreFailed(ctx)
		}
	}
	if err == nil {
		err = r.syncEpochAndRegister(ctx)
	}
	if err != nil {
		return err
	}
	r.log.Info(r.opts.Program + " RPC server startup")
	if err := c.mixer.Start(ctx); err != nil {
		return err
	}
	if c.handover != nil {
		c.stopHandover = c.handover.Start()
	}
	if r.repair.needsAntiEntropy() {
		r.stopFuncs = append(r.stopFuncs, r.repair.startAntiEntropy(ctx))
	}
	return nil
}

// awaitPeers calls Options.AwaitPeers. Meanwhile the server refuses calls with the reason, even if it has begun to serve
// its stored model without the coordination service.
func (r *runner) awaitPeers(ctx context.Context) error {
	if r.opts.AwaitPeers == nil {
		return nil
	}

	before, waited := *r.life.State(), false
	refused := func(reason error) {
		waited = true
		r.life.Set(lifecycle.State{Phase: min(before.Phase, lifecycle.Restoring), Reason: reason.Error()})
	}
	err := r.opts.AwaitPeers(ctx, r.cluster.coordinator, refused)
	if err == nil && waited {
		r.life.Set(before)
	}
	return err
}

// syncEpochAndRegister brings the restored model into the cluster's epoch, and registers the server.
func (r *runner) syncEpochAndRegister(ctx context.Context) error {
	c := r.cluster
	if err := c.membership.Protocol.Enter(ctx); err != nil {
		return err
	}
	if r.repair.needsAntiEntropy() {
		if err := r.repair.adoptClusterEpoch(ctx); err != nil {
			return err
		}
		r.life.Set(lifecycle.State{Phase: lifecycle.Comparing, Reason: "it is comparing its data with those of the others"})
	} else if state := r.life.State(); !state.Cached || !r.model.cachedManifestAllowsServing() {
		r.life.Set(lifecycle.State{Phase: lifecycle.Joining, Reason: "it is registering with its cluster"})
	} else {
		r.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	}
	// Start watching for timestamps in the future before registering, because after a crash, the server accepts updates
	// while it waits to register.
	if r.repair.timestampCorrector() != nil {
		r.stopFuncs = append(r.stopFuncs, r.repair.watchFutureTimestamps(ctx))
	}
	if err := c.register(ctx); err != nil {
		return err
	}
	r.log.Info("registered group membership")
	// Start the watchdog now, because other servers wait for this one once it is registered.
	if c.watchdog != nil {
		r.stopWatchdog = c.watchdog.Start(c.view)
	}
	r.unshared.Announce(ctx)
	if r.repair.needsAntiEntropy() {
		if err := r.repair.reconcileWithOwners(ctx); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// listen opens the server's RPC port, unless Options.Listener already provides a listener.
func (r *runner) listen() (err error) {
	if r.listener = r.opts.Listener; r.listener == nil {
		r.listener, err = daemon.Listen(r.opts.Bind, r.opts.Port)
	}
	// Use the message that the original Jubatus logs for a port in use.
	if errors.Is(err, syscall.EADDRINUSE) {
		return daemon.Fatal(r.log, fmt.Sprintf("server failed to start: any process using port %d?", r.opts.Port), err)
	}
	if err != nil {
		return daemon.Fatal(r.log, err.Error(), err)
	}
	r.started = r.opts.Now()
	return nil
}

// serve accepts connections.
func (r *runner) serve() {
	r.serveErr = make(chan error, 1)
	go func() {
		r.serveErr <- r.rpcServer.Serve(r.listener)
		close(r.serveErr)
	}()
}

// startBackground starts the server's background tasks. The port must be open, and the server prepared.
func (r *runner) startBackground() {
	r.life.Set(lifecycle.State{Phase: lifecycle.Restoring, Reason: "it is starting"})
	r.log.Info(fmt.Sprintf("start listening at port %d", r.opts.Port))
	r.overview.Start()
	r.stopFuncs = append(r.stopFuncs, r.sizeLimiter.start(), r.lateLabels.Start(), r.skew.start())
}

// awaitStop waits until the server must stop.
func (r *runner) awaitStop(ctx context.Context) error {
	var shutdownRequested <-chan struct{}
	if r.cluster != nil {
		shutdownRequested = r.cluster.shutdownRequested
	}
	select {
	case <-ctx.Done():
	case <-shutdownRequested:
	case err := <-r.serveErr:
		// The server closes its listener only after this wait, so the RPC server has ended because of an error of the
		// operating system.
		return r.exitError(context.WithoutCancel(ctx), fmt.Errorf("RPC server: %w", err))
	}
	return nil
}

// stop shuts down all parts of the server that have been started. It returns an error if the model could not be saved.
func (r *runner) stop(ctx context.Context) error {
	for _, stop := range r.stopFuncs {
		stop()
	}
	r.shutdownCluster(!errors.Is(context.Cause(ctx), daemon.ErrPause))

	// Stop the watchdog only after the steps above. If the disk hangs in one of them, the watchdog must still be able
	// to withdraw the server from its cluster.
	r.stopWatchdog()
	if r.serveErr == nil {
		return nil
	}
	prepared := r.admission.hasEngineAndJournal()
	if prepared {
		r.log.Info("stopping RPC server")
	}
	// Complete pending calls, however long they take.
	r.rpcServer.Shutdown(context.WithoutCancel(ctx)) //nolint:errcheck // it only fails if its context ends, and this one never does
	<-r.serveErr
	if !prepared {
		return nil
	}
	defer r.overview.Close()
	if r.cluster == nil {
		return r.flushAndCloseStateDir()
	}
	return r.unshared.Close(context.WithoutCancel(ctx))
}

// shutdownCluster ends the server's part in its cluster, if it is in one. If leave is set, it also tries to remove the
// server from the list of members in the manifest.
func (s *Server) shutdownCluster(leave bool) {
	if s.cluster != nil {
		joined := s.life.State().Phase >= lifecycle.Joining
		s.life.End(lifecycle.Draining)
		if s.cluster.mixer != nil {
			size := s.sizeLimiter.size.Load()
			if store := s.model.capabilities.Waiting; store != nil && store.Size() > 0 {
				size += store.Size()
				if s.model.hasLearningServer() {
					s.admission.callTracker.extraQuietWait = labelGrace
				}
			}
			handOverPredictions := s.lateLabels.Bequeath
			// A server that has not joined must not hand over its predictions, because they may be from before a clear.
			if !joined {
				handOverPredictions = func(context.Context) error { return nil }
			}
			s.cluster.stopMixing(leave, size, s.admission.callTracker.extraQuietWait, handOverPredictions)
		}
		if joined {
			s.unshared.Report()
		}
		s.cluster.shutdown()
		s.log.Info("leaving from the cluster " + s.opts.Name)
	}
}

// offlineWait is how long a server whose state directory belongs to a cluster waits for the coordination service before
// it serves its stored model. Until it has read the manifest, it cannot know whether the model was cleared or replaced.
const offlineWait = 4 * time.Second

// awaitCoordinator waits for the coordination service. If that takes longer than offlineWait and the state directory
// belongs to a member of a cluster, it starts the server from the stored model in the meantime (see
// startWithoutCoordinator). The result offline reports whether the server was started in this way.
func (r *runner) awaitCoordinator(ctx context.Context) (offline bool, err error) {
	c := r.cluster
	text, member := c.member.Offline()
	ctx, cancel := context.WithCancel(ctx)
	connected := make(chan error, 1)
	go func() { connected <- c.connectToCoordinator(ctx, member) }()
	r.stopFuncs = append(r.stopFuncs, cancel)
	var late <-chan time.Time
	if member {
		late = time.After(offlineWait)
	}
	select {
	case err := <-connected:
		return false, err
	case <-late:
	}
	if offline, err = r.startWithoutCoordinator(ctx, text); err != nil {
		cancel()
		<-connected
		return offline, err
	}
	return offline, <-connected
}

// startWithoutCoordinator starts the server without the coordination service. It restores the model with text, the cached
// configuration, and serves it if the cached manifest allows that. It does nothing if the server's own configuration file
// differs from text.
func (r *runner) startWithoutCoordinator(ctx context.Context, text string) (prepared bool, err error) {
	var own *config.Value
	if r.opts.ConfigPath != "" {
		stored := func() (string, error) { return text, nil }
		if err := r.configs.configureFromFile(stored); err != nil {
			return false, err
		}
		own = r.model.config
	}
	if cached, err := config.Parse([]byte(text)); err != nil || own != nil && !itemsconfig.Agree(own, cached) {
		return false, nil //nolint:nilerr // wait for the cluster's own configuration instead
	}
	r.configs.configPath = coord.ConfigPath(r.opts.Type, r.opts.Name)
	if err := r.model.buildEngine(text, "<cached>", own == nil); err != nil {
		return false, err
	}
	if err := r.setUpJournalMethodsAndMixer(); err != nil {
		return false, err
	}
	r.startBackground()
	if err := r.restoreFromStateDir(ctx); err != nil {
		return true, err
	}
	if !r.model.cachedManifestAllowsServing() {
		r.life.Set(lifecycle.State{Phase: lifecycle.Restoring, Reason: "it is waiting for the coordination service at " + r.opts.Coordinator})
		return true, nil
	}
	r.life.Set(lifecycle.State{Phase: lifecycle.Serving, Cached: true, ReadOnly: r.service.Divided})
	r.log.Warn("the coordination service cannot be reached yet, so this server serves the model on its disk")
	r.notifyServing()
	return true, nil
}

// cachedManifestAllowsServing reports whether the cached manifest lets the server serve.
func (s *servedModel) cachedManifestAllowsServing() bool {
	m, version := s.cluster.member, s.replica.Current()
	return m.Serving() && version.Name != 0 && m.Cached().Admits(version)
}

// verifyOfflineStart joins the cluster after the server has started without the coordination service. It returns an error
// if the cached state with which the server started turns out to be outdated.
func (r *runner) verifyOfflineStart(ctx context.Context) error {
	c := r.cluster
	if err := r.joinClusterAndLog(ctx); err != nil {
		return err
	}
	text, _, err := c.readLockAndFetchConfig(ctx, r.model.configFileText())
	if err != nil {
		return err
	}
	if now, err := config.Parse([]byte(text)); err != nil || !config.Equal(now, r.model.config) {
		return errors.New("the cluster's configuration has changed while this server could not reach it: start it again")
	}
	return c.member.Connect(ctx)
}
