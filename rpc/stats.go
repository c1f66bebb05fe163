package rpc

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/cpu"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stats are the counts of a Server since it was created.
type Stats struct {
	Connections int64  // connections that are open now
	Accepted    uint64 // connections accepted so far
	InFlight    int64  // calls that have not been answered yet
	Requests    uint64 // calls of known methods that have ended
	Unknown     uint64 // calls of unknown methods
	Failed      uint64 // how many of Requests ended with an error
	Rejected    uint64 // connections closed because of invalid messages
	Refused     uint64 // calls and connections refused by access control
	Panics      uint64
	Received    uint64 // bytes read from all connections
	Sent        uint64 // bytes written to all connections

	LargeRequests     uint64 // requests refused because of their size
	ExcessConnections uint64 // connections refused because there were too many
	MaxConnections    int
	CallTimeout       time.Duration // 0 means no limit
	Memory            budget.Stats  // memory for requests and replies
}

// serverCounters are the server's statistics. All processors write to them, so they are padded to keep them from
// sharing a cache line with fields that are only read (false sharing).
type serverCounters struct {
	_                                         cpu.CacheLinePad
	connections                               atomic.Int64
	accepted, requests, unknownMethod, failed atomic.Uint64
	closedForBadMessage, accessDenied, panics atomic.Uint64
	tooLargeRequests, excessConnections       atomic.Uint64
	received, sent                            atomic.Uint64
	disconnected, timedOut                    atomic.Uint64
	_                                         cpu.CacheLinePad
}

// Stats returns the server's statistics. Calls are counted when their replies are written. The byte counts include HTTP
// traffic.
func (s *Server) Stats() Stats {
	c := &s.stats
	return Stats{
		Connections: c.connections.Load(),
		Accepted:    c.accepted.Load(),
		InFlight:    s.countCallsInFlight(),
		Requests:    c.requests.Load(),
		Unknown:     c.unknownMethod.Load(),
		Failed:      c.failed.Load(),
		Rejected:    c.closedForBadMessage.Load(),
		Refused:     c.accessDenied.Load(),
		Panics:      c.panics.Load(),
		Received:    c.received.Load(),
		Sent:        c.sent.Load(),

		LargeRequests:     c.tooLargeRequests.Load(),
		ExcessConnections: c.excessConnections.Load(),
		MaxConnections:    s.maxConnections(),
		CallTimeout:       s.callTimeout(),
		Memory:            s.opt.Memory.Stats(),
	}
}

// Status calls set for each entry that the server adds to get_status: its limits, how much of them is in use, and any
// trusted reverse proxy.
func (s *Server) Status(set func(key, value string)) {
	stats := s.Stats()
	number := func(key string, n int64) { set(key, strconv.FormatInt(n, 10)) }
	number("connections", stats.Connections)
	number("max_connections", int64(stats.MaxConnections))
	number("max_request_size", int64(min(MaxRequest, s.maxFrame())))
	number("request_memory", stats.Memory.Used)
	number("max_request_memory", stats.Memory.Limit)
	number("refused_requests", int64(stats.Memory.Refused+stats.LargeRequests))
	number("refused_connections", int64(stats.ExcessConnections))

	if proxy := s.opt.Access.TrustedProxy(); proxy != "" {
		set(access.TrustedProxyKey, proxy)
	}
}

// countCallsInFlight returns the number of calls that have been received and not answered yet.
func (s *Server) countCallsInFlight() (n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		if c.executing.Load() {
			n++
		}
		if c.async != nil {
			n += int64(c.async.inFlight.Load())
		}
	}
	return n
}

// MethodStats are the counts of a method since the server was created.
type MethodStats struct {
	Method string

	// Latency has the duration of all calls, from when the request was read until the reply was ready.
	Latency  Histogram
	Argument uint64 // calls that failed because of their arguments
	Failed   uint64 // calls that failed for another reason
}

// Methods returns the counts of all methods that have been called, by name.
func (s *Server) Methods() []MethodStats {
	methods := *s.methods.Load()
	var all []MethodStats
	for _, name := range slices.Sorted(maps.Keys(methods)) {
		m := methods[name]
		stats := MethodStats{
			Method: name, Latency: m.latency.read(),
			Argument: m.argumentErrors.Load(), Failed: m.otherErrors.Load(),
		}
		if stats.Latency.Count() > 0 {
			all = append(all, stats)
		}
	}
	return all
}

// countFailure counts a failed call of the method by the kind of its error.
func (m *registeredMethod) countFailure(err error) {
	if errors.Is(err, ErrArgument) || mpack.IsCast(err) {
		m.argumentErrors.Add(1)
	} else {
		m.otherErrors.Add(1)
	}
}

// A latencyBatch collects the latencies of one connection's calls, so that successive calls of one method that fall
// into one bucket cost only one atomic update.
type latencyBatch struct {
	// method is nil if the batch is empty.
	method *registeredMethod
	bucket int

	// count is the number of batched calls, whose durations all fall into the same histogram bucket.
	count uint64
	sum   time.Duration
}

// add records a call that has ended.
func (l *latencyBatch) add(m *registeredMethod, d time.Duration) {
	b := bucketOf(d)
	if l.method != m {
		l.publish()
		l.method, l.bucket = m, b
	} else if l.bucket != b {
		m.latency.buckets[l.bucket].Add(l.count)
		l.bucket, l.count = b, 0
	}
	l.count++
	l.sum += d
}

// publish adds the batched latencies to the statistics of their method.
func (l *latencyBatch) publish() {
	if l.method != nil {
		l.method.latency.buckets[l.bucket].Add(l.count)
		l.method.latency.sum.Add(int64(l.sum))
		*l = latencyBatch{}
	}
}

// Latencies adds to h the latencies of all methods for whose names the function counted returns true.
func (s *Server) Latencies(h *Histogram, counted func(method string) bool) {
	for name, m := range *s.methods.Load() {
		if !counted(name) {
			continue
		}
		for i := range m.latency.buckets {
			h.Buckets[i] += m.latency.buckets[i].Load()
		}
		h.Sum += time.Duration(m.latency.sum.Load())
	}
}
