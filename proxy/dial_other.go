//go:build !linux

package proxy

import (
	"syscall"
	"time"
)

// socketOptions does not change new sockets, because only Linux supports a limit for
// acknowledgments.
func socketOptions(time.Duration) func(network, address string, c syscall.RawConn) error { return nil }
