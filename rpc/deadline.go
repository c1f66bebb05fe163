package rpc

import (
	"net"
	"time"
)

// writeDeadline manages the write deadline of a connection. Setting a deadline for every write would be costly, so it
// is only moved occasionally. A blocked write therefore fails after between one and two times the timeout.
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

// TransferTime returns how long it may take to transfer n bytes: a second per MiB. A Client extends the timeout of a
// call by the transfer time of the requests that it has not sent yet, and by that of the bytes that have arrived of an
// incomplete response.
func TransferTime(n int) time.Duration { return time.Duration(n>>16) * (time.Second / 16) }
