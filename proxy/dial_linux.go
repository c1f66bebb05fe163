package proxy

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// socketOptions returns a net.Dialer.Control function that makes a connection fail if sent bytes stay unacknowledged
// for the duration silence.
func socketOptions(silence time.Duration) func(network, address string, c syscall.RawConn) error {
	return func(_, _ string, c syscall.RawConn) error {
		var failed error
		err := c.Control(func(fd uintptr) {
			failed = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(silence.Milliseconds()))
		})
		if err != nil {
			return err
		}
		return failed
	}
}
