package replay

import (
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// refusals has the beginnings of the errors with which release e1f43a6 refuses calls after it has
// recorded them. It describes that release, so errors of later checks must not be added.
var refusals = []string{
	// anomaly
	"unsupported method (", "specified row ",
	// bandit
	"arm is not registered", "arm_id is not registered: ", "reward is not in {0,1}",
	// graph
	"update_node", "remove_node", "remove_global_node", "update_edge:eid", "remove_edge:eid", "edge_exists",
	"graph_wo_index::", "manual mix is available only in standalone mode.", "std::bad_cast",
	// unlearners
	"cannot add new ", "the table is full",
	// the converter, for rows that are converted after they were merged
	"feature key cannot contain '$': ", "feature vector is too large", "a datum has more than ", "Invalid UTF-8", "Too short string",
}

// firstLimit is finite.Limit of release e1f43a6.
const firstLimit = 1e50

// refusedByFirstRelease reports whether release e1f43a6, which wrote no failure records, returns err, too. A call that it
// recorded and that fails like this in a replay has then also failed originally.
func refusedByFirstRelease(err error) bool {
	if number := (*finite.Error)(nil); errors.As(err, &number) {
		return !(math.Abs(number.Value) <= firstLimit)
	}
	return slices.ContainsFunc(refusals, func(text string) bool { return strings.HasPrefix(err.Error(), text) })
}
