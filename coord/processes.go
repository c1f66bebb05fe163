package coord

import (
	"context"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// Processes returns the servers, proxies and agents of all clusters that are
// registered now.
func Processes(ctx context.Context, c Coordinator) ([]activity.Process, error) {
	var all []activity.Process
	add := func(path string, p activity.Process) error {
		ids, err := FetchNodes(ctx, c, path)
		for _, id := range ids {
			p.Addr = id.Addr()
			all = append(all, p)
		}
		return err
	}
	types, err := c.Children(ctx, Models)
	if err != nil {
		return nil, err
	}
	for _, typ := range types {
		names, err := c.Children(ctx, TypePath(typ))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if err := add(NodesPath(typ, name), activity.Process{Kind: activity.Server, Cluster: activity.Cluster{Type: typ, Name: name}}); err != nil {
				return nil, err
			}
		}
	}
	if types, err = c.Children(ctx, Proxies); err != nil {
		return nil, err
	}
	for _, typ := range types {
		if err := add(ProxiesPath(typ), activity.Process{Kind: activity.Proxy, Cluster: activity.Cluster{Type: typ}}); err != nil {
			return nil, err
		}
	}
	return all, add(Supervisors, activity.Process{Kind: activity.Agent})
}
