// Package fit lets a command learn how well the clusters of a model in its own process fit their points. That takes a pass
// over all points and centers, so servers do not offer it.
package fit

import "context"

// Receiver gets the mean silhouette of the points, from their distances to the centers.
type Receiver func(silhouette float64)

type key struct{}

// With returns the context for a call of get_k_center that also reports the fit. Only the method adaptive does that, and
// only if it has several clusters.
func With(ctx context.Context, r Receiver) context.Context { return context.WithValue(ctx, key{}, r) }

// From returns the receiver of a context, or nil.
func From(ctx context.Context) Receiver {
	if ctx == nil {
		return nil
	}
	r, _ := ctx.Value(key{}).(Receiver)
	return r
}
