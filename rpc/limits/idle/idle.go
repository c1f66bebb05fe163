// Package idle has the time limits that keep a call from racing with a server's idle timeout. The server does not
// execute such a call, but the client cannot know that, and so cannot retry an update.
package idle

import (
	"crypto/tls"
	"time"
)

const (
	// Relayed is the shortest idle timeout of a connection from a proxy or another server, whatever --timeout says.
	Relayed = 10 * time.Second

	// Plain is the limit for unencrypted connections. It is well below one second, the shortest --timeout.
	// The original's servers apply that to all connections.
	Plain = 500 * time.Millisecond
)

// Limit returns how long a client may reuse an idle connection if it would like to do so for the wanted time.
// encrypt is the client's source of TLS configurations, and may be nil.
//
// Encrypted connections are kept longer, because they are expensive to replace, and never lead to the original's servers.
func Limit(wanted time.Duration, encrypt func() *tls.Config) time.Duration {
	if encrypt == nil || encrypt() == nil {
		return Plain
	}
	return min(wanted, Relayed/2)
}
