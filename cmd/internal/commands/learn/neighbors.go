package learn

import (
	"cmp"
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

var errNeighborsOfTopic = errors.New("a nearest neighbor model learns files and pipes, but no topic")

// parseID reads --id, which implies the type nearest_neighbor.
func (r *run) parseID(c *cli.Context) error {
	r.ID = c.String("id")
	if r.ID == "" {
		return nil
	}

	r.Type = cmp.Or(r.Type, examples.NearestNeighbor)
	if r.Type != examples.NearestNeighbor {
		return errors.New("--id is for --type nearest_neighbor; --ignore leaves a column out")
	}
	return nil
}
