package learner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/connecting"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/learner/cluster/handover"
	"github.com/jubatus/jubatus-go/learner/cluster/holders"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/cluster/watchdog"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/idle"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// cluster is a server's place in its cluster: its entries in the coordination
// tree, the configuration that all servers share, and the mixer. It implements
// engine.Peers.
type cluster struct {
	*Options
	self    coord.Identity
	service *service.Service

	coordinator *connecting.Coordinator
	member      *member.Member

	// handover moves keys between servers. It is nil unless a manifest can assign keys to the server.
	handover *handover.Handover

	// watchdog withdraws the server while it cannot work. It is nil unless the server supports manifests.
	watchdog *watchdog.Watchdog

	// holders are the servers on other machines that can store second copies.
	holders *holders.Holders

	// justRejoined is set from the moment when a withdrawn server returns to its cluster until it has checked the
	// manifest again.
	justRejoined atomic.Bool

	// presence, view and pool are set by createPresenceViewAndPool. pool has the connections for the engine's calls to
	// other servers.
	presence *coord.Presence
	view     *coord.View
	pool     *rpc.Pool

	// ids is nil unless the service generates ids. createPresenceViewAndPool sets it.
	ids *coord.IDs

	// storedConfig is the cluster's configuration, as readLockAndFetchConfig has read it.
	storedConfig string

	// These fields are nil until createMixer. state stays nil without a state directory.
	state      *durable.Store
	mixer      mix.Mixer
	membership *member.Server

	// stopHandover stops the handover. It does nothing if the handover has not started yet.
	stopHandover func()

	// lostSessions tracks the servers that have lost their sessions. It is nil until register.
	lostSessions atomic.Pointer[coord.Losses]

	// shutdownRequested is closed by requestShutdown when the server must stop.
	shutdownRequested chan struct{}
	requestShutdown   func()

	// stopped is closed by shutdown, which then waits for the goroutines in watchers.
	stopped  chan struct{}
	watchers sync.WaitGroup

	// mu guards lastRing and ringGeneration, which counts how often the ring has changed.
	mu             sync.Mutex
	lastRing       *coord.Ring
	ringGeneration uint64
}

func newCluster(o *Options, svc *service.Service) *cluster {
	requested := make(chan struct{})
	c := &cluster{
		Options: o, self: coord.Identity{Host: o.Addr, Port: o.Port}, service: svc, coordinator: connecting.New(),
		shutdownRequested: requested, requestShutdown: sync.OnceFunc(func() { close(requested) }),
		stopped: make(chan struct{}), stopHandover: func() {},
	}
	c.member = member.New(member.Options{
		Store: manifest.Store{Coordinator: c.coordinator, Type: o.Type, Name: o.Name}, Hosts: o.Coordinator, Identity: c.self,
		Epochs: !o.CompatibilityMode && o.Mixer == mix.LinearMixer, Dir: o.State, Explicit: !o.DefaultState, Log: o.Log,
		Machine: cmp.Or(o.Machine, o.Addr), OneCopy: o.OneCopy, Now: o.Now,
	})
	c.holders = holders.New(c.member)
	return c
}

// createPresenceViewAndPool creates what the server needs to use the coordination service, which need not have been
// reached yet. shutdown must follow.
func (c *cluster) createPresenceViewAndPool() {
	c.presence = coord.NewPresence(c.coordinator, c.Log)
	c.view = coord.NewView(c.coordinator, c.Log)
	if c.service.IDs {
		c.ids = coord.FollowIDs(c.coordinator, c.Type, c.Name, c.CompatibilityMode)
	}
	timeout := c.CallTimeout()
	expire := idle.Limit(time.Second, c.Access.Certs.Client)
	c.pool = rpc.NewPool(rpc.PoolOptions{Conns: numPeerConnections, Expire: expire, Client: rpc.ClientOptions{
		Timeout: timeout, ConnectTimeout: timeout, Dial: c.Dial, TLS: c.Access.Certs.Client, Relay: true,
	}})
}

