package nearestneighbor

import (
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// DropUnusable removes the rows whose norm is not finite from a loaded model, and describes them.
func (n NearestNeighbor) DropUnusable() []string {
	return similar.DropUnusableRows(n.Model.store, func(id []byte) { n.Model.Remove(id) })
}
