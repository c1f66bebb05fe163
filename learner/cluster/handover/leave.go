package handover

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

var (
	errImmovable = errors.New("the values of its keys cannot move to other servers")
	errNoHeir    = errors.New("no other server can take over its keys")
)

// obstacle returns why the data of a member cannot be handed over now, or nil.
func obstacle(m manifest.Manifest, registered manifest.Servers, id string) error {
	if away := m.Away(registered); len(away) > 0 {
		return fmt.Errorf("its keys cannot move while the server %s is away", m.Roster[away[0]].Address)
	}
	for _, s := range registered {
		if s.ID != id && m.Owner(s.ID) && (s.Disk || !m.Roster[id].Disk) {
			return nil
		}
	}
	return errNoHeir
}

// Resign gives this server's keys to the other owners, so that proxies send it no more calls.
func (h *Handover) Resign(ctx context.Context) error {
	h.leaving.Store(true)
	id := h.Member.Server().ID
	return h.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		switch {
		case h.copies() == 1 && (m.Owner(id) || !h.Empty()):
			return m, errImmovable
		case h.copies() == 1:
			return m, nil
		case !h.Life.State().Complete():
			return m, errors.New("it lacks the cluster's model")
		}
		return m.Resign(id), obstacle(m, registered, id)
	})
}

// AwaitReceipts returns nil when all owners have this server's data on disk. The server must have resigned, and must execute no
// more updates.
func (h *Handover) AwaitReceipts(ctx context.Context) error {
	if h.copies() == 1 {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id, store := h.Member.Server().ID, h.Member.Store
	nodes := store.Coordinator.Watch(ctx, coord.NodesPath(store.Type, store.Name))
	var version uint64
	if err := h.update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		m = m.Resign(id).Renew()
		version = m.Ring.Version
		return m, nil
	}); err != nil {
		return err
	}
	for {
		changed := h.Member.Changed()
		registered, err := h.registered(ctx)
		if err == nil { // read the manifest second, so that a server which has just left does not seem to be offline
			_, err = h.Member.Read(ctx)
		}
		if err != nil {
			return err
		}
		p := h.Member.Placement()
		if p.Owner(id) {
			return errors.New("the model was replaced meanwhile")
		}
		if err := obstacle(p.Manifest, registered, id); err != nil || p.Collected(version) {
			return err
		}
		select {
		case <-changed:
		case <-nodes:
		case <-ctx.Done():
			return errors.New("the other servers have not collected its data in time")
		}
	}
}

// ForgetIfDiskless removes this server from the roster if it has no disk, so that no server waits for it to rejoin.
func (h *Handover) ForgetIfDiskless(ctx context.Context) {
	if self := h.Member.Server(); !self.Disk {
		h.leaving.Store(true)
		//nolint:errcheck // the other servers remove this one from the roster later
		h.update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
			return m.Forget(self.ID), nil
		})
	}
}
