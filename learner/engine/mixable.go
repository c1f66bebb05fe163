package engine

import "github.com/jubatus/jubatus-go/rpc/mpack"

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

// Dense marks a Mixable whose large diffs are not worth compressing.
type Dense interface{ Dense() }

// Withholder is a Mixable that may leave changes out of its diffs while updates keep coming.
type Withholder interface {
	// HeldBack reports whether a server may have learned more than its last diff had (shared lock).
	HeldBack() bool
}

// Converging is a Mixable whose copies can need several rounds of MIX to agree.
type Converging interface {
	// Unsettled reports whether another MIX would help, even without further updates (shared lock).
	Unsettled() bool
}

// VersionResetter is a Mixable whose version survives a clear.
type VersionResetter interface {
	// ResetVersion sets the version to 0 when an epoch begins (exclusive lock).
	ResetVersion()
}
