package mix

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/waitlock"
	"github.com/jubatus/jubatus-go/learner/internal/member"
)

// follower keeps a node's model in the manifest's epoch, and the node in the roster.
type follower struct {
	mixer *linear
	wake  chan struct{}

	lock   waitlock.Mutex // held while the manifest is acted on; taken before the mixer's exchange
	staged *staged        // guarded by lock; nil if there is none in memory
}

// requestLimit is how long a follower waits for the coordination service.
const requestLimit = 5 * time.Second

// run follows the manifest until the mixer stops.
func (f *follower) run() {
	m := f.mixer
	changed := m.Coordinator.Watch(m.ctx, m.member.Store.Path())
	nodes := m.Coordinator.Watch(m.ctx, coord.NodesPath(m.Type, m.Name))
	// Until there is a manifest, the end of a proxy may allow one.
	upgrading, upgraded := context.WithCancel(m.ctx)
	defer upgraded()
	proxies := m.Coordinator.Watch(upgrading, coord.ProxiesPath(m.Type))
	sweep := time.NewTicker(stagedExpiry)
	defer sweep.Stop()
	var retry <-chan time.Time
	for failure, sweeping := "", false; ; {
		select {
		case <-m.ctx.Done():
			return
		case <-sweep.C:
			sweeping = true
		case <-changed:
		case <-nodes:
		case <-proxies:
		case <-f.wake:
		case <-retry:
		}
		if retry = nil; !m.Coordinator.Session().Valid {
			continue
		}
		err := f.follow(m.ctx)
		switch {
		case err == nil:
			if failure = ""; sweeping {
				sweeping = false
				f.sweep()
			}
			if !m.member.Cached().Legacy {
				upgraded()
			}
		case errors.Is(err, errUnregistered), errors.Is(err, errEpoch):
			retry = time.After(othersPause)
		default:
			if retry = time.After(period); err.Error() != failure && m.ctx.Err() == nil {
				failure = err.Error()
				m.Log.Warn("the cluster's manifest cannot be followed: " + failure)
			}
		}
	}
}

// watchSession makes the node refuse calls as soon as it has a new session, in which proxies find
// it again, even if run is waiting for something else.
func (f *follower) watchSession() {
	m := f.mixer
	for sessions := m.Coordinator.SessionChanges(m.ctx); ; {
		select {
		case <-m.ctx.Done():
			return
		case <-sessions:
			m.update(func(*standing) {})
			signal(f.wake)
		}
	}
}

// follow acts on the present manifest.
func (f *follower) follow(ctx context.Context) error {
	m := f.mixer
	if err := f.lock.LockContext(ctx); err != nil {
		return err
	}
	defer f.lock.Unlock()
	session, id := m.Coordinator.Session().ID, m.member.Server().ID
	if m.state().confirmed != session {
		// A server that begins an epoch after this will find this one, and wait for it.
		limited, cancel := context.WithTimeout(ctx, requestLimit)
		registered, err := m.member.Store.Registered(limited)
		cancel()
		if err != nil {
			return err
		}
		if !slices.Contains(registered, m.member.Server()) {
			return errUnregistered
		}
	}
	r, err := f.enter(ctx)
	if err != nil {
		return err
	}
	if s := m.state(); s.current && !s.draining && (r.Legacy || r.Roster[id] != m.member.Server().Member() || !s.admitted) {
		if r, err = f.admit(ctx); err != nil {
			return err
		}
		m.update(func(s *standing) { s.admitted = true })
	}
	m.update(func(s *standing) { s.confirmed, s.admitted = session, s.admitted && (r.Legacy || r.Has(id)) })
	if r.Uncommitted {
		signal(m.counter.full)
	}
	return nil
}

var errOtherConfig = errors.New("the cluster has another configuration now: restart this server")

