package sim

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc"
)

// engine is a type of server whose model shows how often it has learned each update.
type engine struct {
	typ string
	// variant distinguishes further engines of a type, such as "starter" for the configuration of "jubatus config".
	variant string
	// configs are three configurations. The first two keep each other's model.
	configs  [3]string
	updates  []kind // the first one also makes models to be loaded
	deletion kind   // removes what an update has added; zero if nothing does
	read     func(c client, ids []string) (counts map[string]int64, err error)
	keyed    bool // whether only the proxy knows where data belong
	routed   bool // whether changes must go through the proxy, although all servers get all data
	unmixed  bool // whether updates start no MIX
	oneCopy  bool // whether only one server has them

	maxModel int64
	answers  func(c client) ([]float64, error) // in which all servers must agree, too; may be nil
}

// kind is a way to make an update with an id.
type kind struct {
	reach
	do func(c client, id string) error
}

// reach is where an update is when it is acknowledged.
type reach int

const (
	mixed     reach = iota // on one server, until the next MIX
	committed              // on all
	owned                  // on the owners of its key
)

const (
	// unanswered is the count of an update for which the read has failed.
	unanswered = -1
	// foreign is the id of the updates of other clusters.
	foreign = "foreign"
)

// client calls a server or the proxy.
type client struct {
	*world
	addr string
}

func (c client) get(method string, args ...any) (goldentest.Value, error) {
	result, err := c.call(c.addr, method, args...)
	if err != nil {
		return nil, err
	}
	return goldentest.Decode(result)
}

// by returns a kind that is one call.
func by(r reach, method string, args func(id string) []any) kind {
	return kind{r, func(c client, id string) error {
		_, err := c.call(c.addr, method, args(id)...)
		return err
	}}
}

func just(id string) []any      { return []any{id} }
func withDatum(id string) []any { return []any{id, numbers("x")} }

// numbers returns a datum in which a key has the value 1.
func numbers(key string) []any { return []any{[]any{}, []any{[]any{key, 1.0}}, []any{}} }