// connectToCoordinator connects to the coordination service. If persist is set, it tries again after an attempt that
// has timed out. An attempt that fails at once has wrong settings, and is not repeated.
func (c *cluster) connectToCoordinator(ctx context.Context, persist bool) error {
	for {
		began := time.Now()
		client, err := c.Connect(ctx)
		if err == nil {
			c.coordinator.Attach(client)
			return nil
		}
		if !persist || ctx.Err() != nil || time.Since(began) < time.Second {
			return config.Unreachable(c.Coordinator, c.ZooKeeperTimeout, err)
		}
	}
}

// createSharedCoordNodes creates the coordination nodes that all servers of the cluster share.
func (c *cluster) createSharedCoordNodes(ctx context.Context) error {
	if err := coord.Prepare(ctx, c.coordinator, c.Type, c.Name); err != nil {
		return err
	}
	if c.service.IDs {
		return coord.CreateIDGenerator(ctx, c.coordinator, c.Type, c.Name)
	}
	return nil
}

// errNoConfig is the error for a cluster without a configuration.
var errNoConfig = errors.New("config does not exist")

// readLockAndFetchConfig returns the cluster's configuration and its path. If the cluster has none, it stores own, the
// server's configuration, unless that is empty. The path is also valid if the error is errNoConfig.
//
// The configuration is locked for reading as long as the server is in the cluster:
// it cannot be changed while servers use it.
func (c *cluster) readLockAndFetchConfig(ctx context.Context, own string) (text, path string, err error) {
	path = coord.ConfigPath(c.Type, c.Name)
	lock := coord.NewLock(c.coordinator, coord.ConfigLockPath(c.Type, c.Name))
	lock.AwaitSession = true
	locked, err := lock.RLock(ctx, coord.ConfigLockLimit)
	if err != nil {
		return "", path, err
	}
	if !locked {
		return "", path, config.RuntimeError("any user is writing config?")
	}
	c.presence.KeepReadLock(lock)
	var stored []byte
	if own == "" {
		stored, err = coord.ReadConfig(ctx, c.coordinator, c.Type, c.Name)
	} else {
		// Several servers may store the first configuration at the same time. The coordination service accepts one of
		// these configurations, and all others must be equal to that one.
		stored, err = coord.AddConfig(ctx, c.coordinator, c.Type, c.Name, []byte(own))
	}
	if errors.Is(err, coord.ErrNoNode) {
		return "", path, fmt.Errorf("%w: %s", errNoConfig, path)
	}
	c.storedConfig = string(stored)
	if err == nil {
		c.restoreOnZooKeeper(c.restoreTree)
	}
	return c.storedConfig, path, err
}

// createMixer creates the mixer of a server whose engine exists.
func (c *cluster) createMixer(s *Server) (err error) {
	server := &member.Server{
		Member: c.member, Life: s.life, Config: s.model.configText, Fits: s.model.isCompatibleConfig, Divided: c.service.Divided,
		Find: s.files.findPath, Unpack: s.files.prepareModelFromFile, ConfigFor: s.model.configForLoadedModel, Scratch: s.model.loadIntoScratchEngine, Protocol: member.Unmanaged{},
		Keep: c.archiveVersion, Retired: s.rememberReplacedModel, Previous: s.previous.readModelFile, Preserve: s.clearModelKeepPredictions,
		Watched: c.watchdog.Call,
	}
	if c.joinsRingOnlyWhenServing() {
		server.Ring = c.ringEntryPaths()
	}
	if c.handover != nil {
		server.Quiesce = c.handover.Quiesce
	}
	c.mixer, err = mix.New(c.Settings, mix.Server{
		Type: c.Type, Name: c.Name, Self: c.self,
		Coordinator: c.coordinator, Presence: c.presence, View: c.view,
		Engine: s.model.storedEngine, Model: &s.model.RWMutex, RPC: s.rpcServer, Version: &s.model.version, State: s.model.durable,
		Ready: s.admission.checkMayMix, Load: s.loadBackup, FinishUpdates: s.admission.finishUpdates, Shutdown: c.requestShutdown,
		Dial: c.Dial, Log: c.Log, Membership: server,
	})
	c.membership, c.state = server, s.model.durable
	return err
}

