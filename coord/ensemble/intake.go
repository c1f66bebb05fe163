package ensemble

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/time/rate"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// This file limits what clients write.

const (
	// writeBurst is how many bytes a host may write at once, and writeRate how many per second after that. A large
	// cluster writes some megabytes when all its processes start.
	writeBurst = 16 << 20
	writeRate  = 4 << 20

	// maxWriteDelay is the longest time for which the rate limit delays a write; a write that would have to wait longer
	// is refused. It is less than the time after which clients try another member.
	maxWriteDelay = time.Second

	// maxTrackedHosts is how many hosts a writeLimiter tracks before it forgets the idle ones.
	maxTrackedHosts = 1000
)

// A writeLimiter limits the rate at which each host writes. The zero value is ready to use.
type writeLimiter struct {
	mu    sync.Mutex
	hosts map[netip.Addr]*rate.Limiter
}

// waitForWriteAllowance waits until host may write the given number of bytes. It returns an error if that would take
// longer than maxWriteDelay. The delay of a small write is reduced by maxWriteDelay, so that it does not wait behind
// large ones.
func (w *writeLimiter) waitForWriteAllowance(ctx context.Context, host netip.Addr, bytes int) error {
	r := w.rateLimiterForHost(host).ReserveN(time.Now(), bytes)
	delay := r.Delay()
	if bytes <= maxSmallWriteBytes {
		delay -= maxWriteDelay
	}
	if delay <= 0 {
		return nil
	}
	if delay > maxWriteDelay {
		r.Cancel()
		return status.Errorf(codes.ResourceExhausted,
			"%s writes too much to the cluster's coordination: more than %d MB per second", host, writeRate>>20)
	}
	select {
	case <-time.After(delay):
		return nil
	case <-ctx.Done():
		r.Cancel()
		return status.FromContextError(ctx.Err()).Err()
	}
}

func (w *writeLimiter) rateLimiterForHost(host netip.Addr) *rate.Limiter {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.hosts[host]
	if l != nil {
		return l
	}
	if len(w.hosts) >= maxTrackedHosts {
		for host, l := range w.hosts {
			if l.Tokens() >= writeBurst {
				delete(w.hosts, host)
			}
		}
	}
	if w.hosts == nil {
		w.hosts = make(map[netip.Addr]*rate.Limiter)
	}
	l = rate.NewLimiter(writeRate, writeBurst)
	w.hosts[host] = l
	return l
}

// ipAddressOf returns the IP address of a connection's other end.
func ipAddressOf(from net.Addr) netip.Addr {
	if node, ok := from.(authenticatedAddr); ok {
		from = node.Addr
	}
	addr, ok := from.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	return addr.AddrPort().Addr().Unmap().WithZone("")
}

// mayAddData reports whether a request may create or replace keys, or create a
// lease.
func mayAddData(req any) bool {
	switch r := req.(type) {
	case *pb.PutRequest, *pb.LeaseGrantRequest:
		return true
	case *pb.TxnRequest:
		return slices.ContainsFunc(slices.Concat(r.GetSuccess(), r.GetFailure()), func(op *pb.RequestOp) bool {
			return op.GetRequestPut() != nil || op.GetRequestTxn() != nil && mayAddData(op.GetRequestTxn())
		})
	}
	return false
}
