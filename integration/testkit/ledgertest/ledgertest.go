// Package ledgertest has a client for each engine that remembers its acknowledged updates, and compares them
// with what the model answers.
package ledgertest

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// Call calls a method of a model.
type Call func(method string, args ...any) (goldentest.Value, error)

// Engine is a type of server whose model shows which updates it has learned.
type Engine struct {
	Type, Config string
	// Keyed is set if an update is visible as soon as it is acknowledged, without a MIX.
	Keyed bool

	update func(call Call, id string) (key string, err error)
	count  func(call Call, keys []string) (map[string]int, error)
}

// Ledger has the acknowledged updates of a model. Its methods may be called concurrently.
type Ledger struct {
	Engine

	mu     sync.Mutex
	issued int
	keys   []string
	shared int // number of updates that all servers are known to have had
}

// Update makes an update, and remembers it if it is acknowledged.
func (l *Ledger) Update(call Call) error {
	l.mu.Lock()
	l.issued++
	id := fmt.Sprint("u", l.issued)
	l.mu.Unlock()
	key, err := l.update(call, id)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		l.keys = append(l.keys, key)
	}
	return err
}

// UseSingleCalls makes each update one call, for tests that replace the model meanwhile. A graph's update usually
// has two, and the second one rightly fails if the new model lacks the node. It must precede the first update.
func (l *Ledger) UseSingleCalls() {
	if l.Type != "graph" {
		return
	}

	l.update = func(call Call, _ string) (string, error) {
		node, err := call("create_node")
		id, _ := node.(string)
		return id, err
	}
	l.count = each("get_node", "get_node", func(goldentest.Value) int { return 1 })
}

// Len returns the number of acknowledged updates.
func (l *Ledger) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.keys)
}

// Fork returns a ledger with the first n updates, for a model that has begun with them.
func (l *Ledger) Fork(n int) *Ledger {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &Ledger{Engine: l.Engine, issued: l.issued, keys: slices.Clone(l.keys[:n])}
}

// Drop forgets the updates in [from, to), because a command has replaced the model.
func (l *Ledger) Drop(from, to int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys = slices.Delete(l.keys, from, to)
}

// Share records that all servers have the first n updates.
func (l *Ledger) Share(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shared = n
}

// Visible returns how many updates every answer must include.
func (l *Ledger) Visible() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.Keyed {
		return len(l.keys)
	}
	return l.shared
}

// Wrong returns the acknowledged updates in [from, to) that the model does not count exactly once.
func (l *Ledger) Wrong(call Call, from, to int) ([]string, error) {
	l.mu.Lock()
	keys := slices.Clone(l.keys[from:to])
	l.mu.Unlock()
	if len(keys) == 0 {
		return nil, nil
	}
	counts, err := l.count(call, keys)
	if err != nil {
		return nil, err
	}
	var wrong []string
	for _, key := range keys {
		if counts[key] != 1 {
			wrong = append(wrong, fmt.Sprint(key, " × ", counts[key]))
		}
	}
	return wrong, nil
}

const numbers = `"converter":{"num_rules":[{"key":"*","type":"num"}]}`

// Engines has an Engine for each server type.
var Engines = []Engine{
	{"classifier", `{"method":"PA1","parameter":{"regularization_weight":1.0},` + numbers + `}`, false,
		by("train", func(id string) []any { return []any{[]any{row(id)}} }), listing("get_labels")},
	{"regression", `{"method":"PA1","parameter":{"sensitivity":0.1,"regularization_weight":1.0},` + numbers + `}`, false,
		by("train", func(id string) []any { return []any{[]any{[]any{1.0, datum(id)}}} }), countWeights},
	{"recommender", `{"method":"inverted_index",` + numbers + `}`, true,
		by("update_row", row), each("decode_row", "\x00", func(v goldentest.Value) int { return len(at(v, 1).(goldentest.List)) })},
	{"nearest_neighbor", `{"method":"lsh","parameter":{"hash_num":8},` + numbers + `}`, false, by("set_row", row), listing("get_all_rows")},
	{"anomaly", `{"method":"lof","parameter":{"nearest_neighbor_num":2,"reverse_nearest_neighbor_num":3,` +
		`"method":"inverted_index_euclid","parameter":{}},` + numbers + `}`, false, by("overwrite", row), listing("get_all_rows")},
	{"graph", `{"method":"graph_wo_index","parameter":{"damping_factor":0.9,"landmark_num":1}}`, true,
		createNode, each("get_node", "get_node", func(v goldentest.Value) int { return len(at(v, 0).(goldentest.Map)) })},
	{"stat", `{"window_size":1000000}`, true,
		by("push", func(id string) []any { return []any{id, 1.0} }), each("sum", "not found", func(v goldentest.Value) int { return int(v.(float64)) })},
	{"bandit", `{"method":"ucb1","parameter":{"assume_unrewarded":false}}`, false,
		by("register_arm", func(id string) []any { return []any{id} }), listing("get_arm_info", "player")},
	{"burst", `{"method":"burst","parameter":{"window_batch_size":5,"batch_interval":10,"max_reuse_batch_num":5,` +
		`"costcut_threshold":-1,"result_window_rotate_size":5}}`, false,
		by("add_keyword", func(id string) []any { return []any{[]any{id, 2.0, 1.0}} }), listing("get_all_keywords")},
	{"weight", `{"converter":{"string_rules":[{"key":"*","type":"str","sample_weight":"bin","global_weight":"idf"}]}}`, false,
		by("update", func(id string) []any { return []any{texts(id)} }), countDocuments},
	{"clustering", `{"method":"kmeans","parameter":{"k":1,"seed":0},"compressor_method":"simple",` +
		`"compressor_parameter":{"bucket_size":2},"distance":"euclidean",` + numbers + `}`, false,
		by("push", func(id string) []any { return []any{[]any{row(id), row(""), row("")}} }), countPoints}, // extras fill buckets
}