// archiveVersion archives the cluster's model of the given epoch, so that a clear or load can be undone. It implements
// member.Server.Keep.
//
// It only logs a failure, because clear and load must work while servers are down, and each server keeps its old model
// on disk anyway.
func (c *cluster) archiveVersion(ctx context.Context, cause string, epoch uint64) {
	if keep := c.Versions.Keep; keep != nil {
		if err := keep(ctx, versions.Request{Cause: cause, Epoch: &epoch, Previous: cause == versions.Load}); err != nil {
			c.Log.Warn(fmt.Sprintf("no version has the model from before %s: %v", cause, err))
		}
	}
}

// joinsRingOnlyWhenServing reports whether the server joins the hash ring only once it answers calls. A server that stores
// its own part of the data must join earlier, because it needs the ring to find the servers with which it compares
// those data.
func (c *cluster) joinsRingOnlyWhenServing() bool { return c.member.Epochs && !c.service.Divided }

// ringEntryPaths returns the paths of the server's entries in the ring, if the service has one.
func (c *cluster) ringEntryPaths() (paths []string) {
	if c.service.Ring {
		for _, v := range coord.VirtualNodes(c.self) {
			paths = append(paths, coord.RingPath(c.Type, c.Name)+"/"+v)
		}
	}
	return paths
}

// deactivateEarlierProcess removes an earlier process with this server's address from the active servers. That process
// must have ended, since this server now listens on the same port, but its coordination session lasts for some more
// seconds.
func (c *cluster) deactivateEarlierProcess(ctx context.Context, life *lifecycle.Lifecycle) error {
	active := coord.ActivePath(c.Type, c.Name, c.self)
	_, err := c.coordinator.Get(ctx, active)
	if errors.Is(err, coord.ErrNoNode) {
		return nil
	}
	if err == nil {
		if c.member.Cached().Legacy {
			life.Hurry()
		}
		err = c.coordinator.Delete(ctx, active)
	}
	if err != nil {
		return fmt.Errorf("Failed to register_actor: %w", err)
	}
	return nil
}

// register adds the server to the coordination tree. Its entries in the ring come first, because a process that finds the
// server among the servers may at once look up in the ring which keys the server owns.
func (c *cluster) register(ctx context.Context) error {
	if !c.joinsRingOnlyWhenServing() {
		for _, path := range c.ringEntryPaths() {
			if err := c.presence.Add(ctx, path, []byte(c.self.String())); err != nil {
				return fmt.Errorf("Failed to register cht node: %w", err)
			}
		}
	}
	if c.service.Ring {
		// Load the ring into the view's cache, so that later lookups do not wait.
		if _, err := c.cachedRing(ctx); err != nil {
			return err
		}
	}
	if err := coord.CreateDirs(ctx, c.coordinator, coord.ClusterPath(c.Type, c.Name),
		coord.MasterLockPath(c.Type, c.Name), coord.NodesPath(c.Type, c.Name)); err != nil {
		return fmt.Errorf("Failed to register_actor: %w", err)
	}
	path := coord.NodePath(c.Type, c.Name, c.self)
	if err := c.presence.Add(ctx, path, c.member.Server().Entry()); err != nil {
		return fmt.Errorf("Failed to register_actor: %w", err)
	}
	// Cache the list of processes, because callers must be checked against it even while the coordination service is
	// down.
	if _, err := c.memberHosts(ctx, false); err != nil {
		return err
	}
	c.lostSessions.Store(coord.FollowLosses(c.coordinator, c.Type, c.Name))
	c.watchers.Go(func() { c.watchOwnEntry(path) })
	if c.member.Epochs {
		c.undoEditsOfPinnedKeys(path)
		stopFollowing := c.holders.Start(ctx)
		c.watchers.Go(func() {
			<-c.stopped
			stopFollowing()
		})
	}
	c.Log.Info("watch start: " + path)
	return nil
}

