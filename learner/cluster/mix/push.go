package mix

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// pushMixer is a mixer that exchanges rows with chosen peers: each sends the other
// the rows that it lacks.
type pushMixer struct {
	*mixer
	pushers  []engine.Pusher
	peers    peerStrategy
	draining atomic.Bool
}

// newPushMixer returns an error if no part of the model consists of rows of a table,
// because such a model would never be shared.
func newPushMixer(s Settings, n Server, peers peerStrategy) (Mixer, error) {
	var pushers []engine.Pusher
	for _, m := range n.Engine.Mixables() {
		if p, ok := m.(engine.Pusher); ok {
			pushers = append(pushers, p)
		}
	}
	if len(pushers) == 0 {
		return nil, config.RuntimeError(s.Mixer + " does not support this configuration")
	}
	m := &pushMixer{mixer: newMixer(s, n), pushers: pushers, peers: peers}
	m.scheduler.trigger.evenIfIdle = true
	m.RPC.HandleUnbounded("get_pull_argument", m.getPullArgument)
	m.RPC.HandleUnbounded("pull", m.pull)
	m.RPC.HandleUnbounded("push", m.push)
	m.registerManualMixMethod(m.exchangeOnce)
	m.transfers.registerChunkedMethods(m.RPC, map[string]*chunkedMethod{
		"get_pull_argument": {do: func(_ []byte, working func()) (payload, error) {
			return payload{bytes: m.summarizeOwnRows(working)}, nil
		}},
		"pull": {do: func(argument []byte, working func()) (payload, error) {
			b, err := m.encodeRowsThatPeerLacks(argument, working)
			return payload{bytes: b}, err
		}},
		"push": {do: func(rows []byte, working func()) (payload, error) {
			return payload{}, m.receivePushedRows(rows, working)
		}},
	})
	return m, nil
}

// Start implements Mixer. It makes one round at once, in which the server
// receives what its peers have learned, and then lists the server as active.
func (m *pushMixer) Start(ctx context.Context) error {
	if err := coord.CreateDirs(ctx, m.Coordinator, coord.ActivesPath(m.Type, m.Name)); err != nil {
		return err
	}
	m.server.Life.Set(lifecycle.State{Phase: lifecycle.Joining, Reason: membership.ErrNotCurrent.Error()})
	m.start(m.run)
	return nil
}

// Drain implements Mixer.
func (m *pushMixer) Drain(ctx context.Context) {
	if !m.running.Load() || !m.Coordinator.Session().Valid {
		return
	}
	m.draining.Store(true)
	if !m.awaitInactive(ctx, m.setActive(false)) {
		return
	}
	asking, cancel := context.WithTimeout(ctx, coordinationTimeout)
	defer cancel()
	list, err := coord.FetchNodes(asking, m.Coordinator, coord.NodesPath(m.Type, m.Name))
	if err == nil && len(otherServers(list, m.Self)) > 0 {
		m.FinishUpdates(ctx)
		if updates, _ := m.scheduler.unsharedUpdates(); updates > 0 {
			err = m.exchangeOnce(ctx)
		}
	}
	if err != nil {
		m.Log.Warn("error in last mix: " + err.Error())
	}
}

// Status implements Mixer.
func (m *pushMixer) Status(set func(key, value string)) {
	updates, last := m.scheduler.unsharedUpdates()
	set("push_mixer.count", fmt.Sprint(updates))
	set("push_mixer.ticktime", fmt.Sprint(last.Unix()))
}

// run is the mixer's main loop. It exchanges changed rows with other servers once at the start, and then whenever the
// scheduler says that enough updates or time have accumulated.
func (m *pushMixer) run() {
	first := true
	for m.ctx.Err() == nil {
		if (first || m.scheduler.isDue()) && m.Coordinator.Session().Valid {
			err := m.exchangeOnce(m.ctx)
			first = first && err != nil
			if err != nil && m.ctx.Err() == nil {
				m.Log.Warn("error in mix process: " + err.Error())
				// Back off here, because new updates can end the wait below at once.
				wait.Sleep(m.ctx, checkInterval)
			}
		}
		select {
		case <-m.ctx.Done():
		case <-time.After(checkInterval):
		case <-m.scheduler.wakeups:
		}
	}
}

