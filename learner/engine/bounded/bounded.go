// Package bounded is the contract between a server and an engine that stays within the memory limit by itself.
package bounded

import "errors"

// Engine is implemented by such engines.
type Engine interface {
	// Bound makes the model stay within some bytes, and returns a function that reports why it cannot (shared lock). The
	// result is nil if the configuration does not allow that. Bound is called before the engine is used.
	Bound(bytes uint64) (overflow func() error)
}

// ErrUnbounded is the overflow of a model that drops nothing, although its configuration allows that. The server then
// enforces the limit, as it does for other engines.
var ErrUnbounded = errors.New("the model does not bound itself")
