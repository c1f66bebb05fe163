package handover

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/version"
)

// upgradePeriod is how often a server checks whether the last proxy or agent has been upgraded.
const upgradePeriod = 5 * time.Second

// locate records the members' machines in the ring, so that the owners of a key are on different ones.
// It returns when to try again even if no server changes, or 0.
func (d *driver) locate(ctx context.Context, registered manifest.Servers) (time.Duration, error) {
	now := d.Member.Placement().Manifest
	next := now.Locate(registered)
	if next.Ring.Version == now.Ring.Version && maps.Equal(next.Ring.Machines, now.Ring.Machines) {
		return 0, nil
	}

	if !now.Ring.Located() {
		upgraded, err := d.upgraded(ctx)
		if err != nil || !upgraded {
			return upgradePeriod, err
		}
	}

	return 0, d.update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		return m.Locate(registered), nil
	})
}

// upgraded reports whether all proxies, gateways and agents can read a layout with machines.
func (d *driver) upgraded(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()

	machines, err := wanted.Machines(ctx, d.Member.Store.Coordinator)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(machines, func(m wanted.Machine) bool { return version.Before(m.Release, "1.6.0") }) {
		return false, nil
	}

	return d.Member.Store.ProxiesReadMachines(ctx)
}