// listing returns a read that is one call, whose result has an element or an entry for each update.
func listing(method string, args ...any) func(client, []string) (map[string]int64, error) {
	return func(c client, _ []string) (map[string]int64, error) {
		result, err := c.get(method, args...)
		counts := map[string]int64{}
		entries, _ := result.(goldentest.Map)
		for _, e := range entries {
			n, _ := e.Value.(int64)
			counts[e.Key.(string)] = max(n, 1)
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

// getter calls a method on a connection that several goroutines share.
type getter func(method string, args ...any) (goldentest.Value, error)

// eachKey returns a read that asks for all ids at once. missing is in the error for one without data.
func eachKey(missing string, count func(c client, get getter, id string) (int64, error)) func(client, []string) (map[string]int64, error) {
	return func(c client, ids []string) (map[string]int64, error) {
		conn := rpc.NewClient(c.addr, rpc.ClientOptions{Timeout: time.Minute, ConnectTimeout: time.Second, Dial: c.client.dial})
		defer conn.Close()
		get := func(method string, args ...any) (goldentest.Value, error) {
			result, err := conn.CallArgs(context.Background(), method, append([]any{name}, args...)...)
			if err != nil {
				return nil, err
			}
			return goldentest.Decode(result)
		}
		found := make([]int64, len(ids))
		var calls sync.WaitGroup
		for i, id := range ids {
			calls.Go(func() {
				var err error
				if found[i], err = count(c, get, id); err != nil && !strings.Contains(err.Error(), missing) {
					found[i] = unanswered
				}
			})
		}
		calls.Wait()
		counts := map[string]int64{}
		for i, id := range ids {
			counts[id] = found[i]
		}
		return counts, nil
	}
}

const (
	converter = `"converter":{"num_rules":[{"key":"*","type":"num"}]}`
	counting  = `"converter":{"string_rules":[{"key":"*","type":"str","sample_weight":"bin","global_weight":"idf"}]}`
)

// varying returns configurations in which a text has one value in the first two, and another one in the third.
func varying(format string, same, other any) [3]string {
	return [3]string{fmt.Sprintf(format, same), " " + fmt.Sprintf(format, same), fmt.Sprintf(format, other)}
}

var engines = []engine{
	{
		typ: "classifier",
		configs: [3]string{
			`{"method":"PA1","parameter":{"regularization_weight":1.0},` + converter + `}`,
			`{"method":"PA1","parameter":{"regularization_weight":0.5},` + converter + `}`,
			`{"method":"perceptron",` + converter + `}`,
		},
		updates:  []kind{train, train, by(committed, "set_label", just)},
		deletion: by(committed, "delete_label", just),
		read:     listing("get_labels"),
	},
	{
		typ: "nearest_neighbor", configs: varying(`{"method":"lsh","parameter":{"hash_num":%d},`+converter+`}`, 8, 16),
		updates: []kind{by(mixed, "set_row", withDatum)},
		read:    listing("get_all_rows"),
	},
	{
		typ: "recommender", configs: varying(`{"method":%q,`+converter+`}`, "inverted_index", "inverted_index_euclid"), keyed: true,
		updates:  []kind{by(owned, "update_row", withDatum)},
		deletion: by(owned, "clear_row", just),
		read: eachKey("\x00", func(_ client, get getter, id string) (int64, error) {
			row, err := get("decode_row", id)
			if err != nil {
				return 0, err
			}
			return int64(len(row.(goldentest.List)[1].(goldentest.List))), nil
		}),
	},
	{
		typ: "graph", configs: varying(`{"method":"graph_wo_index","parameter":{"damping_factor":0.9,"landmark_num":%d}}`, 1, 2), keyed: true,
		updates: []kind{{owned, createLoop}},
		read:    eachKey("get_", countLoop),
	},
	{
		typ: "stat", configs: varying(`{"window_size":%d}`, 1000, 2000), keyed: true, oneCopy: true,
		updates: []kind{by(owned, "push", func(id string) []any { return []any{id, 1.0} })},
		read: eachKey("not found", func(_ client, get getter, id string) (int64, error) {
			sum, err := get("sum", id)
			n, _ := sum.(float64)
			return int64(n), err
		}),
	},
	{
		typ: "bandit", configs: varying(`{"method":%q,"parameter":{"assume_unrewarded":false}}`, "ucb1", "ts"),
		updates:  []kind{by(committed, "register_arm", just)},
		deletion: by(committed, "delete_arm", just),
		read:     listing("get_arm_info", "player"),
	},
	{
		typ: "burst",
		configs: varying(`{"method":"burst","parameter":{"window_batch_size":%d,"batch_interval":10,"max_reuse_batch_num":5,`+
			`"costcut_threshold":-1,"result_window_rotate_size":5}}`, 5, 6),
		updates:  []kind{by(committed, "add_keyword", func(id string) []any { return []any{[]any{id, 2.0, 1.0}} })},
		deletion: by(committed, "remove_keyword", just),
		read:     listing("get_all_keywords"),
	},
	{
		typ: "anomaly", keyed: true,
		configs: varying(`{"method":"lof","parameter":{"nearest_neighbor_num":%d,"reverse_nearest_neighbor_num":3,`+
			`"method":"inverted_index_euclid","parameter":{}},`+converter+`}`, 2, 3),
		updates: []kind{by(mixed, "overwrite", withDatum)},
		read:    listing("get_all_rows"),
	},
	{
		typ: "regression", configs: varying(`{"method":%q,"parameter":{"sensitivity":0.1,"regularization_weight":1.0},`+converter+`}`, "PA1", "PA2"),
		updates: []kind{by(mixed, "train", func(id string) []any { return []any{[]any{[]any{1.0, numbers(id)}}} })},
		read:    countWeights,
	},
	{
		typ: "weight", configs: [3]string{"{" + counting + "}", " {" + counting + "}", "{" + strings.Replace(counting, "bin", "tf", 1) + "}"},
		updates: []kind{by(mixed, "update", func(id string) []any { return []any{texts(id)} })},
		read:    countDocuments, unmixed: true,
	},
	{
		typ: "clustering",
		configs: varying(`{"method":"kmeans","parameter":{"k":1,"seed":0},"compressor_method":"simple",`+
			`"compressor_parameter":{"bucket_size":2},"distance":%q,`+converter+`}`, "euclidean", "cosine"),
		// The points without an id fill a bucket.
		updates: []kind{by(mixed, "push", func(id string) []any { return []any{[]any{withDatum(id), withDatum(""), withDatum("")}} })},
		read:    countPoints,
	},
}

var train = by(mixed, "train", func(id string) []any { return []any{[]any{withDatum(id)}} })

// engineOf returns the engine with a name: its type, and for a variant a slash and that.
func engineOf(name string) engine {
	typ, variant, _ := strings.Cut(name, "/")
	return engines[slices.IndexFunc(engines, func(e engine) bool { return e.typ == typ && e.variant == variant })]
}

// starters returns the configuration that "jubatus config" prints for a type twice, and another one.
func starters(typ, other string) [3]string {
	text, _ := docs.Starter(typ)
	return [3]string{string(text), " " + string(text), other}
}

func engineFor(seed uint64) engine {
	if *only != "" {
		return engineOf(*only)
	}
	return engines[seed%uint64(len(engines))]
}

// loop is a node with an edge to itself. Both have the id of their update as a property.
type loop struct{ node, edge goldentest.Value }

func createLoop(c client, id string) (err error) {
	var l loop
	if l.node, err = c.get("create_node"); err != nil {
		return err
	}
	property := map[string]string{"id": id}
	if _, err = c.get("update_node", l.node, property); err != nil {
		return err
	}
	if l.edge, err = c.get("create_edge", l.node, []any{property, l.node, l.node}); err == nil {
		c.issued.Store(id, l)
	}
	return err
}

func countLoop(c client, get getter, id string) (int64, error) {
	issued, ok := c.issued.Load(id)
	if !ok {
		return 0, nil
	}
	l := issued.(loop)
	for _, call := range [][]any{{"get_node", l.node}, {"get_edge", l.node, l.edge}} {
		result, err := get(call[0].(string), call[1:]...)
		if err != nil {
			return 0, err
		}
		if p := result.(goldentest.List)[0].(goldentest.Map); len(p) != 1 || p[0].Value != id {
			return 0, nil
		}
	}
	return 1, nil
}

// countWeights finds the updates whose features have a weight. It cannot tell how often they were learned.
func countWeights(c client, ids []string) (map[string]int64, error) {
	var data []any
	for _, id := range ids {
		data = append(data, numbers(id))
	}
	result, err := c.get("estimate", data)
	counts := map[string]int64{}
	estimates, _ := result.(goldentest.List)
	for i, e := range estimates {
		if e.(float64) != 0 {
			counts[ids[i]] = 1
		}
	}
	return counts, err
}

// countPoints counts the members of the only cluster.
func countPoints(c client, _ []string) (map[string]int64, error) {
	counts := map[string]int64{}
	clusters, err := c.get("get_core_members_light")
	if err != nil && strings.Contains(err.Error(), "not performed") {
		return counts, nil
	} else if err != nil {
		return nil, err
	}
	for _, members := range clusters.(goldentest.List) {
		for _, m := range members.(goldentest.List) {
			counts[m.(goldentest.List)[1].(string)]++
		}
	}
	delete(counts, "")
	return counts, nil
}

// texts returns a datum with a text for each key.
func texts(keys ...string) []any {
	var values []any
	for _, key := range keys {
		values = append(values, []any{key, "x"})
	}
	return []any{values, []any{}, []any{}}
}

// countDocuments derives the counts from weights, which are log((all documents + 1) / (count + 1)).
// Features with the weight 0 are left out.
func countDocuments(c client, ids []string) (map[string]int64, error) {
	result, err := c.get("calc_weight", texts(append(ids, "unseen")...))
	weights, counts := map[string]float64{}, map[string]int64{}
	features, _ := result.(goldentest.List)
	for _, f := range features {
		key, _, _ := strings.Cut(f.(goldentest.List)[0].(string), "$")
		weights[key] = f.(goldentest.List)[1].(float64)
	}
	for _, id := range ids {
		if n := int64(math.Round(math.Exp(weights["unseen"]-weights[id]))) - 1; n != 0 {
			counts[id] = n
		}
	}
	return counts, err
}
