package sim

import "github.com/jubatus/jubatus-go/integration/testkit/goldentest"

// The graph's starter: an update is a named node with an edge to another one, which is deleted again.
func init() {
	engines = append(engines, engine{
		typ: "graph", variant: "starter", keyed: true,
		configs:  starters("graph", `{"edition":2,"method":"graph_wo_index","parameter":{"damping_factor":0.5}}`),
		updates:  []kind{{owned, createNamedEdge}},
		deletion: kind{owned, removeNamedEdge},
		read:     eachKey("there is no node", countNamedPaths),
	})

	// In this variant, an update is a node without edges, which is deleted again.
	nodes := engineOf("graph/starter")
	nodes.variant = "nodes"
	nodes.updates = []kind{by(owned, "update_node", func(id string) []any { return []any{id, map[string]string{}} })}
	nodes.deletion = by(owned, "remove_node", just)
	nodes.read = eachKey("there is no node", countNode)
	engines = append(engines, nodes)
}

func countNode(_ client, get getter, id string) (int64, error) {
	if _, err := get("get_node", id); err != nil {
		return 0, err
	}
	return 1, nil
}

func createNamedEdge(c client, id string) error {
	if _, err := c.get("update_node", id, map[string]string{"id": id}); err != nil {
		return err
	}
	edge, err := c.get("create_edge", id, []any{map[string]string{}, id, "after " + id})
	if err == nil {
		c.issued.Store(id, edge)
	}
	return err
}

func removeNamedEdge(c client, id string) error {
	edge, _ := c.issued.Load(id)
	_, err := c.get("remove_edge", id, edge)
	return err
}

// countNamedPaths returns the number of edges in the path that an update has made.
func countNamedPaths(_ client, get getter, id string) (int64, error) {
	path, err := get("get_shortest_path", []any{id, "after " + id, 0, []any{[]any{}, []any{}}})
	nodes, _ := path.(goldentest.List)
	return int64(max(len(nodes)-1, 0)), err
}
