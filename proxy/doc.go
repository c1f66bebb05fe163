// Package proxy makes the servers of one service type look like a single
// server. It forwards every call to the servers that the service table
// specifies, and combines their responses into one.
//
// [Proxy] is the only type that callers need. Inside, a cluster caches the servers of one model, a backend tracks the health of
// one server, and a call is one request on its way to some of them.
//
// A random method is forwarded to an active server of the cluster that the call
// names: the less loaded of two random ones. A broadcast method is forwarded to
// all of them, and a hashed method to those that the hash ring assigns to the
// call's key. Params are forwarded as the bytes received, and so are results that
// do not have to be combined. A gateway is a proxy for all types: it finds the type of
// a call by the cluster's name, or by a name of the form TYPE/NAME.
//
// The examples, predictions and queries of a recommended model are an exception to random routing. They go to the
// model's learning server (learning.go), unless surveys of the servers' load (survey.go) show that they are too many
// for one server (demand.go). Even then, the updates of one connection stay together (source.go).
//
// A few methods have special cases. The proxy answers get_proxy_status itself, and asks
// all healthy servers for the skew in get_columns (skew.go). With a challenger, train,
// predict, label and clear have rules of their own (challenger.go).
//
// A model of "jubatus up" can have a challenger, which gets a copy of each update
// after the client has its answer. Calls wait while a rollback or a load replaces
// their model.
//
// # Rounds
//
// The hardest part is a hashed update in a cluster that keeps two copies of each key. Its owners are listed in the cluster's
// manifest. The proxy caches that as a placement, and stamps each call with its version. Servers refuse a call with an older
// stamp, so a proxy can never write by an outdated ring, even if it has lost the coordination service.
//
// Such a request proceeds in rounds (rounds.go). Each round calls the servers that have yet to execute it, and usually the first
// one is enough. After a refusal, the proxy fetches the manifest from that server and plans again. If an owner cannot be reached,
// the next server on the ring stands in for it. This is a bypass (bypass.go): the proxy tells the bypassed owner, directly or through
// the manifest, that it must catch up before it answers reads again.
//
// # Servers that fail
//
// A proxy notices that a server has failed some seconds before the coordination service does. Clients need not wait for
// that: if a connection is refused or lost, a call that only reads, or that was certainly not sent, is retried on
// another server. The failed server is avoided until a probe reaches it or it registers again. A broadcast has to reach
// all servers, so it fails if any of them fails.
//
// A server that hangs, or whose host is disconnected, loses no connections. If
// a server takes much longer than usual for a call that only reads, another one
// is called, too, and the first response is used. This adds at most 5 % to the
// calls. If a server answers nothing for a while, the proxy probes it, and avoids
// it if it does not answer that either. Servers answer probes whatever they are
// doing, so long calls do not look like failures. Updates are never sent twice:
// those that such a server had received wait for it until they time out.
//
// Servers are asked to drop a call that only reads when its response is no longer
// needed: another server has answered, or the client has disconnected.
//
// # Cost
//
// The goroutine that reads a client's calls also writes them to the servers' connections, and the goroutine that reads
// a server's responses also writes them to the clients' connections, with one write for everything that was read. Calls
// from one client to one server share a connection and keep their order, except those that are retried. Responses are
// sent in the order of the calls.
package proxy
