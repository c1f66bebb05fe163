//go:build !linux

package account

import "net"

// Verify trusts every account, because no library without cgo finds the owner of a TCP socket on this system.
func Verify(net.Conn) error { return nil }
