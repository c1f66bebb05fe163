package handover

import (
	"context"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// This file changes how many copies a ring keeps of each key, for services where that depends on the engine; see Server.Doubles.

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

// resize gives the ring as many copies as the engine can keep.
func (d *driver) resize(ctx context.Context) error {
	p := d.Member.Placement()
	if d.Doubles == nil || d.leaving.Load() || d.Epoch() != p.Stamp.Epoch {
		return nil
	}
	wanted := 1
	if d.Doubles() {
		wanted = 2
	}
	if d.copies() == wanted {
		return nil
	}

	return d.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if m.Epoch.Number != p.Stamp.Epoch || wanted > 1 && !mayDouble(m, registered) {
			return m, nil
		}
		return m.WithCopies(wanted), nil
	})
}

// mayDouble reports whether a ring with one copy can get a second one now.
//
// It cannot while a member is offline, because that member has the only copy of its keys. Nor can it during a load, whose
// files follow the current ring.
func mayDouble(m manifest.Manifest, registered manifest.Servers) bool {
	for id := range m.Roster {
		if !registered.Has(id) {
			return false
		}
	}
	return m.Hold == ""
}
