package coord

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file reads parts of the coordination tree with one request, so that code which looks at each model does
// not need requests for each model.

// TreeReader is a Coordinator that can read whole subtrees.
type TreeReader interface {
	// ReadTrees returns the nodes at and below the given roots by path, as one consistent snapshot. Nodes under the roots in
	// namesOnly may lack their data. The error is errors.ErrUnsupported if the underlying coordinator is not a TreeReader.
	ReadTrees(ctx context.Context, withData, namesOnly []string) (map[string]Node, error)
}

// ReadTrees calls c.ReadTrees if c is a TreeReader, and otherwise returns errors.ErrUnsupported.
func ReadTrees(ctx context.Context, c Coordinator, withData, namesOnly []string) (map[string]Node, error) {
	if r, ok := c.(TreeReader); ok {
		return r.ReadTrees(ctx, withData, namesOnly)
	}
	return nil, errors.ErrUnsupported
}

// Snapshot returns a coordinator that answers reads at and below the given roots from an in-memory snapshot, and forwards all
// other calls to c. For the roots in namesOnly, only Children uses the snapshot. If c is not a TreeReader, Snapshot returns c.
func Snapshot(ctx context.Context, c Coordinator, withData, namesOnly []string) (Coordinator, error) {
	nodes, err := ReadTrees(ctx, c, withData, namesOnly)
	if errors.Is(err, errors.ErrUnsupported) {
		return c, nil
	}
	if err != nil {
		return nil, err
	}
	return &tree{Coordinator: c, withData: withData, namesOnly: namesOnly, nodes: nodes, children: index(nodes)}, nil
}

// index returns the names of the children of each path. As in etcd, a parent need not be a node.
func index(nodes map[string]Node) map[string]map[string]bool {
	children := map[string]map[string]bool{}
	for p := range nodes {
		for p != "/" {
			slash := strings.LastIndexByte(p, '/')
			parent, name := p[:max(slash, 1)], p[slash+1:]
			if children[parent] == nil {
				children[parent] = map[string]bool{}
			}
			children[parent][name] = true
			p = parent
		}
	}
	return children
}

// tree is the result of Snapshot. It never changes.
type tree struct {
	Coordinator
	withData, namesOnly []string

	nodes    map[string]Node
	children map[string]map[string]bool
}

// within reports whether path is at or below any of roots.
func within(path string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return path == root || strings.HasPrefix(path, root+"/") })
}

// Get implements Coordinator.
func (t *tree) Get(ctx context.Context, path string) (Node, error) {
	if !within(path, t.withData) {
		return t.Coordinator.Get(ctx, path)
	}
	node, exists := t.nodes[path]
	if !exists {
		return node, fmt.Errorf("get %s: %w", path, ErrNoNode)
	}
	return node, nil
}

// Children implements Coordinator.
func (t *tree) Children(ctx context.Context, path string) ([]string, error) {
	if !within(path, t.withData) && !within(path, t.namesOnly) {
		return t.Coordinator.Children(ctx, path)
	}
	return slices.Sorted(maps.Keys(t.children[path])), nil
}

// List implements Coordinator.
func (t *tree) List(ctx context.Context, path string, known func(string) bool) (children []Child, err error) {
	if !within(path, t.withData) {
		return t.Coordinator.List(ctx, path, known)
	}
	for _, name := range slices.Sorted(maps.Keys(t.children[path])) {
		children = append(children, Child{Name: name, Node: t.nodes[path+"/"+name]})
	}
	return children, nil
}
