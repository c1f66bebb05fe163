package sim

import (
	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/classifier"
	learning "github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/nearestneighbor"
)

// engine is a type of server whose model shows how often it has learned each update.
type engine struct {
	typ     string
	factory learning.Factory
	// configs are three configurations. The first two keep each other's model.
	configs [3]string
	update  func(id string) (method string, args []any)
	list    string
	counts  func(listed goldentest.Value) map[string]int64
}

const converter = `"converter":{"num_rules":[{"key":"*","type":"num"}]}`

var datum = []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}

// engines have updates that proxies send to any server, and updates that they route by the ring.
var engines = []engine{
	{
		typ: "classifier", factory: classifier.New,
		configs: [3]string{
			`{"method":"PA1","parameter":{"regularization_weight":1.0},` + converter + `}`,
			`{"method":"PA1","parameter":{"regularization_weight":0.5},` + converter + `}`,
			`{"method":"perceptron",` + converter + `}`,
		},
		update: func(id string) (string, []any) { return "train", []any{[]any{[]any{id, datum}}} },
		list:   "get_labels",
		counts: func(listed goldentest.Value) map[string]int64 {
			counts := map[string]int64{}
			for _, e := range listed.(goldentest.Map) {
				counts[e.Key.(string)] = e.Value.(int64)
			}
			return counts
		},
	},
	{
		typ: "nearest_neighbor", factory: nearestneighbor.New,
		configs: [3]string{
			`{"method":"lsh","parameter":{"hash_num":8},` + converter + `}`,
			`{"parameter":{"hash_num":8},"method":"lsh",` + converter + `}`,
			`{"method":"lsh","parameter":{"hash_num":16},` + converter + `}`,
		},
		update: func(id string) (string, []any) { return "set_row", []any{id, datum} },
		list:   "get_all_rows",
		counts: func(listed goldentest.Value) map[string]int64 {
			counts := map[string]int64{}
			for _, id := range listed.(goldentest.List) {
				counts[id.(string)]++
			}
			return counts
		},
	},
}
