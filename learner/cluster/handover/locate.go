package handover

import (
	"context"
	"maps"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// locate records the members' machines in the ring, so that the owners of a key are on different ones.
func (d *driver) locate(ctx context.Context, registered manifest.Servers) error {
	now := d.Member.Placement().Manifest
	next := now.Locate(registered)
	if next.Ring.Version == now.Ring.Version && maps.Equal(next.Ring.Machines, now.Ring.Machines) {
		return nil
	}

	return d.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		return m.Locate(registered), nil
	})
}
