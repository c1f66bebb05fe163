package coord

import (
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// Members returns all processes of c: its servers, the proxies of its type, and all gateways and agents. Servers are
// omitted if c has no name, and proxies if it has no type. Only the first call for a cluster waits for the coordination
// service.
func (v *View) Members(ctx context.Context, c activity.Cluster) ([]activity.Process, error) {
	type directory struct {
		kind, path string
		of         activity.Cluster
	}
	directories := []directory{{kind: activity.Agent, path: Supervisors}}
	if c.Type != "" {
		directories = append(directories, directory{activity.Proxy, ProxiesPath(c.Type), activity.Cluster{Type: c.Type}})
	}
	if c.Type != activity.Gateway {
		directories = append(directories, directory{activity.Proxy, ProxiesPath(activity.Gateway), activity.Cluster{Type: activity.Gateway}})
	}
	var actives []Identity
	if c.Name != "" {
		var err error
		if actives, err = v.Nodes(ctx, ActivesPath(c.Type, c.Name)); err != nil {
			return nil, err
		}
		directories = append(directories, directory{activity.Server, NodesPath(c.Type, c.Name), c})
	}
	var members []activity.Process
	for _, dir := range directories {
		ids, err := v.Nodes(ctx, dir.path)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			active := dir.kind != activity.Server || slices.Contains(actives, id)
			members = append(members, activity.Process{Addr: id.Addr(), Kind: dir.kind, Cluster: dir.of, Active: active})
		}
	}
	return members, nil
}

// Clusters returns the clusters of the service type typ, or of all types if typ is empty. Clusters with servers come
// first. Both groups are sorted by type and name.
func (v *View) Clusters(ctx context.Context, typ string) ([]activity.Cluster, error) {
	types := []string{typ}
	if typ == "" {
		all, err := v.getSnapshot(ctx, Models, false)
		if err != nil {
			return nil, err
		}
		types = all.names
	}
	used, empty := []activity.Cluster{}, []activity.Cluster{}
	for _, typ := range types {
		all, err := v.getSnapshot(ctx, TypePath(typ), false)
		if err != nil {
			return nil, err
		}
		for _, name := range all.names {
			servers, err := v.Nodes(ctx, NodesPath(typ, name))
			if err != nil {
				return nil, err
			}
			if len(servers) > 0 {
				used = append(used, activity.Cluster{Type: typ, Name: name})
			} else {
				empty = append(empty, activity.Cluster{Type: typ, Name: name})
			}
		}
	}
	return append(used, empty...), nil
}
