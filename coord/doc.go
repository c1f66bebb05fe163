// Package coord coordinates the processes of a cluster. It provides a small
// tree of named nodes, like ZooKeeper's, and what is built on it: membership
// ([Presence] and [View]), the hash [Ring], the distributed [Lock], the
// configuration store and global ids.
//
// The service that stores the tree is behind the interface [Coordinator].
// Packages coord/etcd and coord/zookeeper implement it; everything else here
// works with any implementation. Running an ensemble of etcd members is left to
// package coord/ensemble.
//
// # Lost sessions
//
// The hardest part is that a process outlives its [Session]. An outage of the service
// can expire all sessions at once, and with them all ephemeral nodes, although no process
// has failed. A Presence therefore reconciles the tree with the nodes that its process
// wants, and creates them again in each new session. After an outage, a View keeps
// vanished nodes for one session timeout, so that proxies do not drop healthy servers. A Lock
// is lost with its session, so its holder checks [Lock.Held] before each protected step.
package coord
