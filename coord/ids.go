package coord

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
)

// idData is what NextID writes to the id generator's node. The content is irrelevant, because the node's version is the
// id.
var idData = []byte("dummy\x00")

// ID returns a random text that identifies a cluster, and creates it on the first call. It differs even between
// clusters with the same name in different coordination services. Prepare must have been called.
func ID(ctx context.Context, c Coordinator, typ, name string) (string, error) {
	path := IDPath(typ, name)
	_, err := c.Create(ctx, path, []byte(rand.Text()), Persistent)
	var node Node
	if err == nil || errors.Is(err, ErrExists) {
		node, err = c.Get(ctx, path)
	}
	if err != nil {
		return "", fmt.Errorf("identify the cluster: %w", err)
	}
	return string(node.Data), nil
}

// CreateIDGenerator creates the node whose version NextID increments. The node
// stays when the cluster's servers stop, so that later ids are larger.
func CreateIDGenerator(ctx context.Context, c Coordinator, typ, name string) error {
	if err := CreateDirs(ctx, c, IDGeneratorPath(typ, name)); err != nil {
		return fmt.Errorf("Failed to create global id generator: %w", err)
	}
	return nil
}

// NextID returns the generator's next number. The first is 1. If there is no generator, the error wraps ErrNoNode. Servers
// use IDs, which also copes with a generator that has gone back.
func NextID(ctx context.Context, c Coordinator, typ, name string) (uint64, error) {
	version, err := c.Set(ctx, IDGeneratorPath(typ, name), idData)
	if err != nil {
		return 0, fmt.Errorf("Failed to create id: %w", err)
	}
	return uint64(version), nil
}
