package handover

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// This file changes how many copies a ring keeps of each key, for services where that depends on the engine; see Server.Doubles.

// upgradePollPeriod is how often a server checks whether the last proxy of release 1.9.0 has left.
const upgradePollPeriod = 5 * time.Second

// copies returns how many servers own each key.
func (h *Handover) copies() int {
	if p := h.Placement(); p != nil {
		return p.Ring.Copies
	}
	return h.Copies
}

// hasSurplusCopies reports whether the ring still has two copies from an earlier epoch, although the engine now keeps only one.
func (h *Handover) hasSurplusCopies(p *manifest.Placement) bool {
	return h.Doubles != nil && p.Ring.Copies > 1 && !h.Doubles()
}

// resize gives the ring as many copies as the engine can keep. upgrading is set if that must wait for another process.
func (d *driver) resize(ctx context.Context) (upgrading bool, err error) {
	p := d.Member.Placement()
	if d.Doubles == nil || d.leaving.Load() || d.Epoch() != p.Stamp.Epoch {
		return false, nil
	}
	wanted := 1
	if d.Doubles() {
		wanted = 2
	}
	if d.copies() == wanted {
		return false, nil
	}

	if wanted > 1 {
		if tag, err := d.allProxiesTag(ctx); !tag {
			return true, err
		}
	}
	err = d.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if m.Epoch.Number != p.Stamp.Epoch || wanted > 1 && !mayDouble(m, registered) {
			return m, nil
		}
		return m.WithCopies(wanted), nil
	})
	return d.copies() != wanted, err
}

// mayDouble reports whether a ring with one copy can get a second one now.
//
// It cannot while a member is offline, because that member has the only copy of its keys. Nor can it with a server of release
// 1.9.0, which registers without its release and cannot keep copies, or during a load, whose files follow the current ring.
func mayDouble(m manifest.Manifest, registered manifest.Servers) bool {
	for id := range m.Roster {
		if !registered.Has(id) {
			return false
		}
	}
	isOld := func(s manifest.Server) bool { return s.Release == "" }
	return m.Hold == "" && !slices.ContainsFunc(registered, isOld)
}

// allProxiesTag reports whether all proxies that can call this server send updates to both owners, with a tag. Those of
// release 1.9.0 do not. They register without their release.
func (h *Handover) allProxiesTag(ctx context.Context) (bool, error) {
	store := h.Member.Store
	if !store.Coordinator.Session().Valid {
		return false, coord.ErrNoSession
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()

	for _, typ := range []string{store.Type, activity.Gateway} {
		entries, err := store.Coordinator.List(ctx, coord.ProxiesPath(typ), nil)
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			return false, err
		}
		for _, entry := range entries {
			var proxy struct{ Release string }
			if json.Unmarshal(entry.Data, &proxy) != nil || proxy.Release == "" {
				return false, nil
			}
		}
	}
	return true, nil
}
