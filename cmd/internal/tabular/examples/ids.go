package examples

import (
	"cmp"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
)

// NearestNeighbor is the type of model that stores rows by their ids.
const NearestNeighbor = "nearest_neighbor"

// findID sets the use of the column with the ids of the rows. Its default name is id.
func (s *schema) findID(t *table.Table, name string, uses []string) error {
	i, err := s.find(t, cmp.Or(name, "id"))
	if err != nil {
		return fmt.Errorf("--id COLUMN must name the column with the ids of the rows: %w", err)
	}

	uses[i] = asID
	return nil
}
