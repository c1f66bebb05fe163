package engine

import (
	"context"
	"errors"
)

// Peers gives engines access to the other servers of a cluster, so that they can store each piece of data on the servers to
// which the hash ring assigns its key. The methods may wait for the network and must be called without the model lock,
// except for Owns, Generation and those of Ring, which never wait. The text of the errors that they return may be passed on to
// clients.
type Peers interface {
	Ring

	// NextID returns an id that is unique in the cluster. The first is 1. least is above the generated ids that the
	// engine has from before the call, as in a loaded model. The new id is at least that.
	NextID(ctx context.Context, least uint64) (uint64, error)

	// Owners returns the first n distinct servers for a key, or all if there are
	// fewer, in ring order. It is an error if the ring is empty.
	Owners(ctx context.Context, key []byte, n int) ([]Peer, error)

	// Owns reports whether this server is among the n owners of a key, according
	// to the last known ring. It never waits.
	Owns(key []byte, n int) bool

	// Generation returns a number that changes whenever the ring does, and 0 as long as no
	// ring is known.
	Generation() uint64

	// Call calls a method on another server and returns the result. It sends the cluster's name as the first argument,
	// followed by args.
	Call(ctx context.Context, to Peer, method string, args ...[]byte) ([]byte, error)
}

// Peer is a server of the cluster.
type Peer struct {
	// ID identifies the server, in the form ip_port. Rows use it to name their owners.
	ID string

	// Addr is its ip:port, as used in messages.
	Addr string

	// Self is set if it is this server.
	Self bool
}

// Alone implements Peers for an engine that works on a cluster server's model without being connected to the cluster, for
// example to replay that server's changes. It has no other servers and no ring.
type Alone struct{ Unrecorded }

var errNoOtherServers = errors.New("there are no other nodes")

// NextID implements Peers.
func (Alone) NextID(context.Context, uint64) (uint64, error) { return 0, errNoOtherServers }

// Owners implements Peers.
func (Alone) Owners(context.Context, []byte, int) ([]Peer, error) { return nil, errNoOtherServers }

// Owns implements Peers.
func (Alone) Owns([]byte, int) bool { return false }

// Generation implements Peers.
func (Alone) Generation() uint64 { return 0 }

// Call implements Peers.
func (Alone) Call(context.Context, Peer, string, ...[]byte) ([]byte, error) {
	return nil, errNoOtherServers
}
