package engine

import (
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Factory builds an engine from its parsed configuration cfg. It reports an invalid configuration with the error types
// of package config.
type Factory func(cfg *config.Value, env Env) (Engine, error)

// Env describes the server to its engine.
type Env struct {
	// ID identifies this server, in the form ip_port. Rows that are shared with other servers use it to name their owner.
	ID string

	// Cluster is set if the model will be mixed with those of other servers.
	Cluster bool

	// LinearMixer is set if the cluster mixes by linear MIX, and not with a push mixer.
	LinearMixer bool

	// CompatibilityMode is set if some servers of the cluster may run the original C++ Jubatus. The engine must then keep its
	// counts, such as the document frequencies of features, in the same way as the original.
	CompatibilityMode bool

	// Peers gives access to the other servers. It is nil outside a cluster.
	Peers Peers
	Now   func() time.Time
	Log   *slog.Logger

	// Predicted, if set, receives the label or value that a classifier or regression predicts for an example before
	// learning that example. Slow learning methods predict only some examples. The engine holds the model's lock when
	// it calls Predicted. If Predicted is set, the engine evaluates and learns the examples of a call one by one, in
	// order.
	Predicted func(label string, value float64)

	// VersionBefore, if set, returns the number of the model's newest archived version that was made at or before the
	// given time, or 0.
	VersionBefore func(time.Time) uint64

	// Epoch returns how often the cluster's model was cleared or replaced. The function may be nil. Its caller must
	// hold the model's lock, at least for reading.
	Epoch func() uint64

	// Combine is set for an engine that answers no calls, but builds this server's model from the models that the servers
	// of another cluster have saved. Unpack is then called with each of these models. From each, the engine adds the
	// data that belong to this server, and takes over the part that all servers share in place of its own.
	Combine bool

	// RemoteConfig is set if the configuration comes from another host. The configuration may then only name files that
	// all users of this machine can read, because its author could use the engine to find out what the named files
	// contain.
	RemoteConfig bool
}

// Owns reports whether this server stores the data of key, given that the cluster stores each key on as many servers as the
// parameter copies says. A standalone server stores all keys.
func (e *Env) Owns(key []byte, copies int) bool { return e.Peers == nil || e.Peers.Owns(key, copies) }

// Engine is a model with the methods that clients call on it. Unless stated
// otherwise, its methods are called with the model lock held, in the mode given
// in parentheses.
type Engine interface {
	// Handlers returns the handler of every method that the service table
	// declares for this engine.
	Handlers() map[string]Handler

	// Pack appends the engine's part of a model file to b (shared lock).
	Pack(b []byte) []byte

	// Unpack decodes what Pack wrote, without changing the current model; it is called without the lock. The returned
	// commit function replaces the current model (exclusive lock) and cannot fail.
	Unpack(r *mpack.Reader, from Source) (commit func(), err error)

	// Status reports the engine's own keys of get_status (shared lock).
	Status(set func(key, value string))

	// Mixables returns the parts of the model that MIX exchanges, in the order in which their diffs appear in a MIX
	// message. It always returns the same slice.
	Mixables() []Mixable
}

// Source is the origin of a model passed to Unpack.
type Source int

const (
	// FromFile is a model saved by this or another server. Unpack takes over
	// everything in it.
	FromFile Source = iota
	// FromPeer is a model that a running peer has sent to a server that joins.
	// Unpack drops what the peer has not mixed yet, because the peer will share
	// that itself.
	FromPeer
)
