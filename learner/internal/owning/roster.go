package owning

import "github.com/jubatus/jubatus-go/learner/engine"

// Roster is an optional interface of engine.Peers, for engines that count the copies of their data.
type Roster interface {
	// Members returns the number of servers in the manifest's roster, including those that are
	// away, or 0 if the ring is not recorded.
	Members() int
	// Collected reports whether this server and those with some ids, which are all members but one,
	// have collected their copies of that one's data. It is true if the ring is not recorded.
	Collected(others []string) bool
	// Direct reports whether a call with a cluster's name is known to come from a client that
	// calls only this server.
	Direct(name []byte) bool
}

// Members is like Roster.Members for any peers.
func Members(peers engine.Peers) int {
	if r, ok := peers.(Roster); ok {
		return r.Members()
	}
	return 0
}

// Collected is like Roster.Collected for any peers.
func Collected(peers engine.Peers, others []string) bool {
	r, ok := peers.(Roster)
	return !ok || r.Collected(others)
}

// Direct is like Roster.Direct for any peers.
func Direct(peers engine.Peers, c *engine.Call) bool {
	r, ok := peers.(Roster)
	return ok && r.Direct(c.Name)
}
