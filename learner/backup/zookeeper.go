package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/absent"
)

// This file has what only a backup of clusters on ZooKeeper needs.

// maxServers is more than any cluster has.
const maxServers = 1 << 16

// Deployment is how a cluster ran on ZooKeeper, which has no record of wanted models.
type Deployment struct {
	Config  string `json:"config"`
	Servers int    `json:"servers"`               // 0 if the backup has no model
	Ports   []int  `json:"proxy_ports,omitempty"` // the ports of the proxies that clients called
}

// Deployments returns the clusters in a backup of ZooKeeper, also those without a model. Other backups have none.
func (a *Archive) Deployments() (map[Cluster]Deployment, error) {
	all := map[Cluster]Deployment{}
	for name, d := range a.deployments {
		c, err := ParseCluster(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", contentsName, err)
		}
		if saved := len(a.models[c]) > 0; saved != (d.Servers > 0) || d.Servers < 0 || d.Servers > maxServers {
			return nil, fmt.Errorf("%s has an impossible number of servers for %q", contentsName, name)
		}
		all[c] = d
	}
	return all, nil
}

// deployment returns the Deployment of a cluster that has been saved.
func (s *Servers) deployment(ctx context.Context, saved state) (Deployment, error) {
	d := Deployment{Config: saved.config, Servers: len(saved.registered)}
	proxies, err := coord.FetchNodes(ctx, s.coordinator, coord.ProxiesPath(saved.Type))
	for _, p := range proxies {
		d.Ports = append(d.Ports, p.Port)
	}
	slices.Sort(d.Ports)
	d.Ports = slices.Compact(d.Ports)
	return d, err
}

// absentParts returns the parts of a cluster's model whose servers are not running. It fails if there are any, unless AcceptLoss
// is set.
func (s *Servers) absentParts(ctx context.Context, now state) ([]absent.Part, error) {
	if s.ZooKeeper == "" {
		return nil, nil
	}
	var running []coord.Identity
	for _, server := range now.registered {
		running = append(running, server.Identity)
	}
	parts, err := absent.Store{Coordinator: s.coordinator, Type: now.Type, Name: now.Name}.List(ctx, running)
	if len(parts) > 0 && !s.AcceptLoss {
		return nil, finalf("the server %s is not running, and %.300q may have data that no other server has. "+
			"Start it with them, or use --accept_loss", parts[0].Server.Addr(), parts[0].Path)
	}
	return parts, err
}
