package mix

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// admit adds this node, whose model is current, to the roster. It replaces a legacy record as soon
// as all processes support that.
func (f *follower) admit(ctx context.Context) (manifest.Record, error) {
	m := f.mixer
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	r, err := m.member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		own := m.replica.Current()
		if now.Legacy {
			return f.upgrade(ctx, now, own, registered)
		}
		if !now.Admits(own) {
			return now, errEpoch
		}
		self := m.member.Server()
		if slices.ContainsFunc(registered, func(s manifest.Server) bool { return s.ID == self.ID && s.Member() == now.Roster[s.ID] }) {
			return now, nil // if that is an earlier process with another address, its session will end
		}
		now.Uncommitted = now.Uncommitted || m.State != nil && m.State.Imported() && !now.Has(self.ID)
		return now.Admit(self, registered), nil
	})
	if err == nil && r.Has(m.member.Server().ID) {
		_ = m.member.SetLeaving(false) // on a full disk, the server only does not start without the service
	}
	return r, err
}

// upgrade returns the manifest that replaces a legacy record, or that record if it must stay.
func (f *follower) upgrade(ctx context.Context, legacy manifest.Manifest, own changes.Model, registered manifest.Servers) (manifest.Manifest, error) {
	m := f.mixer
	outdated, err := m.member.Store.Outdated(ctx, registered)
	if err != nil || len(outdated) > 0 || m.State != nil && !legacy.Admits(own) {
		return legacy, err
	}
	actives, err := coord.FetchNodes(ctx, m.Coordinator, coord.ActivesPath(m.Type, m.Name))
	if err != nil {
		return legacy, err
	}
	next := legacy.Raise(own.Clears, nil).Admit(m.member.Server(), registered)
	if own.Clears < legacy.Epoch.Number || !next.Admits(own) { // a node without a disk ignores the legacy floor
		return legacy, nil
	}
	for _, s := range registered {
		if slices.Contains(actives, s.Identity) {
			next = next.Admit(s, registered)
		}
	}
	next.Legacy, next.Cluster, next.Epoch.Config = false, m.member.NewCluster(), m.server.Config
	next.Uncommitted = next.OnDisk() && (m.inherited.Load() || m.State != nil && m.State.Imported())
	return next, nil
}

// Enter implements member.Mixer.
func (m *linear) Enter(ctx context.Context) error {
	if !m.member.Epochs {
		return nil
	}
	if err := m.checkClones(ctx); err != nil {
		return err
	}
	own := m.replica.Current()
	m.inherited.Store(own.Name != 0 || own.Clears != 0)
	m.follower.lock.Lock()
	defer m.follower.lock.Unlock()
	_, err := m.member.Update(ctx, func(now manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		switch {
		case now.Legacy || now.Epoch.Config == m.server.Config:
		case m.server.Fits(now.Epoch.Config):
			now.Epoch.Config = m.server.Config
		default:
			now = now.Begin(manifest.Epoch{Cause: "configuration", Config: m.server.Config}, false, nil, time.Now())
		}
		return now, nil
	})
	if err != nil {
		return err
	}
	for { // as long as the coordination service does not answer
		if _, err := m.follower.enter(ctx); !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}

// checkClones returns an error if a server with a copy of this node's state directory is running.
// Both would replay the same updates.
func (m *linear) checkClones(ctx context.Context) error {
	registered, err := m.member.Store.Registered(ctx)
	pool, self := m.newPool(), m.member.Server()
	defer pool.Close()
	for _, s := range registered {
		if s.ID != self.ID || s.Identity == self.Identity {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, time.Second) // it may be this server before it moved
		id, failed := m.transfers.call(limited, pool, s.Identity.Addr(), "follow_manifest", mpack.AppendBool(nil, false), nil)
		if cancel(); failed == nil && string(id) == self.ID {
			return fmt.Errorf("the state directory %s is a copy of that of the server %s, which is running: start with an empty one", m.member.Dir, s.Identity.Addr())
		}
	}
	return err
}
