package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
)

// script makes the calls for one engine, the same ones each time.
type script struct {
	sample
	t      testing.TB
	source *calltest.Source
}

func newScript(t testing.TB, s sample) script { return script{s, t, calltest.New(s.engine, 1)} }

func (s script) exchange(c calltest.Call, cluster string) exchange {
	params, err := toJSON(c.Params)
	check(s.t, err)
	name, err := json.Marshal(cluster)
	check(s.t, err)
	return exchange{Method: c.Method.Name, Params: []byte(strings.Replace(string(params), `""`, string(name), 1))}
}

// updates returns about n calls that change the model, but do not clear it.
func (s script) updates(cluster string, n int) (calls []exchange) {
	switch s.engine {
	case "graph":
		return s.graphUpdates(cluster, n)
	case "bandit", "burst": // many of their random calls change nothing
		n *= 3
	case "classifier", "regression":
		if s.hasEdition() {
			return append(s.table(cluster, 20*n), s.randomUpdates(cluster, n)...)
		}
	}
	return s.randomUpdates(cluster, n)
}

// tableRow returns a row with a column of each kind, and a number that depends on it nonlinearly.
func tableRow(i int) (row map[string]any, y float64) {
	a, b := float64(i*37%101-50)/50+0.001, float64(i*53%89-44)/40+0.001
	vector := make([]float64, 32)
	for j := range vector {
		vector[j] = float64((i%5+1)*(j+1)%7)/8 + 0.0625
	}
	return map[string]any{
		"a": a, "b": b, "vector": vector,
		"color": []string{"red", "green", "blue"}[i%3],
		"note":  fmt.Sprintf("The parcel of %d kg came %s in week %d.", i%19, []string{"late", "damaged", "early", "twice"}[i%4], i%11),
		"day":   fmt.Sprintf("2026-03-%02dT%02d:30:00Z", 1+i%28, i*7%24),
		"tags":  []string{"new", "gift", "sale", "bulk"}[i%2 : 2+i%3],
	}, 3*math.Sin(4*a)*b + float64(i%3)*a + 0.001
}

// datum returns a row as RPC has it.
func datum(row map[string]any) []any {
	texts, numbers := [][]any{}, [][]any{}
	for _, key := range slices.Sorted(maps.Keys(row)) {
		switch value := row[key].(type) {
		case string:
			texts = append(texts, []any{key, value})
		case float64:
			numbers = append(numbers, []any{key, value})
		case []string:
			for i, x := range value {
				texts = append(texts, []any{fmt.Sprintf("%s[%d]", key, i), x})
			}
		case []float64:
			for i, x := range value {
				numbers = append(numbers, []any{fmt.Sprintf("%s[%d]", key, i), x})
			}
		}
	}
	return []any{texts, numbers, []any{}}
}

// target returns what an engine should answer for a row of the table.
func target(engine string, y float64) any {
	if engine == "classifier" {
		return map[bool]string{true: "high", false: "low"}[y > 0]
	}
	return y
}

// table returns a call that trains a classifier or regression with enough rows for its network.
func (s script) table(cluster string, rows int) []exchange {
	var examples [][]any
	for i := range rows {
		row, y := tableRow(i)
		examples = append(examples, []any{target(s.engine, y), datum(row)})
	}
	return []exchange{newExchange(s.t, "train", cluster, examples)}
}

// tableReads returns calls that ask a classifier or regression about new rows of the table.
func (s script) tableReads(cluster string) (calls []exchange) {
	method := map[string]string{"classifier": "classify", "regression": "estimate"}[s.engine]
	if method == "" || !s.hasEdition() {
		return nil
	}
	for i := range 8 {
		row, _ := tableRow(1000 + i)
		calls = append(calls, newExchange(s.t, method, cluster, []any{datum(row)}))
	}
	return calls
}

// expectTable checks that a model has learned each kind of column, and that its answers depend
// on its network, if it has one.
func (s script) expectTable(c caller, cluster string) {
	if s.tableReads(cluster) == nil {
		return
	}
	columns := fmt.Sprint(call[any](s.t, c, "get_columns", cluster))
	for _, want := range []string{"[a number ", "[color category ", "[note text ", "[day time ", "[tags set ", "[vector vector "} {
		if !strings.Contains(columns, want) {
			s.t.Errorf("the columns lack %q: %s", want, columns)
		}
	}
	for _, status := range call[map[string]map[string]string](s.t, c, "get_status", cluster) {
		share, _ := strconv.ParseFloat(status["network_share"], 64) // 0 without a network
		if linear := strings.Contains(s.config, `"linear"`); linear != (share == 0) {
			s.t.Errorf("the network has a share of %v with %s", share, s.config)
		}
	}
}

func (s script) randomUpdates(cluster string, n int) (calls []exchange) {
	for len(calls) < n {
		if c := s.source.Update(); c.Method.Name != "clear" && len(c.Params) < 1500 {
			calls = append(calls, s.exchange(c, cluster))
		}
	}
	return calls
}

// reads returns several calls of each method that reads.
func (s script) reads(cluster string) (calls []exchange) {
	if s.engine == "graph" {
		return s.graphReads(cluster)
	}
	calls = s.tableReads(cluster)
	rounds := map[string]int{"stat": 6, "bandit": 4, "burst": 4, "classifier": 3, "regression": 3, "anomaly": 3}[s.engine]
	for range max(rounds, 2) {
		for _, c := range s.source.Reads() {
			e := s.exchange(c, cluster)
			if len(c.Params) < 1500 && !slices.ContainsFunc(calls, func(o exchange) bool { return o.Method == e.Method && string(o.Params) == string(e.Params) }) {
				calls = append(calls, e)
			}
		}
	}
	return calls
}

// wholeGraph is the query without conditions.
var wholeGraph = [][]string{{}, {}}

// graphUpdates is updates for graphs, most of whose random calls need nodes that exist. It
// connects the first nodes, and removes only one of them.
func (s script) graphUpdates(cluster string, n int) (calls []exchange) {
	add := func(method string, args ...any) {
		calls = append(calls, newExchange(s.t, method, append([]any{cluster}, args...)...))
	}
	for range calltest.Ids {
		add("create_node")
	}
	add("add_centrality_query", wholeGraph)
	add("add_shortest_path_query", wholeGraph)
	for i := range calltest.Ids {
		from := strconv.Itoa(i)
		add("create_edge", from, []any{map[string]string{"from": from}, from, strconv.Itoa((i*i + 1) % calltest.Ids)})
	}
	for range 3 * n {
		if c := s.source.Update(); c.Method.Name != "clear" && !c.Method.Deletes {
			calls = append(calls, s.exchange(c, cluster))
		}
	}
	add("remove_node", strconv.Itoa(calltest.Ids-1))
	add("remove_edge", "3", calltest.Ids+3)
	for range 3 {
		add("update_index")
	}
	return calls
}

func (s script) graphReads(cluster string) (calls []exchange) {
	for i := range calltest.Ids {
		id := strconv.Itoa(i)
		calls = append(calls,
			newExchange(s.t, "get_node", cluster, id),
			newExchange(s.t, "get_edge", cluster, id, calltest.Ids+i),
			newExchange(s.t, "get_centrality", cluster, id, 0, wholeGraph),
			newExchange(s.t, "get_shortest_path", cluster, []any{id, "5", 10, wholeGraph}))
	}
	return calls
}
