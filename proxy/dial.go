package proxy

import (
	"context"
	"net"
	"time"
)

// newDialer returns a function that connects to servers. A connection is considered lost if the server's host does not
// acknowledge bytes within the timeout silence. A server may take long to answer a call, but the kernel of its host
// acknowledges bytes at once.
func newDialer(silence time.Duration) func(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3},
		Control:         socketOptions(silence),
	}
	return func(ctx context.Context, addr string) (net.Conn, error) { return d.DialContext(ctx, "tcp", addr) }
}