// exchangeOnce runs one round as soon as no other is running.
func (m *pushMixer) exchangeOnce(ctx context.Context) (err error) {
	defer recoverAsError(&err)
	if err := m.roundLock.LockContext(ctx); err != nil {
		return err
	}
	defer m.roundLock.Unlock()
	return m.exchangeWithChosenPeers(ctx)
}

func (m *pushMixer) exchangeWithChosenPeers(ctx context.Context) error {
	start := time.Now()
	list, err := coord.FetchNodes(ctx, m.Coordinator, coord.NodesPath(m.Type, m.Name))
	if err != nil {
		return err
	}
	m.scheduler.markUpdatesShared()
	if len(list) == 0 || len(list) == 1 && list[0] == m.Self {
		m.Log.InfoContext(activity.Routine, "no server exists, skipping mix")
		m.backlog.clear()
		return m.markServerActive(ctx)
	}
	peers := m.peers(list, m.Self)
	if len(peers) == 0 {
		m.Log.Warn("no mix peer selected in mix strategy")
	}
	pulled, pushed := 0, 0
	for _, peer := range peers {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		method, in, out, err := m.exchangeWith(ctx, peer.Addr())
		pulled += in
		pushed += out
		if err != nil {
			m.history.countMissingDiff()
			m.Log.Warn(fmt.Sprintf("%s failed at %s : %v", method, peer.Addr(), err))
		}
	}
	m.Log.InfoContext(activity.Routine, fmt.Sprintf("%g time elapsed %d pulled  %d pushed", time.Since(start).Seconds(), pulled, pushed))
	m.history.addReceivedRound(Round{At: time.Now(), Took: time.Since(start), Bytes: pulled + pushed})
	m.history.countLedRound(nil)
	return m.markServerActive(ctx)
}

func (m *pushMixer) markServerActive(ctx context.Context) error {
	if m.draining.Load() {
		return nil
	}
	m.server.Life.Set(lifecycle.State{Phase: lifecycle.Serving})
	select {
	case <-m.setActive(true):
	case <-ctx.Done():
	case <-time.After(time.Second):
		// Stop waiting. coord.Presence keeps trying in the background to list the server as active.
	}
	return nil
}

// exchangeWith fetches the rows that this server lacks from the peer at addr, and sends those that the peer lacks. It
// returns the numbers of bytes in both directions and, after an error, the method that has failed.
func (m *pushMixer) exchangeWith(ctx context.Context, addr string) (method string, pulled, pushed int, err error) {
	defer recoverAsError(&err)
	pool := m.newPool()
	defer pool.Close()
	ask := func(name string, argument []byte) ([]byte, error) {
		method = name
		return m.callPeer(ctx, pool, addr, name, argument)
	}
	theirs, err := ask("pull", m.summarizeOwnRows(func() {}))
	if err != nil {
		return method, 0, 0, err
	}
	argument, err := ask("get_pull_argument", nil)
	if err != nil {
		return method, 0, 0, err
	}
	method = "pull"
	ours, err := m.encodeRowsThatPeerLacks(argument, func() {})
	if err != nil {
		return method, 0, 0, err
	}
	if _, err = ask("push", ours); err == nil {
		pushed = len(ours)
		m.backlog.noteShared()
	}
	// Use the peer's rows even if sending ours failed.
	if failed := m.addRows(theirs, func() {}); failed == nil {
		pulled = len(theirs)
	} else if err == nil {
		method, err = "pull", failed
	}
	return method, pulled, pushed, err
}

// callPeer calls method on the peer at addr, transferring the data in parts if the peer supports that. Otherwise it
// makes a plain call, in which a nil argument is sent as the dummy 0 that the original Jubatus requires.
func (m *pushMixer) callPeer(ctx context.Context, pool *rpc.Pool, addr, method string, argument []byte) ([]byte, error) {
	result, err := m.transfers.call(ctx, pool, addr, method, argument, nil)
	if !errors.Is(err, rpc.ErrMethodNotFound) {
		return result, err
	}
	params := unusedArgument
	if argument != nil {
		if params, err = appendRaw([]byte{0x91}, argument); err != nil {
			return nil, err
		}
	}
	reply, err := pool.Call(ctx, addr, 0, method, params)
	if err != nil || method == "push" {
		return nil, err
	}
	r := mpack.NewReader(reply)
	return r.Raw()
}
