package fleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

// RequestLimit is how long a command waits for one answer.
const RequestLimit = 10 * time.Second

// Bounded is a coordinator for commands. Its requests fail after RequestLimit, instead of waiting until
// the service answers again.
type Bounded struct{ coord.Coordinator }

func bounded[T any](ctx context.Context, request func(context.Context) (T, error)) (T, error) {
	limited, cancel := context.WithTimeout(ctx, RequestLimit)
	defer cancel()
	result, err := request(limited)
	if err != nil && ctx.Err() == nil && errors.Is(limited.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("the coordination service does not answer: %w", err)
	}
	return result, err
}

// Get implements coord.Coordinator.
func (b Bounded) Get(ctx context.Context, path string) (coord.Node, error) {
	return bounded(ctx, func(ctx context.Context) (coord.Node, error) { return b.Coordinator.Get(ctx, path) })
}

// Replace implements coord.Coordinator.
func (b Bounded) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	return bounded(ctx, func(ctx context.Context) (int64, error) { return b.Coordinator.Replace(ctx, path, data, version) })
}

// Create implements coord.Coordinator.
func (b Bounded) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	return bounded(ctx, func(ctx context.Context) (string, error) { return b.Coordinator.Create(ctx, path, data, kind) })
}

// Children implements coord.Coordinator.
func (b Bounded) Children(ctx context.Context, path string) ([]string, error) {
	return bounded(ctx, func(ctx context.Context) ([]string, error) { return b.Coordinator.Children(ctx, path) })
}

// List implements coord.Coordinator.
func (b Bounded) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	return bounded(ctx, func(ctx context.Context) ([]coord.Child, error) { return b.Coordinator.List(ctx, path, known) })
}

// ReadTrees implements coord.TreeReader.
func (b Bounded) ReadTrees(ctx context.Context, withData, namesOnly []string) (map[string]coord.Node, error) {
	return bounded(ctx, func(ctx context.Context) (map[string]coord.Node, error) {
		return coord.ReadTrees(ctx, b.Coordinator, withData, namesOnly)
	})
}
