package recommender

import "github.com/jubatus/jubatus-go/learner/search/similar/unusable"

// DropUnusable removes the values that update_row would refuse from a loaded model, and
// describes them.
func (r Recommender) DropUnusable() []string {
	dropped := unusable.Values(r.Model.Index, r.Model.Remove, r.Model.Update)
	return append(dropped, unusable.Rows(r.Model.Rows, r.Model.Remove)...) // those of other servers
}
