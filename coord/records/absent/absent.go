// Package absent finds the parts of a model on ZooKeeper whose servers are not running.
//
// Such a cluster has no roster, and its servers hand over no data when they stop. A server that keeps its part on disk therefore
// records the path, so that a backup does not mistake the other parts for the whole model.
package absent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
)

// Part is the state directory or the model file of a server.
type Part struct {
	Server coord.Identity
	Path   string // on the server's machine
}

// Store has the records of one cluster.
type Store struct {
	Coordinator coord.Coordinator
	Type, Name  string
}

func (s Store) dir() string { return coord.ClusterPath(s.Type, s.Name) + "/parts" }

func (s Store) node(server coord.Identity) string { return s.dir() + "/" + server.String() }

// Record stores the path of a server's part, and replaces any earlier record of that server.
func (s Store) Record(ctx context.Context, p Part) error {
	err := coord.CreateDirs(ctx, s.Coordinator, s.dir(), s.node(p.Server))
	if err == nil {
		_, err = s.Coordinator.Set(ctx, s.node(p.Server), []byte(p.Path))
	}
	if err != nil {
		return fmt.Errorf("record where this server keeps its data: %w", err)
	}
	return nil
}

// List returns the recorded parts of all servers but the running ones.
func (s Store) List(ctx context.Context, running []coord.Identity) (parts []Part, err error) {
	nodes, err := s.Coordinator.List(ctx, s.dir(), nil)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return nil, fmt.Errorf("list %s: %w", s.dir(), err)
	}
	for _, n := range nodes {
		if server, err := coord.ParseIdentity(n.Name); err == nil && !slices.Contains(running, server) {
			parts = append(parts, Part{server, string(n.Data)})
		}
	}
	return parts, nil
}
