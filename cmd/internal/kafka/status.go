package kafka

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
)

var (
	lagMetric = metrics.Gauge("jubatus_kafka_lag_records",
		"Offsets between a consumer's position in a partition and its end.", "group", "topic", "partition")
	processedMetric = metrics.Counter("jubatus_kafka_records_total",
		"Records that a consumer has had learned or answered.", "group", "topic")
	rejectedMetric = metrics.Counter("jubatus_kafka_rejected_records_total",
		"Records that could not be read, or that the model has refused.", "group", "topic")
	repeatedMetric = metrics.Counter("jubatus_kafka_repeated_records_total",
		"Records that may have been processed twice, after a kill or a call with an unknown outcome.", "group", "topic")
	outcomesMetric = metrics.Counter("jubatus_kafka_outcomes_total",
		"Outcomes with a new id that a consumer has read. Each consumer of a group reads all.", "group", "topic")
	joinedMetric = metrics.Counter("jubatus_kafka_joined_records_total",
		"Events that had an outcome in time.", "group", "topic")
	readyMetric = metrics.Gauge("jubatus_kafka_ready",
		"1 if a consumer is in its group, 0 if it is not, or waits for its server, the brokers or silent outcomes.", "group", "topic")
	leftOutMetric = metrics.Counter("jubatus_kafka_left_out_records_total",
		"Events that were not learned because their outcomes could not be seen. They also count as rejected.", "group", "topic")
	silentMetric = metrics.Gauge("jubatus_kafka_outcomes_silent",
		"1 while a consumer holds its events back because their outcomes have stopped, otherwise 0.", "group", "topic")

	joinedOutcomesMetric = metrics.Counter("jubatus_kafka_joined_outcomes_total",
		"Outcomes that have labeled an event.", "group", "topic")
	earlyOutcomesMetric = metrics.Counter("jubatus_kafka_early_outcomes_total",
		"Outcomes from before the window of their event, which was learned without them.", "group", "topic")
	lateOutcomesMetric = metrics.Counter("jubatus_kafka_late_outcomes_total",
		"Outcomes that happened or arrived after the window of their event.", "group", "topic")
	missedOutcomesMetric = metrics.Counter("jubatus_kafka_missed_outcomes_total",
		"The late outcomes that happened in time, but arrived after their event had been learned.", "group", "topic")
	repeatedOutcomesMetric = metrics.Counter("jubatus_kafka_repeated_outcomes_total",
		"Outcomes whose event had another one.", "group", "topic")
	unusableOutcomesMetric = metrics.Counter("jubatus_kafka_unusable_outcomes_total",
		"Records of the outcomes that are unreadable, or lack their id or label.", "group", "topic")
	unmatchedOutcomesMetric = metrics.Counter("jubatus_kafka_unmatched_outcomes_total",
		"Outcomes without a known event, including those for the events of other consumers.", "group", "topic")
)

type counters struct {
	processed, rejected, repeated atomic.Int64
	kinds                         [len(join.Counts{})]atomic.Int64 // The outcomes, by their join.Kind.
	outcomes, joined, leftOut     atomic.Int64
}

// status is what a consumer reports about itself. It is safe for concurrent use.
type status struct {
	topic *Topic
	log   *slog.Logger
	counters

	mu          sync.Mutex
	group       string
	next, end   offsets         // The lag of an assigned partition lies between these. A new one may have no end yet.
	clocks      map[int32]int64 // For a join, the time of each partition's first unfinished event.
	member      bool            // Whether the consumer has joined the group.
	paused      error           // Why the consumer waits.
	unreachable error           // Why the end offsets are not known.
	unreadable  error           // Why a partition cannot be read.
	silent      error           // Why the events of a join are held back.
	rejecting   error           // The error for a long streak of rejections.
}

func newStatus(t *Topic, log *slog.Logger) *status {
	return &status{topic: t, log: log, group: t.baseGroup(), next: offsets{}}
}

