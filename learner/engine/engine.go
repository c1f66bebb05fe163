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

// Keeper marks an Engine that, when it loads a peer's model, takes only the part that all servers share, and keeps this
// server's own data. The server therefore need not replay its own changes after loading a peer's model.
type Keeper interface {
	KeepsOwn()
}

// Deputy is a Keeper that can learn the updates of an absent server in its name. When that server returns with its own
// data, they replace what the deputy has shared.
type Deputy interface {
	// LearnFor attributes the following updates to the server with an id, or to this server again if that is empty. The
	// caller holds the exclusive lock.
	LearnFor(server string)
}

// Mixable is a part of a model that servers share by linear MIX, in which one server collects the diffs of all servers,
// merges them with a Fold, and sends the result to all. The mixer never calls Diff and Put of a server's mixables
// concurrently.
type Mixable interface {
	// Diff appends to b what this server has learned since the last MIX, and marks that as sent. The caller only holds
	// the shared lock, so Diff must not change anything that handlers read.
	Diff(b []byte) []byte

	// NewFold returns an empty accumulator of diffs, which does not access the
	// model and needs no lock.
	NewFold() Fold

	// Put applies a folded diff, the merged diffs of all servers (exclusive lock). It drops the local changes that Diff
	// has marked as sent, and keeps those learned since then for the next MIX. If the versions of the diff and the
	// model differ, Put changes nothing and returns false.
	Put(r *mpack.Reader) (ok bool, err error)

	// Version returns how many diffs Put has applied. The number is used in log messages.
	Version() uint64
}

// Requeuer is a Mixable that can send its last diff again. Put normally drops the changes that Diff has sent. If the
// folded diff lacks them, because they arrived too late or were not valid, the mixer calls Requeue before Put, so that
// they are not lost.
type Requeuer interface {
	// Requeue marks the changes that Diff has sent as unsent again, so that Put keeps all of them for the next MIX
	// (exclusive lock).
	Requeue()
}

// Supplemented is a Mixable whose diffs have a supplement: an object that travels apart from them, where a release that
// lacks it ignores it. Its Fold is a SupplementedFold.
//
// A result has a supplement only if all diffs had one. So the servers can rely on all of them getting it, and can change
// how they apply a result without differing during an upgrade, or in the replay of an earlier journal.
type Supplemented interface {
	// AppendSupplement appends the supplement of the diff that Diff has just appended.
	AppendSupplement(b []byte) []byte

	// PutSupplemented takes the place of Put for a result with a supplement.
	PutSupplemented(diff, supplement *mpack.Reader) (ok bool, err error)
}

// SupplementedFold is the Fold of a Supplemented mixable.
type SupplementedFold interface {
	// AddSupplemented takes the place of Add for a diff with a supplement.
	AddSupplemented(diff, supplement *mpack.Reader) error

	// AppendSupplement appends the supplement of the result.
	AppendSupplement(b []byte) []byte
}

// Compact is implemented by a Mixable that can also write its diffs in a second, smaller format, and by its Fold.
// Mixable.Put and Fold.Add then read both formats.
type Compact interface {
	// AppendCompact appends to b the same diff as Mixable.Diff or Fold.Append, but in the smaller format.
	AppendCompact(b []byte) []byte
}

// Fold accumulates the diffs of the servers of one MIX.
type Fold interface {
	// Add folds in the next server's diff, in the order of the servers. The diff is
	// only valid during the call.
	Add(diff *mpack.Reader) error
	// Append appends the accumulated diff.
	Append(b []byte) []byte
}

// Pusher is a Mixable that also works with push mixers, which exchange diffs between pairs of servers.
type Pusher interface {
	// PullArgument appends a description of what this server has received so far
	// (shared lock).
	PullArgument(b []byte) []byte
	// Pull appends to b what a peer lacks, given argument, the result of that peer's PullArgument (shared lock).
	Pull(argument *mpack.Reader, b []byte) ([]byte, error)
	// Push applies what a peer sent (exclusive lock).
	Push(diff *mpack.Reader) error
}
