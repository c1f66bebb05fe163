package owning

import "github.com/jubatus/jubatus-go/learner/engine"

// Roster is an optional interface of engine.Peers, for engines that count the copies of their data.
type Roster interface {
	// Identify returns the id of a server that has answered, and whether the roster lists it. stated is the id in
	// its answer. If that is empty, the server is taken for the member with its address. listed is true if the ring
	// is not recorded.
	Identify(server engine.Peer, stated string) (id string, listed bool)
	// Members returns the number of servers in the manifest's roster, including those that are
	// away, or 0 if the ring is not recorded.
	Members() int
	// Covered reports whether this server and the members with some ids have copies of the data of all
	// remaining members. It is true if the ring is not recorded.
	Covered(others []string) bool
	// Machine returns the name of a server's machine, or "" if the ring does not record it.
	Machine(of engine.Peer) string
	// Direct reports whether a call with a cluster's name is known to come from a client that
	// calls only this server.
	Direct(name []byte) bool
}

// ServerID returns the id of this server's state directory, or "" if the server supports no manifests. The id must not
// change while the server runs, because a clustering's journal is replayed with the one in the last checkpoint.
func ServerID(peers engine.Peers) string {
	if p, ok := peers.(interface{ ServerID() string }); ok {
		return p.ServerID()
	}
	return ""
}

// Identify is like Roster.Identify for any peers.
func Identify(peers engine.Peers, server engine.Peer, stated string) (id string, listed bool) {
	if r, ok := peers.(Roster); ok {
		return r.Identify(server, stated)
	}
	return stated, true
}

// Members is like Roster.Members for any peers.
func Members(peers engine.Peers) int {
	if r, ok := peers.(Roster); ok {
		return r.Members()
	}
	return 0
}

// Covered is like Roster.Covered for any peers.
func Covered(peers engine.Peers, others []string) bool {
	r, ok := peers.(Roster)
	return !ok || r.Covered(others)
}

// Machine is like Roster.Machine for any peers.
func Machine(peers engine.Peers, of engine.Peer) string {
	if r, ok := peers.(Roster); ok {
		return r.Machine(of)
	}
	return ""
}

// Machines returns the number of different machines that some servers are known to be on.
func Machines(peers engine.Peers, servers ...engine.Peer) int {
	names := map[string]bool{}
	for _, server := range servers {
		names[Machine(peers, server)] = true
	}
	delete(names, "")
	return len(names)
}

// Direct is like Roster.Direct for any peers.
func Direct(peers engine.Peers, c *engine.Call) bool {
	r, ok := peers.(Roster)
	return ok && r.Direct(c.Name)
}
