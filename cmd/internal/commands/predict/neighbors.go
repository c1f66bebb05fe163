package predict

import (
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// chooseTop applies --top to a model that is no recommender.
func chooseTop(c *cli.Context, m *estimator.Model) (err error) {
	ranks := m.Type == examples.NearestNeighbor || m.Type == "classifier"
	if c.IsSet("user") || c.IsSet("top") && !ranks {
		return errors.New("--user and --top are for a recommender; --top is also for nearest_neighbor and a classifier")
	}

	if c.IsSet("top") || m.Type == examples.NearestNeighbor {
		m.Top, err = parseTop(c)
	}
	return err
}

// neighborNames returns the names of the columns for n neighbors.
func neighborNames(n int) (names []string) {
	for rank := 1; rank <= n; rank++ {
		names = append(names, fmt.Sprint("neighbor_", rank), fmt.Sprint("distance_", rank))
	}
	return names
}

// neighborValues returns the values for the columns of neighborNames, padded with empty ones to n neighbors.
func neighborValues(neighbors []client.RowScore, n int) []any {
	values := make([]any, 0, 2*n)
	for i := range n {
		if i < len(neighbors) {
			values = append(values, neighbors[i].ID, neighbors[i].Score)
		} else {
			values = append(values, "", "")
		}
	}
	return values
}
