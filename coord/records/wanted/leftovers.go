package wanted

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// cleanUpDeletedModels deletes the coordination nodes that this machine's servers of deleted models leave behind, once
// those servers have exited. Such nodes exist if the machine was absent while a model was deleted: when it returns, the
// model's servers start again and recreate them.
func (r *reconcileLoop) cleanUpDeletedModels(ctx context.Context, record Record, localServers []Server) error {
	runs := func(name string) bool {
		return slices.ContainsFunc(localServers, func(s Server) bool { return s.Name == name })
	}
	maps.DeleteFunc(r.generations, func(name string, _ modelGeneration) bool {
		_, exists := record.Models[name]
		return !exists && !runs(name)
	})

	for _, s := range localServers {
		if s.Wanted && !record.Has(s.Type, s.Name) {
			r.deletedModels[activity.Cluster{Type: s.Type, Name: s.Name}] = true
		}
	}
	for cluster := range r.deletedModels {
		if runs(cluster.Name) {
			continue
		}
		if err := deleteUnusedClusterNodes(ctx, r.c, cluster.Type, cluster.Name); err != nil {
			return err
		}
		delete(r.deletedModels, cluster)
	}
	return nil
}

// deleteUnusedClusterNodes deletes the coordination nodes of the cluster typ/name, unless that name is in use again.
func deleteUnusedClusterNodes(ctx context.Context, c coord.Coordinator, typ, name string) error {
	// List the nodes before checking that the name is unused. In the other order, the list could include the manifest of
	// a model that is created in between.
	dir := coord.ClusterPath(typ, name)
	children, err := c.Children(ctx, dir)
	if err != nil {
		return err
	}

	record, err := Read(ctx, c)
	if err != nil || record.Has(typ, name) {
		return err
	}
	if _, err := coord.ReadConfig(ctx, c, typ, name); !errors.Is(err, coord.ErrNoNode) {
		return err
	}

	for _, child := range children {
		if err := deleteTree(ctx, c, dir+"/"+child); err != nil {
			return err
		}
	}
	return c.Delete(ctx, dir)
}