// enter reads the manifest, and brings the model into its epoch. The caller holds the lock.
func (f *follower) enter(ctx context.Context) (manifest.Record, error) {
	m := f.mixer
	r, err := f.read(ctx)
	if err == nil && !r.Legacy && r.Epoch.Config != m.server.Config && !m.server.Fits(r.Epoch.Config) {
		err = errOtherConfig
	}
	if errors.Is(err, member.ErrForeign) {
		err = fmt.Errorf("%w: restart this server, which sets the model aside", err)
	}
	if errors.Is(err, member.ErrForeign) || errors.Is(err, errOtherConfig) {
		m.update(func(s *standing) { s.barred = err })
	}
	if err != nil || r.Legacy {
		return r, err
	}
	if err := f.switchTo(ctx, r.Manifest); err != nil {
		return r, fmt.Errorf("enter epoch %d: %w", r.Epoch.Number, err)
	}
	m.member.Distrust()
	if s := m.state(); s.barred != nil || s.current && !r.Admits(m.replica.Current()) {
		m.update(func(s *standing) { s.current, s.barred = false, nil })
	}
	return r, nil
}

// read reads the manifest. If it was made by a server that had missed a clear or a load of release
// e1f43a6, and this one has not, it first moves it to this server's epoch.
func (f *follower) read(ctx context.Context) (manifest.Record, error) {
	m := f.mixer
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	r, err := m.member.Read(ctx)
	own := m.replica.Current()
	if err != nil || r.Legacy || own.Clears <= r.Epoch.Number || !m.member.Trusted() {
		return r, err
	}
	if err := m.journal.Flush(ctx); err != nil {
		return r, err
	}
	return m.member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if now.Epoch.Number < own.Clears {
			now = now.Begin(manifest.Epoch{Cause: "upgrade", Config: m.server.Config}, true, registered, time.Now())
			now.Epoch.Number, now.Floor, now.Uncommitted = own.Clears, own.Changes, true
		}
		return now, nil
	})
}

// switchTo replaces the model by the first one of the manifest's epoch, unless it has that. It is
// the staged one, or else empty.
func (f *follower) switchTo(ctx context.Context, r manifest.Manifest) error {
	m := f.mixer
	own, epoch := m.replica.Current(), r.Epoch
	entered := own.Clears == epoch.Number
	var first *staged
	if epoch.Marker != 0 && !(entered && own.Changes.Has(epoch.Marker, 1)) {
		first = f.stagedFor(epoch.Marker)
	}
	if entered && first == nil {
		return nil
	}
	// A server that was away, or cut off, may have acknowledged updates that the new epoch lacks.
	missed := !r.Has(m.member.Server().ID)
	m.update(func(s *standing) { s.switching = true })
	if m.server.Quiesce != nil {
		m.server.Quiesce(ctx)
	}
	m.exchange.Lock()
	defer m.exchange.Unlock()
	if !entered && (missed || !m.transient(own.Clears, epoch.Number)) {
		m.setAside(ctx, missed, missed, fmt.Sprintf("the cluster has begun epoch %d (%s)", epoch.Number, epoch.Cause))
	}
	loaded := first != nil && f.load(ctx, first, epoch)
	if !loaded && !entered {
		if err := m.journal.Clear(ctx, epoch.Number); err != nil {
			return err
		}
	}
	m.sent = nil
	m.counter.reset()
	m.versions.Add(1)
	stays := !missed && r.Admits(m.replica.Current())
	m.update(func(s *standing) {
		s.switching = false
		if loaded { // after a crash, the others may have mixed since the epoch began
			s.syncState = syncState{joined: true, current: !first.resumed}
		} else if !stays {
			s.syncState = syncState{}
		}
	})
	signal(m.counter.full)
	return nil
}

// briefEpoch is the length up to which an epoch may be one of several that a single command begins.
const briefEpoch = 10 * time.Minute

// transient reports whether the epoch that ends was brief, and has no update of this node. jubactl
// calls load on one server after the other, and the model from before that must stay set aside.
func (m *linear) transient(ending, next uint64) bool {
	return m.State != nil && next-ending < uint64(briefEpoch.Microseconds()) && !m.State.Updated()
}

// setAside keeps the model, which is about to be replaced for a reason.
func (m *linear) setAside(ctx context.Context, forever, unexpected bool, reason string) {
	dir, err := m.journal.SetAside(ctx, forever)
	switch {
	case err != nil:
		m.Log.Error(reason + ", and the model of this server cannot be kept: " + err.Error())
	case dir == "":
		m.Log.Info(reason)
	case forever:
		m.Log.Warn(reason + ": the model of this server is set aside in " + dir + " until you delete it")
	case unexpected:
		m.Log.Warn(reason + ": the model of this server is set aside in " + dir)
	default:
		m.Log.Info(reason + ": the previous model is set aside in " + dir)
	}
}
