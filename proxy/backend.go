package proxy

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/monotonic"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// condition is the health of a server as the proxy sees it.
type condition uint8

const (
	healthy     condition = iota
	suspect               // a connection was lost or a call timed out
	unreachable           // a connection failed or was refused
)

// conditionAfterFailure returns a server's condition after a call failed.
func conditionAfterFailure(c condition, err error) condition {
	switch {
	case errors.Is(err, rpc.ErrConnect):
		return unreachable
	case errors.Is(err, rpc.ErrTimeout), isConnectionError(err):
		return max(c, suspect)
	default:
		return c
	}
}

// probePause returns the time before the nth probe of a server, from 0.
func probePause(n int) time.Duration {
	return min(50*time.Millisecond<<min(n, 10), 2*time.Second)
}

// timeoutPause returns the time without probes after n consecutive timeouts,
// from 1. A server may answer probes although it does not answer calls.
func timeoutPause(n int) time.Duration {
	return min(500*time.Millisecond<<min(n, 10), 30*time.Second)
}

// probeLimit is how long to probe a server that no call would use, because it
// has left the cluster.
const probeLimit = 30 * time.Second

// backend is one server.
type backend struct {
	id   coord.Identity
	addr string

	flight      inFlight
	recoveredAt atomic.Int64 // when it last became healthy, by the proxy's clock

	readOnlyUntil   atomic.Int64 // see isReadOnly; as in package monotonic, or 0
	probeValidUntil atomic.Int64 // see probeInactive; as in package monotonic, or 0

	missed, reported atomic.Uint64 // updates of its keys that it has not received, and how many were reported to it
	reporting        atomic.Bool   // whether a goroutine is waiting to report them

	withdrawn atomic.Bool // it counts as unreachable, whatever its condition is
	crowded   atomic.Bool // it has reported that it is near its limit of waiting predictions

	condition     atomic.Uint32
	lastNeeded    atomic.Int64 // the last time that a call used it or would have if it were healthy; as in package monotonic
	mu            sync.Mutex
	probing       bool
	needsProbe    bool      // it is probed because it has answered no call for a while
	timeouts      int       // consecutive
	noProbeBefore time.Time // no probes before
}

// state returns the server's condition, for a call that may use it. If it is not
// healthy, its probes continue.
func (b *backend) state() condition {
	if b.withdrawn.Load() {
		return unreachable
	}

	c := condition(b.condition.Load())
	if c != healthy {
		b.lastNeeded.Store(monotonic.Now())
	}
	return c
}

// hasUnreportedMisses reports whether the server has missed updates without knowing.
func (b *backend) hasUnreportedMisses() bool { return b.missed.Load() != b.reported.Load() }

// readOnlyPause is how long random updates avoid a server that could not record one.
const readOnlyPause = time.Second

// isReadOnly reports whether the server has failed to record an update within readOnlyPause.
func (b *backend) isReadOnly() bool {
	until := b.readOnlyUntil.Load()
	if until == 0 {
		return false
	}
	if monotonic.Now() < until {
		return true
	}
	b.readOnlyUntil.CompareAndSwap(until, 0) // so that later calls need not read the clock
	return false
}

// backendSet are the servers that the proxy has called or may call.
type backendSet struct {
	methods        int // number of methods that are forwarded
	probe          func(ctx context.Context, addr string) error
	onHealthChange func(b *backend, healthy bool) // called when a server fails or recovers
	clock          *clock

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu   sync.RWMutex
	byID map[coord.Identity]*backend
}

func newBackends(methods int, probe func(ctx context.Context, addr string) error, changed func(*backend, bool)) *backendSet {
	s := &backendSet{methods: methods, probe: probe, onHealthChange: changed, clock: newClock(), byID: make(map[coord.Identity]*backend)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// get returns the server with an identity.
func (s *backendSet) get(id coord.Identity) *backend {
	s.mu.RLock()
	b := s.byID[id]
	s.mu.RUnlock()
	if b != nil {
		return b
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if b = s.byID[id]; b == nil {
		b = &backend{id: id, addr: id.Addr()}
		b.flight.latencies = make([]atomic.Int64, s.methods)
		s.byID[id] = b
	}
	return b
}

// retain removes the servers that are healthy and not wanted.
func (s *backendSet) retain(wanted func(coord.Identity) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, b := range s.byID {
		if !wanted(id) && !b.withdrawn.Load() && condition(b.condition.Load()) == healthy {
			delete(s.byID, id)
		}
	}
}

// appendBusy appends the servers that have calls to answer.
func (s *backendSet) appendBusy(dst []*backend) []*backend {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, b := range s.byID {
		if b.flight.load.Load() > 0 {
			dst = append(dst, b)
		}
	}
	return dst
}

// countFailedHosts returns the number of hosts, besides the proxy's own, that have a server which is not healthy.
// Their probes continue, even if clients avoid the proxy for that reason.
func (s *backendSet) countFailedHosts(own string) int {
	s.mu.RLock()
	defer s.mu.RUnlock()

	hosts := map[string]bool{}
	for id, b := range s.byID {
		if id.Host != own && !b.withdrawn.Load() && b.state() != healthy {
			hosts[id.Host] = true
		}
	}
	return len(hosts)
}

func (s *backendSet) len() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.byID)
}

// recordFailure records a failed call.
func (s *backendSet) recordFailure(b *backend, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := conditionAfterFailure(condition(b.condition.Load()), err)
	if now == healthy || s.ctx.Err() != nil {
		return
	}
	// Calls often time out together, which counts once.
	if errors.Is(err, rpc.ErrTimeout) && now != unreachable && time.Now().After(b.noProbeBefore) {
		b.timeouts++
		b.noProbeBefore = time.Now().Add(timeoutPause(b.timeouts))
	}
	b.lastNeeded.Store(monotonic.Now())
	s.markUnhealthy(b, now)
	s.startProbes(b)
}

// markUnhealthy changes a server's condition to one that is not healthy. It is called with the
// server's lock.
func (s *backendSet) markUnhealthy(b *backend, c condition) {
	if condition(b.condition.Swap(uint32(c))) == healthy {
		s.onHealthChange(b, false)
	}
}

// startProbes makes sure that a server is probed. It is called with the server's lock.
func (s *backendSet) startProbes(b *backend) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if !b.probing && s.ctx.Err() == nil {
		b.probing = true
		s.wg.Go(func() { s.probeUntilHealthy(b) })
	}
}