// watchOwnEntry makes the server stop when another process deletes own, its entry in the coordination tree.
func (c *cluster) watchOwnEntry(own string) {
	for {
		select {
		case <-c.stopped:
			return
		case path := <-c.presence.Deleted():
			if path == own {
				c.Log.Info("My actor [" + path + "] was deleted, preparing for finish")
				c.requestShutdown()
			}
		}
	}
}

// stopMixing shares what the server has learned since the last MIX, and stops the mixer. If leave is set, it also removes
// the server from the manifest's roster. handOverPredictions passes the predictions that wait for labels to other
// servers, because MIX does not share them.
//
// The time limit grows with size, the bytes of the server's data, and with grace, the additional time for the last calls.
func (c *cluster) stopMixing(leave bool, size int64, grace time.Duration, handOverPredictions func(context.Context) error) {
	c.Log.Info("stopping mixer thread")
	if c.DrainTimeout > 0 {
		c.drain(leave, size, grace, handOverPredictions)
	}
	c.stopHandover()
	c.mixer.Stop()
}

// shutdown ends the session, which removes all the server's entries from the tree at once. It may be called even if
// connect has failed.
func (c *cluster) shutdown() {
	close(c.stopped)
	c.watchers.Wait()
	c.presence.Close(canceledContext)
	c.pool.Close()
	if l := c.lostSessions.Load(); l != nil {
		l.Close()
	}
	if c.ids != nil {
		c.ids.Close()
	}
	c.view.Close()
	if err := c.coordinator.Close(); err != nil {
		c.Log.Warn("the session was not closed: " + err.Error())
	}
}

// minHandoverBytesPerSecond is the transfer rate from which the time limit for a leaving server's handover is computed.
const minHandoverBytesPerSecond = 256 << 10

// drain removes the server from the ring, and shares what it has learned since the last MIX. See stopMixing for the
// arguments.
func (c *cluster) drain(leave bool, size int64, grace time.Duration, handOverPredictions func(context.Context) error) {
	limit := c.DrainTimeout + grace
	if leave && c.member.Epochs {
		limit += time.Duration(size/minHandoverBytesPerSecond) * time.Second
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if c.coordinator.Session().Valid {
		// Use a short timeout, because the coordination service may be stopping, too.
		soon, cancel := context.WithTimeout(ctx, 2*time.Second)
		for _, path := range c.ringEntryPaths() {
			if err := c.presence.Remove(soon, path); err != nil {
				c.Log.Warn("removing this server from the ring: " + err.Error())
				break
			}
		}
		cancel()
	}
	if c.handover.Placement() != nil && (leave || !c.member.Server().Disk) {
		c.handOverDataAndLeave(ctx)
		return
	}
	c.mixer.Drain(ctx)
	var obstacle error
	if leave && !c.member.Cached().Legacy || !c.member.Server().Disk {
		obstacle = handOverPredictions(ctx)
	}
	if leave && c.handover == nil {
		c.membership.Protocol.Leave(ctx, cmp.Or(obstacle, c.checkOwesNothing()))
	}
}

// handOverDataAndLeave moves this server's data to other servers, shares what it has learned since the last MIX, and
// removes the server from the roster, the manifest's list of servers.
func (c *cluster) handOverDataAndLeave(ctx context.Context) {
	obstacle := c.handover.Resign(ctx)
	c.mixer.Drain(ctx)
	if obstacle == nil {
		obstacle = c.handover.AwaitReceipts(ctx)
	}
	c.membership.Protocol.Leave(ctx, cmp.Or(obstacle, c.checkOwesNothing()))
	c.handover.ForgetIfDiskless(ctx)
}

// status calls set with the cluster's entries of get_status.
func (c *cluster) status(set func(key, value string)) {
	set("connected_zookeeper", c.coordinator.Endpoint())
	if id := c.member.Server().ID; id != "" {
		set("server_id", id)
	}
	if c.holders.Exist() {
		set("copies", "2")
	}
	if cause := c.watchdog.Withdrawn(); cause != "" {
		set("withdrawn", cause)
	}
	c.mixer.Status(set)
}