func (s *status) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *status) advance(p int32, offset int64) { s.locked(func() { s.next[p] = offset }) }
func (s *status) forget(p int32)                { s.locked(func() { delete(s.next, p) }) }
func (s *status) setJoined(joined bool)         { s.locked(func() { s.member = joined }) }
func (s *status) setGroup(name string)          { s.locked(func() { s.group = name }) }

// setPaused records why the consumer waits, or with nil that it does not.
func (s *status) setPaused(reason error) { s.report(&s.paused, reason, "paused", "continuing") }

// setUnreadable records why a partition cannot be read, or with nil that all can.
func (s *status) setUnreadable(reason error) {
	s.report(&s.unreadable, reason, "a partition is unavailable", "all partitions are available again")
}

// setSilent records why events are held back, or with nil that they are not.
func (s *status) setSilent(reason error) {
	s.report(&s.silent, reason, "holding the events back", "the events are no longer held back")
}

func (s *status) setClocks(clocks map[int32]int64) { s.locked(func() { s.clocks = clocks }) }

// setRejecting records whether the latest records were rejected.
func (s *status) setRejecting(latest streak) {
	var reason error
	if latest.long() {
		reason = latest.err()
	}
	s.locked(func() { s.rejecting = reason })
}

// report sets an error of the status, and logs when it begins and ends.
func (s *status) report(field *error, err error, begins, ends string) {
	var before error
	s.locked(func() { before, *field = *field, err })
	if err != nil && before == nil {
		s.log.Warn(fmt.Sprintf("%s: %v", begins, err))
	} else if err == nil && before != nil {
		s.log.Info(ends)
	}
}

// ready returns why the consumer cannot process records, or nil.
func (s *status) ready() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := cmp.Or(s.paused, s.unreachable, s.unreadable, s.silent, s.rejecting); err != nil || s.member {
		return err
	}
	return errors.New("the consumer has not joined its group")
}

// lags returns the lag of each partition whose end is known.
func (s *status) lags() offsets {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := offsets{}
	for p, next := range s.next {
		if end, ok := s.end[p]; ok {
			all[p] = max(end-next, 0)
		}
	}
	return all
}

// totals describes the records so far.
func (s *status) totals() string {
	count := func(n *atomic.Int64) string { return display.Count(int(n.Load())) }
	text := fmt.Sprintf("%s processed, %s rejected, up to %s repeated", count(&s.processed), count(&s.rejected), count(&s.repeated))
	if s.topic.join.Outcomes != "" {
		text += fmt.Sprintf(", %s of %s outcomes joined", count(&s.joined), count(&s.outcomes))
	}
	return text
}

// watch starts to measure the lag, to show progress, and to answer at the address of --port.
func (s *status) watch(b brokers, line StatusLine) (stop func(), err error) {
	var running sync.WaitGroup
	server := &http.Server{Handler: s.handler(), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, MaxHeaderBytes: 64 << 10}
	if s.topic.listen != "" {
		listener, err := net.Listen("tcp", s.topic.listen)
		if err != nil {
			return nil, fmt.Errorf("--port: %w", err)
		}
		running.Go(func() { server.Serve(listener) }) //nolint:errcheck // it ends when the server is closed
	}
	ctx, cancel := context.WithCancel(context.Background())
	running.Go(func() {
		for before, then := int64(0), time.Now(); wait.Sleep(ctx, time.Second); {
			s.measure(ctx, b)
			done, now := s.processed.Load(), time.Now()
			line.Set(s.progress(float64(done-before) / now.Sub(then).Seconds()))
			before, then = done, now
		}
	})
	return func() {
		cancel()
		server.Close()
		running.Wait()
		line.Set("")
	}, nil
}

// measure asks the brokers for the ends of the partitions. Events whose windows are open do not count as lag.
func (s *status) measure(ctx context.Context, b brokers) {
	var partitions []int32
	s.locked(func() { partitions = slices.Collect(maps.Keys(s.next)) })
	limited, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	var end offsets
	var err error
	switch window := s.topic.join.Within; {
	case len(partitions) == 0:
		err = b.Ping(limited)
	case window > 0:
		end, err = s.dueEnds(limited, b, partitions, time.Now().Add(-window).UnixMilli())
	default:
		end, err = b.listOffsets(limited, s.topic.Name, partitions, lastStable)
	}
	if len(end) > 0 { // a partial result is no error here, because the reader reports failing partitions
		s.locked(func() { s.end = end })
		err = nil
	}
	if ctx.Err() == nil {
		s.report(&s.unreachable, err, "the brokers do not answer", "the brokers answer again")
	}
}

