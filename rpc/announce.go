package rpc

import (
	"net"
	"sync"
	"time"
)

// This file lets a gateway (a proxy) tell a client that a slow query is in progress, so that the client need not hedge
// it, that is, send it to a second gateway. As the signal, the gateway sends the first byte of the reply early; that
// byte is the same for all results. The protocol thus needs no new message, and the byte also proves that the call's
// own connection works.

// Announce sends the first byte of the reply ahead of the rest, which shows the client that its call is in progress. It
// must not be called during or after Send or Fail.
//
// It does nothing if the byte has been sent already, or an earlier call of the connection is unanswered. It also does
// nothing unless the caller's host has recently sent a health probe (see HandleProbe), as hedging clients do.
func (r *Reply) Announce(b *Batch) {
	a := r.a
	if a.c.isInMemory || !a.c.s.probers.has(a.c.nc.RemoteAddr()) {
		return
	}

	a.mu.Lock()
	due := r == a.head && r.bytesSentEarly == 0
	if due {
		a.queueNextReplyHeaderByte()
	}
	a.mu.Unlock()

	if due {
		b.add(a)
	}
}

// Announced reports whether exactly one call is in flight, and the server has sent the first byte of its reply with
// Reply.Announce.
func (c *Client) Announced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state == stateOpen && c.awaitedResponses == 1 && c.partialResponseBytes.Load() == 1
}

const (
	// proberRetention is how long a host is remembered after its last probe. Clients send four probes a second while a
	// call waits.
	proberRetention = 2 * time.Second
	// maxProbers bounds the hosts that are remembered.
	maxProbers = 4096
)

// probingHosts is the set of hosts that have recently sent a health probe, as all hedging clients do. Only they get the
// first byte of a reply in advance (see Reply.Announce). Other clients gain nothing from that, and a simple one may
// expect a short reply to arrive in one piece.
type probingHosts struct {
	mu              sync.Mutex
	lastProbeByHost map[string]time.Time
}

func (p *probingHosts) add(client net.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Bound the map by emptying it when it is full. A host that still waits for a reply will send another probe, and so
	// be added again.
	if p.lastProbeByHost == nil || len(p.lastProbeByHost) == maxProbers {
		p.lastProbeByHost = map[string]time.Time{}
	}
	p.lastProbeByHost[hostOfClient(client)] = time.Now()
}

func (p *probingHosts) has(client net.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.lastProbeByHost[hostOfClient(client)]) < proberRetention
}

func hostOfClient(client net.Addr) string {
	// The error is ignored, so all clients whose address has no port count as one host.
	host, _, _ := net.SplitHostPort(client.String())
	return host
}
