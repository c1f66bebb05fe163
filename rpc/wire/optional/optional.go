// Package optional declares the fields that structs in results have gained since their release, and the
// arguments that train has gained.
//
// Some clients, such as the original's, refuse a struct with more fields, so a server appends an optional field only if the
// call has true as a surplus argument, which the original's servers ignore. It also leaves the
// field out if the model has no value for it. A struct has at most one such field, and one remark.
package optional

import (
	"bytes"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var fields = map[string][]service.Field{
	"label_prediction": {{
		Name: "probability", Type: double,
		Doc: "The probability that the label is right; only with the method adaptive.",
	}},
	"column": {{
		Name: "dropped", Type: &service.Type{Kind: service.Uint64, Name: "uint64"},
		Doc: "How many values the declaration or the memory limit has dropped; only in classifiers and regressions of edition 3.",
	}},
	"outlier": {{
		Name: "reasons", Type: &service.Type{Kind: service.List, Elem: &service.Type{Kind: service.Struct, Name: "outlier_reason"}},
		Doc: "Why it had this score, as from explain; only with tails.",
	}},
	"label_quality": {{
		Name: "average_precision", Type: double,
		Doc: "The mean precision over the label's recent thresholds; only if it has any, and not in last_500.",
	}},
	"classifier_evaluation": classifierBaselines,
	"classifier_window":     classifierBaselines,
	"regression_evaluation": regressionBaselines,
	"regression_window":     regressionBaselines,
	"bandit_evaluation":     banditBaselines,
	"bandit_window":         banditBaselines,
	"classifier_point": {{
		Name: "label_shift", Type: double,
		Doc: "When the labels' shares jumped, in Unix seconds; only if that was noticed during this point.",
	}},
}

var (
	double = &service.Type{Kind: service.Double, Name: "double"}

	classifierBaselines = baselines("the most frequent and the previous label")
	regressionBaselines = baselines("the mean and the previous value")
	banditBaselines     = []service.Field{{
		Name: "baselines", Type: &service.Type{Kind: service.Map, Elem: double},
		Doc: "The rewards of the bandit's own choices, of logged ones and of random choice; only with the method adaptive.",
	}}
)

func baselines(which string) []service.Field {
	return []service.Field{{
		Name: "baselines", Type: &service.Type{Kind: service.Map, Elem: double},
		Doc: "How the model compares with " + which + ".",
	}}
}

// structOf returns the type of a method's result, or that of its elements.
func structOf(m *service.Method) *service.Type {
	t := m.Result.Type
	for t.Elem != nil {
		t = t.Elem
	}
	return t
}

// Wanted reports whether the arguments of a method that takes n ask for optional fields.
func Wanted(args mpack.Reader, n int) bool {
	for range n {
		if args.Skip() != nil {
			return false
		}
	}
	if args.Len() == 0 {
		return false
	}
	wanted, err := args.Bool()
	return wanted && err == nil
}

// OneByOne reports whether true follows the list in the n arguments of train. A classifier or regression
// then treats each example like a call of its own.
func OneByOne(args mpack.Reader, n int) bool { return n > 1 && Wanted(args, 1) }

// count is an encoded last argument of train. It asks a server that refuses an example how many it has learned.
const count = "\xadjubatus:count"

// WantsCount reports whether the encoded arguments of a call end with the request for Counted.
func WantsCount(args []byte) bool { return bytes.HasSuffix(args, []byte(count)) }

// Counted adds the number of learned examples to the error of a call that has asked for it.
func Counted(err error, learned int) error { return fmt.Errorf("%w [learned %d]", err, learned) }