// checkSilence probes a server if it has been quiet for a while, and considers it failed if
// it does not answer.
func (s *backendSet) checkSilence(b *backend, now time.Duration) {
	calls, probe := b.flight.silence(now)
	if max(calls, probe) < silenceBeforeProbe(0) {
		return
	}
	limit := silenceBeforeProbe(b.flight.lowestLatency())
	if max(calls, probe) < limit {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	old := condition(b.condition.Load())
	if c := conditionAfterSilence(old, probe, limit); c != old {
		s.markUnhealthy(b, c)
	}
	b.lastNeeded.Store(monotonic.Now())
	b.needsProbe = true
	s.startProbes(b)
}

// probeSoon probes a server, which counts as unreachable if it does not answer.
func (s *backendSet) probeSoon(b *backend) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastNeeded.Store(monotonic.Now())
	b.needsProbe = true
	s.startProbes(b)
}

// recordEnd records that a call has ended, with an error or nil.
func (s *backendSet) recordEnd(c *call, a *attempt, err error) {
	b := a.server
	now := s.clock.now()
	b.flight.end(c.class, now)
	if err != nil && !isRemote(err) {
		return
	}
	if err != nil && isNotLearningError(err) {
		b.readOnlyUntil.Store(monotonic.Nanos(time.Now().Add(readOnlyPause)))
	}
	if err == nil && condition(b.condition.Load()) != healthy {
		s.markHealthy(b, true)
	}
	b.flight.recordAnswer(now)
	if int64(a.began) >= b.recoveredAt.Load() { // otherwise the server hung meanwhile
		b.flight.recordLatency(c.method, now-a.began)
	}
}

// markHealthy marks a server as healthy. The number of its timeouts is reset if
// it answered a call or registered again, but not if it only answered a probe.
func (s *backendSet) markHealthy(b *backend, answers bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.needsProbe = false
	if answers {
		b.timeouts, b.noProbeBefore = 0, time.Time{}
	}
	if condition(b.condition.Swap(uint32(healthy))) != healthy {
		b.recoveredAt.Store(int64(s.clock.now()))
		s.onHealthChange(b, true)
	}
}

// probeUntilHealthy probes a server until it answers, a call shows that it is
// healthy, or no call would use it.
func (s *backendSet) probeUntilHealthy(b *backend) {
	for n := 0; ; n++ {
		pause, over := s.nextProbe(b)
		if over {
			return
		}
		if pause > 0 {
			wait.Sleep(s.ctx, pause)
			n--
			continue
		}
		b.flight.beginProbe(s.clock.now())
		err := s.probe(s.ctx, b.addr)
		if b.flight.endProbe(s.clock.now(), err == nil) {
			s.markHealthy(b, false)
			n = -1
			continue
		}
		b.mu.Lock()
		if s.ctx.Err() == nil {
			s.markUnhealthy(b, unreachable)
		}
		b.mu.Unlock()
		wait.Sleep(s.ctx, probePause(n))
	}
}

// nextProbe returns the time to wait before the next probe of a server. over is
// true if there is none.
func (s *backendSet) nextProbe(b *backend) (wait time.Duration, over bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := condition(b.condition.Load())
	if c != healthy && time.Duration(monotonic.Now()-b.lastNeeded.Load()) > probeLimit {
		b.condition.Store(uint32(healthy))
		b.needsProbe, c = false, healthy
	}
	if c == healthy && !b.needsProbe || s.ctx.Err() != nil {
		b.probing = false
		return 0, true
	}
	return min(time.Until(b.noProbeBefore), probePause(10)), false
}

// close stops all probes.
func (s *backendSet) close() {
	s.mu.Lock() // no probe starts after this
	s.stop()
	s.mu.Unlock()
	s.wg.Wait()
}

// pingMethod is a method that no server has.
const pingMethod = "__ping__"

// newPingProbe returns a probe, which succeeds if the server answers that it has no such
// method.
func newPingProbe(p *rpc.Pool) func(ctx context.Context, addr string) error {
	return func(ctx context.Context, addr string) error {
		_, err := p.Call(ctx, addr, 0, pingMethod, nil)
		if isRemote(err) {
			return nil
		}
		return err
	}
}
