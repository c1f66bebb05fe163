package rpc

import (
	"net"
	"time"
)

// writeDeadline manages the write deadline of a connection. It only updates the deadline occasionally, to save the
// cost, so a write may take at least the timeout and at most twice that.
type writeDeadline struct {
	timeout time.Duration
	until   time.Time
}

func (d *writeDeadline) extend(nc net.Conn) {
	now := time.Now()
	if d.until.Sub(now) < d.timeout {
		d.until = now.Add(2 * d.timeout)
		nc.SetWriteDeadline(d.until)
	}
}

// TransferTime returns how long it may take to transfer n bytes: a second per MiB. Calls of
// a Client have this time in addition to their timeout, for requests that are not sent yet
// and for what has arrived of a response.
func TransferTime(n int) time.Duration { return time.Duration(n>>16) * (time.Second / 16) }
