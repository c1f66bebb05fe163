package engine

import "context"

// Ring is the part of Peers that describes a hash ring which the cluster's manifest records. Clusters on ZooKeeper have
// no such ring; see Unrecorded.
type Ring interface {
	// Recorded reports whether the ring is in the manifest. Every owner then collects its data from all members whenever
	// it gains keys.
	Recorded() bool

	// Releasing reports whether the anti-entropy pass to which ctx belongs may drop the data of other owners.
	Releasing(ctx context.Context) bool

	// Copies returns how many servers own each key.
	Copies() int

	// Share returns the keys of which this server is the first active owner.
	Share() Share

	// ServerID returns the id of this server's state directory, or "" if the server supports no manifests. The id must not
	// change while the server runs, because a clustering's journal is replayed with the one in the last checkpoint.
	ServerID() string

	// Identify returns the id of a server that has answered, and whether the roster lists it. stated is the id in its
	// answer. If that is empty, the server is taken for the member with its address.
	Identify(server Peer, stated string) (id string, listed bool)

	// Members returns the number of servers in the manifest's roster, including those that are away.
	Members() int

	// Covered reports whether this server and the members with the given ids have copies of the data of all remaining members.
	Covered(others []string) bool

	// Replicated reports whether an update of a key may be acknowledged once the given servers have it.
	Replicated(on ...Peer) bool

	// Machine returns the name of a server's machine, or "" if the ring does not record it.
	Machine(of Peer) string

	// Direct reports whether a call with this cluster name is known to come from a client that calls only this server.
	Direct(name []byte) bool

	// Strays reports, while models are combined (Env.Combine), whether Owns selects the copies that a model's server has kept
	// of other servers' keys. These come last.
	Strays() bool
}

// Unrecorded is the Ring of a cluster whose manifest records none.
type Unrecorded struct{}

func (Unrecorded) Recorded() bool                                { return false }
func (Unrecorded) Releasing(context.Context) bool                { return false }
func (Unrecorded) Copies() int                                   { return 0 }
func (Unrecorded) Share() Share                                  { return Share{} }
func (Unrecorded) ServerID() string                              { return "" }
func (Unrecorded) Identify(_ Peer, stated string) (string, bool) { return stated, true }
func (Unrecorded) Members() int                                  { return 0 }
func (Unrecorded) Covered([]string) bool                         { return true }
func (Unrecorded) Replicated(...Peer) bool                       { return true }
func (Unrecorded) Machine(Peer) string                           { return "" }
func (Unrecorded) Direct([]byte) bool                            { return false }
func (Unrecorded) Strays() bool                                  { return false }

// Recorded reports whether there are peers, and their ring is in the manifest.
func Recorded(peers Peers) bool { return peers != nil && peers.Recorded() }

// Doubled reports whether there are peers, and their ring gives each key two owners.
func Doubled(peers Peers) bool { return peers != nil && peers.Copies() > 1 }

// Machines returns the number of different machines that some servers are known to be on.
func Machines(ring Ring, servers ...Peer) int {
	names := map[string]bool{}
	for _, server := range servers {
		names[ring.Machine(server)] = true
	}
	delete(names, "")
	return len(names)
}

// Share is a server's part of the keys. The shares of all servers have each key once.
type Share struct {
	// Name is not empty, and differs between the shares of a server that may have different keys.
	Name string
	Has  func(key []byte) bool
}

// Keys says which keys a server owns under one ring.
type Keys interface {
	// Recorded reports whether the ring is in the manifest. Otherwise, the results of Owns mean nothing.
	Recorded() bool
	// Owns reports whether the server is among the first owners of a key.
	Owns(key []byte, copies int) bool
}

// PresentKeys returns the keys that a server owns at the moment of each call. peers may be nil.
func PresentKeys(peers Peers) Keys { return presentKeys{peers} }

type presentKeys struct{ Peers }

func (k presentKeys) Recorded() bool { return Recorded(k.Peers) }
