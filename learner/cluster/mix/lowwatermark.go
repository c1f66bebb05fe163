package mix

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// ReadLowWaterMark returns the changes that all models of the cluster typ/name must contain, and the version of the
// coordination node that stores them. It creates that node if necessary.
func ReadLowWaterMark(ctx context.Context, c coord.Coordinator, typ, name string) (f changes.LowWaterMark, version int64, err error) {
	path := coord.LowWaterMarkPath(typ, name)
	node, err := c.Get(ctx, path)
	if errors.Is(err, coord.ErrNoNode) {
		if err = coord.CreateDirs(ctx, c, path); err == nil {
			node, err = c.Get(ctx, path)
		}
	}
	if err != nil {
		return f, 0, fmt.Errorf("find out which changes models must have: %w", err)
	}
	m, err := manifest.Parse(node.Data)
	return m.LegacyLowWaterMark(), node.Version, err
}

// First returns the version for the empty model with which a new server of the cluster typ/name begins.
//
// fits reports whether a model that was learned with the configuration other stays valid with config. If the cluster's
// earlier models do not, the returned version is newer than theirs, so that no server uses them again.
func First(ctx context.Context, c coord.Coordinator, typ, name, config string, fits func(other string) bool) (changes.ModelVersion, error) {
	r, err := manifest.Store{Coordinator: c, Type: typ, Name: name}.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		// Only a cluster without a manifest (Legacy) needs a new epoch here, and only if its configuration has changed
		// incompatibly. A cluster with a manifest handles a new configuration when it enters an epoch.
		if !m.Legacy || m.Epoch.Config == "" || fits(m.Epoch.Config) {
			return m, nil
		}
		actives, err := coord.FetchNodes(ctx, c, coord.ActivesPath(typ, name))
		m.LowWaterMark, m.Epoch.Config = nil, config
		// Begin a new epoch only if no server is active. If one is, its model already has the new configuration.
		if len(actives) == 0 {
			m.Epoch.Number = max(m.Epoch.Number+1, NewGeneration(time.Now()).Epoch)
		}
		return m, err
	})
	if err != nil {
		return changes.ModelVersion{}, fmt.Errorf("begin with an empty model: %w", err)
	}
	return changes.ModelVersion{Epoch: r.Epoch.Number}, nil
}
