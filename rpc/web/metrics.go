package web

import (
	"log/slog"
	"net/http"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file reports the metrics that all processes have.

var (
	buildInfo = metrics.Gauge("jubatus_build_info",
		"1, with the program, its version and the version of Go as labels.", "program", "version", "goversion")
	readyNow = metrics.Gauge("jubatus_ready",
		"1 if calls can be sent to the process, 0 if its model is not up to date or it is not connected to its cluster.")
	memoryLimit = metrics.Gauge("jubatus_memory_limit_bytes",
		"Memory of the machine, or of the process's container or service if that is less.")
	clock = metrics.Gauge("jubatus_clock_timestamp_seconds",
		"The time by the clock of the process.")

	callsEnded = metrics.Counter("jubatus_rpc_calls_total",
		"Calls that have ended, by method and result: ok, bad_argument, failed or unknown_method.", "method", "code")
	callDuration = prometheus.NewDesc("jubatus_rpc_call_duration_seconds",
		"Time from when a call was read until its answer was ready, by method.", []string{"method"}, nil)
	callsInFlight = metrics.Gauge("jubatus_rpc_calls_in_flight",
		"Calls that have been received and not answered yet. Above --thread, calls wait for each other.")
	connectionsOpen = metrics.Gauge("jubatus_rpc_connections_open",
		"Connections of clients that are open, including those that speak HTTP.")
	connectionsAccepted = metrics.Counter("jubatus_rpc_connections_accepted_total",
		"Connections that clients have opened. A high rate means that a client opens one for each call, which is slow.")
	connectionsLimit = metrics.Gauge("jubatus_rpc_connections_limit",
		"Maximum number of connections (--max_connections).")
	requestMemory = metrics.Gauge("jubatus_rpc_memory_bytes",
		"Memory of requests and replies that are on their way.")
	requestMemoryLimit = metrics.Gauge("jubatus_rpc_memory_limit_bytes",
		"Maximum memory of requests and replies: a quarter of --memory.")
	overLimit = metrics.Counter("jubatus_rpc_over_limit_total",
		"Requests and connections that were refused or ended because of a limit: connections, memory, size or time.", "limit")
	abandoned = metrics.Counter("jubatus_rpc_abandoned_total",
		"Calls that ended early because their clients had disconnected, often after too short a timeout, or because another server had answered.")
	callsWaiting = metrics.Gauge("jubatus_rpc_calls_waiting",
		"Calls that wait because --thread others are executing.")
	connectionsRejected = metrics.Counter("jubatus_rpc_connections_rejected_total",
		"Connections that were closed because of invalid messages, usually from something that is not a client.")
	refused = metrics.Counter("jubatus_rpc_refused_total",
		"Calls, pages and connections that were refused because of the caller's role.")
	panics = metrics.Counter("jubatus_rpc_panics_total",
		"Calls that failed because of a fault in the program, which the log describes.")
	bytesReceived = metrics.Counter("jubatus_rpc_received_bytes_total",
		"Bytes received from clients.")
	bytesSent = metrics.Counter("jubatus_rpc_sent_bytes_total",
		"Bytes sent to clients.")
)

// metrics returns the handler of /metrics.
func (s *site) metrics() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(metrics.Collector(s.collect), &calls{server: s.server, succeeded: make(map[string]uint64)})
	registry.MustRegister(s.Collectors...)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		ErrorLog: slog.NewLogLogger(s.Log.Handler(), slog.LevelWarn),
		// One broken metric must not hide all others.
		ErrorHandling: promhttp.ContinueOnError,
	})
}

func (s *site) collect(set metrics.Set) {
	set(buildInfo, 1, s.Program, s.Version, runtime.Version())
	set(readyNow, metrics.Flag(s.ready() == nil))
	set(clock, float64(time.Now().UnixMilli())/1000)
	if limit := procinfo.MemoryLimit(); limit > 0 {
		set(memoryLimit, float64(limit))
	}
	stats := s.server.Stats()
	set(callsInFlight, float64(stats.InFlight))
	set(connectionsOpen, float64(stats.Connections))
	set(connectionsLimit, float64(stats.MaxConnections))
	set(requestMemory, float64(stats.Memory.Used))
	set(requestMemoryLimit, float64(stats.Memory.Limit))
	threads := s.server.Threads()
	set(overLimit, float64(stats.ExcessConnections), "connections")
	set(overLimit, float64(stats.Memory.Refused), "memory")
	set(overLimit, float64(stats.LargeRequests), "size")
	set(overLimit, float64(threads.TimedOut), "time")
	set(abandoned, float64(threads.Disconnected))
	set(callsWaiting, float64(threads.Waiting+threads.LongWaiting))
	set(connectionsAccepted, float64(stats.Accepted))
	set(connectionsRejected, float64(stats.Rejected))
	set(refused, float64(stats.Refused))
	set(panics, float64(stats.Panics))
	set(bytesReceived, float64(stats.Received))
	set(bytesSent, float64(stats.Sent))
	set(callsEnded, float64(stats.Unknown), "unknown", "unknown_method")
}

// calls collects the counts of all methods that have been called.
type calls struct {
	server *rpc.Server

	mu        sync.Mutex
	succeeded map[string]uint64 // calls by method, as last reported
}

// Describe implements prometheus.Collector.
func (c *calls) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c *calls) Collect(all chan<- prometheus.Metric) {
	c.mu.Lock()
	defer c.mu.Unlock()
	metrics.Collector(func(set metrics.Set) {
		for _, m := range c.server.Methods() {
			set(callsEnded, float64(c.success(&m)), m.Method, "ok")
			set(callsEnded, float64(m.Argument), m.Method, "bad_argument")
			set(callsEnded, float64(m.Failed), m.Method, "failed")
			all <- prometheus.MustNewConstHistogram(callDuration, m.Latency.Count(), m.Latency.Sum.Seconds(), buckets(&m.Latency), m.Method)
		}
	}).Collect(all)
}

// success returns the number of calls without an error. Failures are counted a moment
// before the call, but a counter must never shrink.
func (c *calls) success(m *rpc.MethodStats) uint64 {
	n := c.succeeded[m.Method]
	if total, failed := m.Latency.Count(), m.Argument+m.Failed; total > n+failed {
		n = total - failed
		c.succeeded[m.Method] = n
	}
	return n
}

// Buckets of durations: each power of two of microseconds from 8 µs to 17 s.
const (
	shortest = 3
	longest  = 24
)

func buckets(h *rpc.Histogram) map[float64]uint64 {
	b := make(map[float64]uint64, longest-shortest+1)
	for exponent := shortest; exponent <= longest; exponent++ {
		b[(time.Microsecond << exponent).Seconds()] = h.Below(exponent)
	}
	return b
}
