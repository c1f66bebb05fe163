package bench

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// operation is a method with generated arguments.
type operation struct {
	method string
	args   func(g *generator) []any // generates the arguments that follow the cluster's name
	bulk   bool                     // whether a call carries several datums
	extra  bool                     // whether the method is only called when the user names it
}

// invoke calls a method of the server.
type invoke func(method string, args ...any) (result []byte, err error)

// engine is how a type of server is typically used.
type engine struct {
	setup      func(g *generator, do invoke) error // runs before all other calls; may be nil
	operations []operation
}

// engines maps each type of server to its typical use.
var engines = map[string]engine{
	"anomaly": {operations: []operation{
		{method: "add", args: func(g *generator) []any { return []any{g.any()} }},
		{method: "calc_score", args: func(g *generator) []any { return []any{g.any()} }},
		{method: "add_bulk", args: anyList, bulk: true, extra: true},
	}},
	"bandit": {
		setup: func(g *generator, do invoke) error {
			return g.each(func(name string) error { return second(do("register_arm", name)) })
		},
		operations: []operation{
			{method: "select_arm", args: func(g *generator) []any { return []any{g.row()} }},
			{method: "register_reward", args: func(g *generator) []any { return []any{g.row(), g.name(), float64(g.random.IntN(2))} }},
			{method: "get_arm_info", args: func(g *generator) []any { return []any{g.row()} }},
		},
	},
	"burst": {
		setup: func(g *generator, do invoke) error {
			return g.each(func(name string) error { return second(do("add_keyword", []any{name, 2.0, 1.0})) })
		},
		operations: []operation{
			{method: "add_documents", args: func(g *generator) []any {
				return g.list(func() any { return []any{g.position(), g.name() + " " + g.text(0)} })
			}, bulk: true},
			{method: "get_result", args: func(g *generator) []any { return []any{g.name()} }},
		},
	},
	"classifier": {operations: []operation{
		{method: "train", args: func(g *generator) []any {
			return g.list(func() any {
				label := g.label()
				return []any{labelName(label), g.datum(label)}
			})
		}, bulk: true},
		{method: "classify", args: anyList, bulk: true},
	}},
	"clustering": {operations: []operation{
		{method: "push", args: func(g *generator) []any {
			return g.list(func() any { return []any{g.row(), g.any()} })
		}, bulk: true},
		{method: "get_nearest_center", args: func(g *generator) []any { return []any{g.any()} }},
	}},
	"graph": {
		setup: setupGraph,
		operations: []operation{
			{method: "create_edge", args: func(g *generator) []any {
				from := g.node()
				return []any{from, []any{map[string]string{}, from, g.node()}}
			}},
			{method: "get_centrality", args: func(g *generator) []any { return []any{g.node(), 0, everything} }},
			{method: "get_shortest_path", args: func(g *generator) []any {
				return []any{[]any{g.node(), g.node(), 10, everything}}
			}},
		},
	},
	"nearest_neighbor": {operations: []operation{
		{method: "set_row", args: func(g *generator) []any { return []any{g.row(), g.any()} }},
		{method: "similar_row_from_datum", args: func(g *generator) []any { return []any{g.any(), similar} }},
	}},
	"recommender": {operations: []operation{
		{method: "update_row", args: func(g *generator) []any { return []any{g.row(), g.any()} }},
		{method: "similar_row_from_datum", args: func(g *generator) []any { return []any{g.any(), similar} }},
	}},
	"regression": {operations: []operation{
		{method: "train", args: func(g *generator) []any {
			return g.list(func() any {
				label := g.label()
				return []any{float64(label), g.datum(label)}
			})
		}, bulk: true},
		{method: "estimate", args: anyList, bulk: true},
	}},
	"stat": {
		setup: func(g *generator, do invoke) error {
			return g.each(func(name string) error { return second(do("push", name, 1.0)) })
		},
		operations: []operation{
			{method: "push", args: func(g *generator) []any { return []any{g.name(), g.random.NormFloat64()} }},
			{method: "stddev", args: func(g *generator) []any { return []any{g.name()} }},
		},
	},
	"weight": {operations: []operation{
		{method: "update", args: func(g *generator) []any { return []any{g.any()} }},
		{method: "calc_weight", args: func(g *generator) []any { return []any{g.any()} }},
	}},
}

// everything is a query for a whole graph.
var everything = []any{[]any{}, []any{}}

func anyList(g *generator) []any { return g.list(func() any { return g.any() }) }

func second(_ []byte, err error) error { return err }

// setupGraph creates nodes, whose ids the server chooses, and some edges.
func setupGraph(g *generator, do invoke) error {
	for range graphNodes {
		id, err := do("create_node")
		if err != nil {
			return err
		}
		r := mpack.NewReader(id)
		name, err := r.String()
		if err != nil {
			return fmt.Errorf("create_node: %w", err)
		}
		g.nodes = append(g.nodes, name)
	}
	for i, from := range g.nodes {
		for _, to := range []string{g.nodes[(i+1)%graphNodes], g.node()} {
			if _, err := do("create_edge", from, []any{map[string]string{}, from, to}); err != nil {
				return err
			}
		}
	}
	for _, method := range []string{"add_centrality_query", "add_shortest_path_query"} {
		if _, err := do(method, everything); err != nil {
			return err
		}
	}
	return second(do("update_index"))
}
