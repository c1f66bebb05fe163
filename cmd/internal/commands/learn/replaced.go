package learn

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// A script that trains a model again may load it into a running server, whose configuration and clients fit the earlier
// model. So where releases guess differently, a run follows the model file that it replaces.

// replacedModel returns the columns and the id of the model that this run replaces. Both are empty unless learn has written it.
func (r *run) replacedModel() (columns []declared.Column, id string) {
	earlier, err := modelfile.Describe(r.prefix + modelFile)
	if err != nil || !isOwnID(earlier.ID) {
		return nil, ""
	}

	cfg, _ := config.Parse([]byte(earlier.Config)) // an invalid one has no columns
	columns, _ = declared.All(cfg)
	return columns, earlier.ID
}

// keysInUse returns the names by which the options, the configuration and the replaced model refer to columns.
func (r *run) keysInUse() []string {
	keys := slices.Concat(r.Text, r.Numbers, r.Ignore, r.Dates.Columns(), []string{r.Weight, r.ID, r.Time}, r.known.DeclaredKeys())
	if r.addr != "" || r.from != "" { // The model that continues has its own keys.
		return keys
	}

	replaced, _ := r.replacedModel()
	for _, c := range replaced {
		keys = append(keys, c.Key)
	}
	return keys
}
