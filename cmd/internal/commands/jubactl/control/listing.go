package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// Status lists the processes that serve a cluster. Each list is sorted.
type Status struct {
	Type    string    `json:"type"`
	Name    string    `json:"name"`
	Proxies []string  `json:"proxies"` // all proxies of the cluster's type
	Visors  []string  `json:"visors"`  // all agents, whatever clusters they run
	Servers []string  `json:"servers"` // registered servers
	Actives []string  `json:"actives"` // servers whose model is current
	Failed  []Failure `json:"failed"`  // processes that agents could not keep running
}

// Failure is a process that has crashed and is not running.
type Failure struct {
	Visor  string `json:"visor"`
	Server string `json:"server"`
	Error  string `json:"error"` // how it ended last

	Output string `json:"output"` // its last lines of output before that
}

// Count contains the numbers of processes of a cluster.
type Count struct {
	Type    string `json:"type"`
	Name    string `json:"name"`
	Nodes   int    `json:"nodes"`
	Actives int    `json:"actives"`
	Proxies int    `json:"proxies"` // all proxies of the type, which its clusters share
}

// Known reports whether the cluster has any processes or a configuration.
func (c *Control) Known(ctx context.Context, s Status) (bool, error) {
	if len(s.Servers) > 0 || len(s.Failed) > 0 {
		return true, nil
	}
	c, err := c.resolved(ctx)
	if err != nil {
		return false, err
	}
	return c.configured(ctx)
}

// configured reports whether the cluster has a configuration.
func (c *Control) configured(ctx context.Context) (bool, error) {
	_, err := coord.ReadConfig(ctx, c.Coordinator, c.Type, c.Name)
	if errors.Is(err, coord.ErrNoNode) {
		return false, nil
	}
	return err == nil, err
}

// Status returns the status of the cluster. It does not contain failures of
// agents that do not answer or do not have the method.
func (c *Control) Status(ctx context.Context) (Status, error) {
	s := Status{Type: c.Type, Name: c.Name}
	c, err := c.resolved(ctx)
	if err != nil {
		return s, err
	}
	s.Failed = c.failures(ctx)
	for _, part := range []struct {
		list *[]string
		path string
	}{
		{&s.Proxies, coord.ProxiesPath(c.Type)},
		{&s.Visors, coord.Supervisors},
		{&s.Servers, coord.NodesPath(c.Type, c.Name)},
		{&s.Actives, coord.ActivesPath(c.Type, c.Name)},
	} {
		names, err := c.children(ctx, part.path)
		if err != nil {
			return s, err
		}
		*part.list = names
	}
	return s, nil
}

// List returns the numbers of processes of every cluster, by type and name.
func List(ctx context.Context, c coord.Coordinator) ([]Count, error) {
	all := []Count{}
	types, err := c.Children(ctx, coord.Models)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", coord.Models, err)
	}
	models, err := wanted.ReadNames(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, typ := range types {
		proxies, err := count(ctx, c, coord.ProxiesPath(typ))
		if err != nil {
			return nil, err
		}
		names, err := c.Children(ctx, coord.TypePath(typ))
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", coord.TypePath(typ), err)
		}
		for _, name := range names {
			nodes, err := count(ctx, c, coord.NodesPath(typ, name))
			if err != nil {
				return nil, err
			}
			actives, err := count(ctx, c, coord.ActivesPath(typ, name))
			if err != nil {
				return nil, err
			}
			all = append(all, Count{Type: typ, Name: models.Model(typ, name), Nodes: nodes, Actives: actives, Proxies: proxies})
		}
	}
	return all, nil
}

func count(ctx context.Context, c coord.Coordinator, path string) (int, error) {
	names, err := c.Children(ctx, path)
	if err != nil {
		return 0, fmt.Errorf("listing %s: %w", path, err)
	}
	return len(names), nil
}

// children returns the names of a node's children. The result is never nil, so
// that it is a list in JSON.
func (c *Control) children(ctx context.Context, path string) ([]string, error) {
	names, err := c.Coordinator.Children(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	if names == nil {
		names = []string{}
	}
	return names, nil
}
