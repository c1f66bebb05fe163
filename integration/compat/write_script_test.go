package compat

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/calltest"
)

// script makes the calls for one engine, the same ones each time.
type script struct {
	t      testing.TB
	engine string
	source *calltest.Source
}

func newScript(t testing.TB, engine string) script { return script{t, engine, calltest.New(engine, 1)} }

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
		if *writeEdition > 0 {
			return append(s.table(cluster, 20*n), s.randomUpdates(cluster, n)...)
		}
	}
	return s.randomUpdates(cluster, n)
}

// tableRow returns a row of a table with a number that depends on it nonlinearly.
func tableRow(i int) (row []any, y float64) {
	a, b := float64(i*37%101)/50-1, float64(i*53%89)/44-1
	texts := [][]string{{"color", []string{"red", "green", "blue"}[i%3]}, {"day", fmt.Sprintf("2026-03-%02d", 1+i%28)}}
	return []any{texts, [][]any{{"a", a + 1e-3}, {"b", b + 1e-3}}, []any{}}, math.Sin(4*a)*b + float64(i%3)*a + 1e-3
}

// table returns a call that trains a classifier or regression with enough rows for its network.
func (s script) table(cluster string, rows int) []exchange {
	var examples [][]any
	for i := range rows {
		row, y := tableRow(i)
		examples = append(examples, []any{y, row})
		if s.engine == "classifier" {
			examples[i][0] = strconv.FormatBool(y > 0)
		}
	}
	return []exchange{newExchange(s.t, "train", cluster, examples)}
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
	if method := map[string]string{"classifier": "classify", "regression": "estimate"}[s.engine]; method != "" && *writeEdition > 0 {
		for i := range 8 {
			row, _ := tableRow(1000 + i)
			calls = append(calls, newExchange(s.t, method, cluster, []any{row}))
		}
	}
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
