//go:build !linux

package proxy

import (
	"syscall"
	"time"
)

// socketOptions sets no option, because only Linux can limit how long sent bytes may stay unacknowledged.
func socketOptions(time.Duration) func(network, address string, c syscall.RawConn) error { return nil }
