package compat

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// restartEngine is a type of server whose answers show which updates its model has.
type restartEngine struct {
	typ, config string
	prepare     func(m *restartModel)             // may be nil
	update      func(m *restartModel, key string) // makes an update with a new key
	has         func(m *restartModel, key string) bool
}

// restartModel is a client of a model, and what it has sent.
type restartModel struct {
	t     *testing.T
	proxy caller
	keys  []string
	nodes map[string]string // the ids of a graph's nodes, by key
}

func (m *restartModel) do(method string, args ...any) any {
	m.t.Helper()
	return call[any](m.t, m.proxy, method, append([]any{clusterName}, args...)...)
}

// askModel returns the result of a query, or the zero value if that fails, as some do for unknown keys.
func askModel[T any](m *restartModel, method string, args ...any) (answer T) {
	text, err := newExchange(m.t, method, append([]any{clusterName}, args...)...).send(m.t.Context(), m.proxy)
	if err != nil {
		m.t.Logf("%s%v: %v", method, args, err)
		return answer
	}
	check(m.t, json.Unmarshal(text, &answer))
	return answer
}

// show is like askModel, but formats the result.
func (m *restartModel) show(method string, args ...any) string {
	return fmt.Sprint(askModel[any](m, method, args...))
}

func (m *restartModel) listsRow(key string) bool {
	return slices.Contains(askModel[[]string](m, "get_all_rows"), key)
}

func numberDatum(key string) []any { return []any{[]any{}, [][]any{{key, 1.5}}, []any{}} }
func wordDatum(key string) []any   { return []any{[][]string{{"word", key}}, []any{}, []any{}} }

const numberRules = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`

var restartEngines = []restartEngine{
	{
		typ: "anomaly",
		config: `{"method": "lof", ` + numberRules + `, "parameter": {"nearest_neighbor_num": 3,
			"reverse_nearest_neighbor_num": 9, "method": "inverted_index_euclid", "parameter": {}}}`,
		update: func(m *restartModel, key string) { m.do("update", key, numberDatum(key)) },
		has:    (*restartModel).listsRow,
	},
	{
		typ:     "bandit",
		config:  `{"method": "epsilon_greedy", "parameter": {"assume_unrewarded": false, "epsilon": 0.5}}`,
		prepare: func(m *restartModel) { m.do("register_arm", "arm") },
		update:  func(m *restartModel, key string) { m.do("register_reward", key, "arm", 1.5) },
		has:     func(m *restartModel, key string) bool { return m.show("get_arm_info", key) == "map[arm:[1 1.5]]" },
	},
	{
		typ: "burst",
		config: `{"method": "burst", "parameter": {"window_batch_size": 5, "batch_interval": 10,
			"max_reuse_batch_num": 5, "costcut_threshold": -1, "result_window_rotate_size": 5}}`,
		update: func(m *restartModel, key string) {
			m.do("add_keyword", []any{key, 2.5, 0.5})
			m.do("add_documents", [][]any{{1.5, key}})
		},
		has: func(m *restartModel, key string) bool {
			documents := len(m.keys) - slices.Index(m.keys, key) // since the keyword was added
			return strings.Contains(m.show("get_result", key), fmt.Sprintf("[%d 1 ", documents))
		},
	},
	{
		typ:    "classifier",
		config: `{"method": "PA", ` + numberRules + `}`,
		update: func(m *restartModel, key string) { m.do("train", [][]any{{key, numberDatum(key)}}) },
		has:    func(m *restartModel, key string) bool { return askModel[map[string]int](m, "get_labels")[key] == 1 },
	},
	{
		typ: "clustering",
		config: `{"method": "kmeans", "parameter": {"k": 1, "seed": 0}, "compressor_method": "simple",
			"compressor_parameter": {"bucket_size": 2}, ` + numberRules + `}`,
		update: func(m *restartModel, key string) { m.do("push", [][]any{{key, numberDatum("x")}}) },
		has: func(m *restartModel, key string) bool {
			return strings.Count(m.show("get_core_members_light"), key) == 1
		},
	},
	{
		typ:    "graph",
		config: `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`,
		update: func(m *restartModel, key string) {
			m.nodes[key] = m.do("create_node").(string)
			m.do("update_node", m.nodes[key], map[string]string{"key": key})
		},
		has: func(m *restartModel, key string) bool { return strings.Contains(m.show("get_node", m.nodes[key]), key) },
	},
	{
		typ:    "nearest_neighbor",
		config: `{"method": "lsh", "parameter": {"hash_num": 64}, ` + numberRules + `}`,
		update: func(m *restartModel, key string) { m.do("set_row", key, numberDatum(key)) },
		has:    (*restartModel).listsRow,
	},
	{
		typ:    "recommender",
		config: `{"method": "inverted_index", ` + numberRules + `}`,
		update: func(m *restartModel, key string) { m.do("update_row", key, numberDatum(key)) },
		has: func(m *restartModel, key string) bool {
			return m.listsRow(key) && m.show("decode_row", key) == fmt.Sprint(numberDatum(key))
		},
	},
	{
		typ:    "regression",
		config: `{"method": "perceptron", "parameter": {"learning_rate": 0.5}, ` + numberRules + `}`,
		update: func(m *restartModel, key string) { m.do("train", [][]any{{2.5, numberDatum(key)}}) },
		has: func(m *restartModel, key string) bool {
			estimates := askModel[[]float64](m, "estimate", []any{numberDatum(key)})
			return len(estimates) == 1 && estimates[0] > 0
		},
	},
	{
		typ:    "stat",
		config: `{"window_size": 1000}`,
		update: func(m *restartModel, key string) { m.do("push", key, 1.5) },
		has:    func(m *restartModel, key string) bool { return askModel[float64](m, "sum", key) == 1.5 },
	},
	{
		typ:    "weight",
		config: `{"converter": {"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "idf"}]}}`,
		update: func(m *restartModel, key string) { m.do("update", wordDatum(key)) },
		has: func(m *restartModel, key string) bool {
			idf := math.Log(float64(len(m.keys)+1) / 2) // of a word in one document
			features := askModel[[][]any](m, "calc_weight", wordDatum(key))
			return len(features) == 1 && math.Abs(features[0][1].(float64)-idf) < 1e-5
		},
	},
}
