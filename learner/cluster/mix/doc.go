// Package mix shares what the servers of a cluster have learned. [New] returns the [Mixer] of one server.
// Backup tools use a [Client].
//
// The linear mixer combines what all servers have learned since the last MIX into one diff. In every round, the server that holds
// the cluster's lock is the master: it collects the servers' diffs (get_diff), combines them in the order of the servers, and sends
// the result to all servers (put_diff). The master's side is in round.go, and each server's side in participant.go. A master can keep
// the lock from one round to the next; see tenure.go.
//
// The push mixers (random, broadcast, skip) have no master: every server exchanges rows with peers that it chooses. This works only
// for models that consist of rows of a table.
//
// # Rounds that fail
//
// The hard part is that a diff only fits the model from which it was made, and any server can miss a result, or its master can
// fail halfway through sending one. So diffs and results carry the version of their model (origin.go). A master combines only
// the diffs of the newest version, and a server applies only a result that continues its own. A server that finds itself behind stops
// being active, so that proxies no longer call it. It copies the whole model of another server (get_model), and replays its
// unshared updates from its journal. Which models may take part at all is decided by learner/cluster/member, which follows
// the cluster's manifest.
//
// Decisions are made by pure functions (schedule.go, origin.go, fold.go, tenure_rules.go, choose_peers.go). The other files carry
// them out with packages rpc and coord. The messages have the original's format, so servers of both implementations can mix with
// each other. So do log lines that scripts look for; in these, "ZooKeeper" means any coordination service.
package mix
