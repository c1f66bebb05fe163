// Package export lets a command receive the file of a model in its own process, to write it where it wants.
// The method save would choose a name that the models of other processes share.
package export

import "context"

// Receiver gets the two parts of a model file. They are only valid until it returns.
type Receiver func(head, model []byte)

type key struct{}

// With returns the context for a call of save that passes the file to a receiver instead of writing it.
func With(ctx context.Context, r Receiver) context.Context { return context.WithValue(ctx, key{}, r) }

// From returns the receiver of a context, or nil.
func From(ctx context.Context) Receiver {
	r, _ := ctx.Value(key{}).(Receiver)
	return r
}
