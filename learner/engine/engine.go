// Package engine defines the interface between a learner node and its engine:
// how calls reach the engine, and how its model is saved, loaded and mixed. An
// engine has no access to the network, the coordination service or the clock
// except through its Env.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package engine

import (
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Factory builds an engine from its parsed configuration. Errors are those of
// package config.
type Factory func(cfg *config.Value, env Env) (Engine, error)

// Env describes the node to its engine.
type Env struct {
	ID      string // this node's ip_port, the owner name in shared rows
	Cluster bool   // whether the model will be mixed with others
	Foreign bool   // whether some of these may be of the original, so that counts must be its
	Peers   Peers  // the other nodes; nil if not in a cluster
	Now     func() time.Time
	Log     *slog.Logger

	// Predicted, if set, receives each answer that a classifier or regression evaluates before it learns
	// the example: the label, or the value. Slow methods evaluate only some. The model is locked.
	// The examples of a call are then evaluated and learned one by one, in their order.
	Predicted func(label string, value float64)

	// VersionBefore, if set, returns the number of the model's last version that is not from after a time, or 0.
	VersionBefore func(time.Time) uint64

	// Clears returns how often the cluster's model was cleared or replaced (shared lock). It may be nil.
	Clears func() uint64

	// Combine is set for an engine that answers no calls, but makes a model for this node of those
	// that the nodes of another cluster have saved. Unpack is called with one after the other. It
	// adds the data that belong to this node, and replaces what all nodes share.
	Combine bool

	// RemoteConfig reports whether the configuration is from another host. It can then
	// only name files that all users of this machine can read: who writes it could find
	// out what is in them.
	RemoteConfig bool
}

// Owns reports whether this node stores the data of a key, of which there are some copies. A
// standalone node stores all.
func (e *Env) Owns(key []byte, copies int) bool { return e.Peers == nil || e.Peers.Owns(key, copies) }

// Engine is a model with the methods that clients call on it. Unless stated
// otherwise, its methods are called with the model lock held, in the mode given
// in parentheses.
type Engine interface {
	// Handlers returns the handler of every method that the service table
	// declares for this engine.
	Handlers() map[string]Handler

	// Pack appends MODEL, the engine's part of a model file (shared lock).
	Pack(b []byte) []byte

	// Unpack decodes a MODEL without changing the current one; it is called
	// without the lock. The returned commit function replaces the current model
	// (exclusive lock) and cannot fail.
	Unpack(r *mpack.Reader, from Source) (commit func(), err error)

	// Status reports the engine's own keys of get_status (shared lock).
	Status(set func(key, value string))

	// Mixables returns what MIX exchanges, in the order of the payloads. It
	// always returns the same slice.
	Mixables() []Mixable
}

// Source is the origin of a model passed to Unpack.
type Source int

const (
	// FromFile is a model saved by this or another node. Unpack takes over
	// everything in it.
	FromFile Source = iota
	// FromPeer is a model that a running peer has sent to a node that joins.
	// Unpack drops what the peer has not mixed yet, because the peer will share
	// that itself.
	FromPeer
)

// Keeper is an Engine that keeps all that this node has learned when it takes over the model of a
// peer, of which it only needs a part.
type Keeper interface {
	KeepsOwn()
}

// Mixable is a part of a model that nodes share by linear MIX. The mixer never
// calls Diff and Put of a node's mixables concurrently.
type Mixable interface {
	// Diff appends what this node has learned since the last MIX and marks it
	// as sent (shared lock, so it must not change anything that handlers read).
	Diff(b []byte) []byte

	// NewFold returns an empty accumulator of diffs, which does not access the
	// model and needs no lock.
	NewFold() Fold

	// Put applies a folded diff (exclusive lock). What was sent is dropped;
	// what was learned since stays for the next MIX. If the versions of diff
	// and model differ, Put changes nothing and returns false.
	Put(r *mpack.Reader) (ok bool, err error)

	// Version returns the number of diffs that have been put, for the log.
	Version() uint64
}

// Requeuer is a Mixable whose Put drops what Diff has sent. If that is not part
// of the diff that is about to be put, because it arrived too late or was not
// valid, the mixer calls Requeue first.
type Requeuer interface {
	// Requeue marks what was sent as unsent, so that Put leaves all of it for
	// the next MIX (exclusive lock).
	Requeue()
}

// Compact is implemented by mixables, and by their folds, that also have a smaller format for
// diffs. Put and Add read both.
type Compact interface {
	// AppendCompact is like Diff or Append, in the smaller format.
	AppendCompact(b []byte) []byte
}

// Fold accumulates the diffs of the nodes of one MIX.
type Fold interface {
	// Add folds in the next node's diff, in the order of the nodes. The diff is
	// only valid during the call.
	Add(diff *mpack.Reader) error
	// Append appends the accumulated diff.
	Append(b []byte) []byte
}

// Pusher is a Mixable that push mixers can exchange, too.
type Pusher interface {
	// PullArgument appends a description of what this node has received so far
	// (shared lock).
	PullArgument(b []byte) []byte
	// Pull appends what the sender of the argument lacks (shared lock).
	Pull(argument *mpack.Reader, b []byte) ([]byte, error)
	// Push applies what a peer sent (exclusive lock).
	Push(diff *mpack.Reader) error
}