// dueEnds returns the offsets up to which a join should have learned, given the time of the last event that is due.
//
// The brokers find the first later timestamp, which may be a single wrong one with any number of due events after it. So
// their answer serves only for the partitions whose clocks keep up. In the others, all records that remain are lag.
func (s *status) dueEnds(ctx context.Context, b brokers, partitions []int32, due int64) (offsets, error) {
	var current, behind []int32
	s.locked(func() {
		for _, p := range partitions {
			if clock, has := s.clocks[p]; has && clock < due-join.MaxSkew {
				behind = append(behind, p)
			} else {
				current = append(current, p)
			}
		}
	})

	ends, err := b.offsetsForTime(ctx, s.topic.Name, current, due)
	others, otherErr := b.listOffsets(ctx, s.topic.Name, behind, lastStable)
	maps.Copy(ends, others)
	return ends, cmp.Or(err, otherErr)
}

// progress returns the text of the progress line.
func (s *status) progress(rate float64) string {
	lag := 0
	for _, n := range s.lags() {
		lag += int(n)
	}
	speed := display.Count(int(rate)) + "/s"
	if s.ready() != nil {
		speed = "waiting"
	}
	return fmt.Sprintf("%s; %s, lag %s", s.totals(), speed, display.Count(lag))
}

// handler answers health checks like a server, and requests for metrics.
func (s *status) handler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), metrics.Collector(s.collect))
	check := func(state string, condition func() error) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			var answer any = map[string]string{"status": state}
			if err := condition(); err != nil {
				w.WriteHeader(http.StatusServiceUnavailable)
				answer = map[string]any{"error": map[string]string{"code": "not_ready", "message": err.Error()}}
			}
			json.NewEncoder(w).Encode(answer) //nolint:errcheck // the client has disconnected
		}
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.Handle("GET /healthz", check("ok", func() error { return nil }))
	mux.Handle("GET /readyz", check("ready", s.ready))
	return mux
}

func (s *status) collect(set metrics.Set) {
	var group string
	s.locked(func() { group = s.group })
	topic := s.topic.Name
	if s.topic.join.Outcomes != "" {
		s.collectJoin(set, group, topic)
	}
	set(processedMetric, float64(s.processed.Load()), group, topic)
	set(rejectedMetric, float64(s.rejected.Load()), group, topic)
	set(repeatedMetric, float64(s.repeated.Load()), group, topic)
	set(readyMetric, metrics.Flag(s.ready() == nil), group, topic)
	for p, lag := range s.lags() {
		set(lagMetric, float64(lag), group, topic, strconv.Itoa(int(p)))
	}
}

func (s *status) collectJoin(set metrics.Set, labels ...string) {
	var silent bool
	s.locked(func() { silent = s.silent != nil })
	set(silentMetric, metrics.Flag(silent), labels...)
	set(outcomesMetric, float64(s.outcomes.Load()), labels...)
	set(joinedMetric, float64(s.joined.Load()), labels...)
	set(leftOutMetric, float64(s.leftOut.Load()), labels...)

	count := func(kind join.Kind) float64 { return float64(s.kinds[kind].Load()) }
	set(joinedOutcomesMetric, count(join.Joined), labels...)
	set(earlyOutcomesMetric, count(join.Early), labels...)
	set(lateOutcomesMetric, count(join.Late)+count(join.Missed), labels...)
	set(missedOutcomesMetric, count(join.Missed), labels...)
	set(repeatedOutcomesMetric, count(join.Repeated), labels...)
	set(unusableOutcomesMetric, count(join.Unusable), labels...)
	set(unmatchedOutcomesMetric, count(join.Unmatched), labels...)
}