func at(v goldentest.Value, i int) goldentest.Value { return v.(goldentest.List)[i] }

func datum(key string) []any { return []any{[]any{}, []any{[]any{key, 1.0}}, []any{}} }
func row(id string) []any    { return []any{id, datum("x")} }

func texts(keys ...string) []any {
	var values []any
	for _, key := range keys {
		values = append(values, []any{key, "x"})
	}
	return []any{values, []any{}, []any{}}
}

// by returns an update function that makes a single call of method.
func by(method string, args func(id string) []any) func(Call, string) (string, error) {
	return func(call Call, id string) (string, error) {
		_, err := call(method, args(id)...)
		return id, err
	}
}

func createNode(call Call, id string) (string, error) {
	node, err := call("create_node")
	if err != nil {
		return "", err
	}
	_, err = call("update_node", node, map[string]string{"id": id})
	return node.(string), err
}

// listing returns a count function that makes a single call, whose result has an element or entry for each update.
func listing(method string, args ...any) func(Call, []string) (map[string]int, error) {
	return func(call Call, _ []string) (map[string]int, error) {
		result, err := call(method, args...)
		counts := map[string]int{}
		entries, _ := result.(goldentest.Map)
		for _, e := range entries {
			n, _ := e.Value.(int64)
			counts[e.Key.(string)] = max(int(n), 1)
		}
		elements, _ := result.(goldentest.List)
		for _, e := range elements {
			if fields, ok := e.(goldentest.List); ok {
				e = fields[0]
			}
			counts[e.(string)]++
		}
		return counts, err
	}
}

// each returns a count function that makes one call per key. missing is a substring of the error for a key without data.
func each(method, missing string, count func(goldentest.Value) int) func(Call, []string) (map[string]int, error) {
	return func(call Call, keys []string) (map[string]int, error) {
		counts := map[string]int{}
		for _, key := range keys {
			if result, err := call(method, key); err == nil {
				counts[key] = count(result)
			} else if !strings.Contains(err.Error(), missing) {
				return nil, err
			}
		}
		return counts, nil
	}
}

// countWeights finds the updates whose features have a weight.
func countWeights(call Call, keys []string) (map[string]int, error) {
	var data []any
	for _, key := range keys {
		data = append(data, datum(key))
	}
	result, err := call("estimate", data)
	counts := map[string]int{}
	estimates, _ := result.(goldentest.List)
	for i, e := range estimates {
		if e.(float64) != 0 {
			counts[keys[i]] = 1
		}
	}
	return counts, err
}

// countDocuments derives the counts from weights, which are log((all documents + 1) / (count + 1)).
func countDocuments(call Call, keys []string) (map[string]int, error) {
	result, err := call("calc_weight", texts(append(keys, "unseen")...))
	weights, counts := map[string]float64{}, map[string]int{}
	features, _ := result.(goldentest.List)
	for _, f := range features {
		key, _, _ := strings.Cut(at(f, 0).(string), "$")
		weights[key] = at(f, 1).(float64)
	}
	for _, key := range keys {
		counts[key] = int(math.Round(math.Exp(weights["unseen"]-weights[key]))) - 1
	}
	return counts, err
}

// countPoints counts the members of the only cluster.
func countPoints(call Call, _ []string) (map[string]int, error) {
	clusters, err := call("get_core_members_light")
	counts := map[string]int{}
	all, _ := clusters.(goldentest.List)
	for _, members := range all {
		for _, m := range members.(goldentest.List) {
			counts[at(m, 1).(string)]++
		}
	}
	return counts, err
}
