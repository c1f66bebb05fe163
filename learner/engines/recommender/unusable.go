package recommender

import (
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// DropUnusable removes the values that update_row would refuse from a loaded model, and
// describes them.
func (r Recommender) DropUnusable() []string {
	dropped := similar.DropUnusableValues(r.Model.Index, r.Model.Remove, r.Model.Update)
	return append(dropped, similar.DropUnusableRows(r.Model.Rows, r.Model.Remove)...) // the rows of other servers
}
