package proxy

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// serverCondition is the health of a server as the proxy sees it.
type serverCondition uint8

const (
	healthy     serverCondition = iota
	suspect                     // a connection was lost or a call timed out
	unreachable                 // a connection failed or was refused
)

// conditionAfterFailure returns the condition of a server that was in condition c when a call to it failed with err.
func conditionAfterFailure(c serverCondition, err error) serverCondition {
	switch {
	case errors.Is(err, rpc.ErrConnect):
		return unreachable
	case errors.Is(err, rpc.ErrTimeout), isConnectionError(err):
		return max(c, suspect)
	default:
		return c
	}
}

// probePause returns how long to wait after the nth failed probe of a server, counted from 0.
func probePause(n int) time.Duration {
	return min(50*time.Millisecond<<min(n, 10), 2*time.Second)
}

// probePauseAfterTimeouts returns how long a server is not probed after n consecutive timeouts. A server may answer
// probes although it does not answer calls, so probing it at once would make it healthy again too early.
func probePauseAfterTimeouts(n int) time.Duration {
	return min(500*time.Millisecond<<min(n, 10), 30*time.Second)
}

// unneededProbeDuration is how long a failed server is still probed after the last call that would have used it. After
// that, the server has probably left the cluster.
const unneededProbeDuration = 30 * time.Second

// backend is the proxy's view of one server: its address, health and load.
type backend struct {
	id   coord.Identity
	addr string

	flight inFlightCalls

	// recoveredAt is when the server last became healthy, by the proxy's clock.
	recoveredAt atomic.Int64

	// readOnlyUntil is the time until which the server counts as unable to journal updates. probeValidUntil is the time until
	// which an inactive server that has answered a probe is not probed again. Both are values of clock.Monotonic, or 0.
	readOnlyUntil   atomic.Int64
	probeValidUntil atomic.Int64

	// missedUpdates counts the updates of the server's keys that went to other servers because it could not be reached.
	// reportedMisses is the value of missedUpdates when the server was last told to catch up.
	missedUpdates, reportedMisses atomic.Uint64

	// reportingMisses is set while a goroutine is trying to tell the server that it has missed updates.
	reportingMisses atomic.Bool

	// withdrawn is set while the server has unregistered itself because of a fault. It then counts as unreachable,
	// whatever its condition is.
	withdrawn atomic.Bool

	// nearPredictionLimit is set if the server has reported that it can store few more predictions that wait for a
	// label.
	nearPredictionLimit atomic.Bool

	// learningUntil is the time until which the server counts as working on its updates, even if it finishes none. It
	// is a value of clock.Monotonic.
	learningUntil atomic.Int64

	condition atomic.Uint32

	// lastNeeded is when a call last used the server, or would have if it were healthy. It is a value of clock.Monotonic.
	lastNeeded atomic.Int64

	// mu guards the following fields, and serializes changes of condition.
	mu      sync.Mutex
	probing bool

	// needsProbe is set if the server must be probed although it may still count as healthy.
	needsProbe bool

	// consecutiveTimeouts counts the timeouts since the server last answered a call or registered again. They delay
	// probes until noProbeBefore.
	consecutiveTimeouts int
	noProbeBefore       time.Time
}

// healthForRouting returns the server's condition for a call that may use it. If the server is not healthy, it also
// marks it as still needed, so that it continues to be probed.
func (b *backend) healthForRouting() serverCondition {
	if b.withdrawn.Load() {
		return unreachable
	}

	c := serverCondition(b.condition.Load())
	if c != healthy {
		b.lastNeeded.Store(clock.MonotonicNow())
	}
	return c
}

// hasUnreportedMissedUpdates reports whether the server has missed updates and has not been told so yet.
func (b *backend) hasUnreportedMissedUpdates() bool {
	return b.missedUpdates.Load() != b.reportedMisses.Load()
}

// readOnlyDuration is how long a server counts as read-only after it has failed to journal an update. Meanwhile,
// updates that any server can execute go to the others.
const readOnlyDuration = time.Second

// isReadOnly reports whether the server has failed to journal an update within the last readOnlyDuration.
func (b *backend) isReadOnly() bool {
	until := b.readOnlyUntil.Load()
	if until == 0 {
		return false
	}
	if clock.MonotonicNow() < until {
		return true
	}

	// The read-only period has ended. Reset it, so that later calls need not read the clock.
	b.readOnlyUntil.CompareAndSwap(until, 0)
	return false
}

// backendSet tracks the health of all servers that the proxy has called or may call, and probes those that have failed.
type backendSet struct {
	// methodCount is the number of forwarded methods, each of which has its own latency estimate.
	methodCount int
	probe       func(ctx context.Context, addr string) error

	// onHealthChange is called when a server fails or recovers.
	onHealthChange func(b *backend, healthy bool)
	clock          *coarseClock

	ctx  context.Context
	stop context.CancelFunc
	wg   wait.Group

	mu   sync.RWMutex
	byID map[coord.Identity]*backend
}

func newBackendSet(methods int, probe func(ctx context.Context, addr string) error, changed func(*backend, bool)) *backendSet {
	s := &backendSet{methodCount: methods, probe: probe, onHealthChange: changed, clock: newCoarseClock(), byID: make(map[coord.Identity]*backend)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// get returns the backend for the server id, and creates it if necessary.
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
		b.flight.latencies = make([]atomic.Int64, s.methodCount)
		s.byID[id] = b
	}
	return b
}

// dropUnwantedHealthyServers drops the healthy servers for which the function wanted returns false. Failed ones stay,
// so that their state is not forgotten.
func (s *backendSet) dropUnwantedHealthyServers(wanted func(coord.Identity) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, b := range s.byID {
		if !wanted(id) && !b.withdrawn.Load() && serverCondition(b.condition.Load()) == healthy {
			delete(s.byID, id)
		}
	}
}

// appendServersWithCallsInFlight appends the servers that have calls in flight to dst.
func (s *backendSet) appendServersWithCallsInFlight(dst []*backend) []*backend {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, b := range s.byID {
		if b.flight.load.Load() > 0 {
			dst = append(dst, b)
		}
	}
	return dst
}

// countOtherUnhealthyHosts returns how many hosts other than own, the proxy's host, have a server that is not healthy.
// It keeps the probes of these servers going, so that their recovery is noticed even if no client uses this proxy
// meanwhile.
func (s *backendSet) countOtherUnhealthyHosts(own string) int {
	s.mu.RLock()
	defer s.mu.RUnlock()

	hosts := map[string]bool{}
	for id, b := range s.byID {
		if id.Host != own && !b.withdrawn.Load() && b.healthForRouting() != healthy {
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

// recordFailure updates the condition of b after a call has failed with err, and starts probing it if necessary.
func (s *backendSet) recordFailure(b *backend, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := conditionAfterFailure(serverCondition(b.condition.Load()), err)
	if now == healthy || s.ctx.Err() != nil {
		return
	}
	// Many calls often time out together. Each counted timeout doubles the time for which the server is not probed, so
	// count no further one until that time has passed.
	if errors.Is(err, rpc.ErrTimeout) && now != unreachable && time.Now().After(b.noProbeBefore) {
		b.consecutiveTimeouts++
		b.noProbeBefore = time.Now().Add(probePauseAfterTimeouts(b.consecutiveTimeouts))
	}
	b.lastNeeded.Store(clock.MonotonicNow())
	s.markUnhealthy(b, now)
	s.startProbes(b)
}

// markUnhealthy sets the condition of b to c, which is not healthy. The caller holds b.mu.
func (s *backendSet) markUnhealthy(b *backend, c serverCondition) {
	if serverCondition(b.condition.Swap(uint32(c))) == healthy {
		s.onHealthChange(b, false)
	}
}

// startProbes starts the goroutine that probes b, unless it is running. The caller holds b.mu.
func (s *backendSet) startProbes(b *backend) {
	if !b.probing {
		b.probing = s.wg.Go(s.ctx, func() { s.probeUntilHealthy(b) })
	}
}

// probeServerIfUnresponsive probes b if it has answered none of its calls for a while, and marks it as suspect or
// unreachable if it does not answer the probe either.
func (s *backendSet) probeServerIfUnresponsive(b *backend, now time.Duration) {
	calls, probe := b.flight.timeWithoutAnswer(now)
	if max(calls, probe) < silenceBeforeProbe(0) {
		return
	}
	limit := silenceBeforeProbe(b.flight.fastestMethodLatency())
	if max(calls, probe) < limit {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	old := serverCondition(b.condition.Load())
	if c := conditionAfterSilence(old, probe, limit); c != old {
		s.markUnhealthy(b, c)
	}
	b.lastNeeded.Store(clock.MonotonicNow())
	b.needsProbe = true
	s.startProbes(b)
}

// probeSoon starts probing b in the background, even if it counts as healthy. If it does not answer, it becomes
// unreachable.
func (s *backendSet) probeSoon(b *backend) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastNeeded.Store(clock.MonotonicNow())
	b.needsProbe = true
	s.startProbes(b)
}

// recordAttemptResult updates the load, health and latency estimate of the server of the attempt a, which has ended
// with err or nil.
func (s *backendSet) recordAttemptResult(c *call, a *attempt, err error) {
	b := a.server
	now := s.clock.now()
	b.flight.end(c.class, now)
	if err != nil && !isRemoteError(err) {
		return
	}
	if err != nil && isJournalError(err) {
		b.readOnlyUntil.Store(clock.Monotonic(time.Now().Add(readOnlyDuration)))
	}
	if err == nil && serverCondition(b.condition.Load()) != healthy {
		s.markServerHealthy(b, true)
	}
	b.flight.recordAnswer(now)

	// A call that began before the server recovered includes its outage, which would distort the estimate.
	if int64(a.sentAt) >= b.recoveredAt.Load() {
		b.flight.recordLatency(c.method, now-a.sentAt)
	}
}

// markServerHealthy marks b as healthy. The flag resetTimeouts also clears its count of consecutive timeouts. Callers
// set it if b has answered a call or registered again, but not if it has only answered a probe.
func (s *backendSet) markServerHealthy(b *backend, resetTimeouts bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.needsProbe = false
	if resetTimeouts {
		b.consecutiveTimeouts, b.noProbeBefore = 0, time.Time{}
	}
	if serverCondition(b.condition.Swap(uint32(healthy))) != healthy {
		b.recoveredAt.Store(int64(s.clock.now()))
		s.onHealthChange(b, true)
	}
}

// probeUntilHealthy probes b until it answers a probe or a call, or until no call has needed it for
// unneededProbeDuration.
func (s *backendSet) probeUntilHealthy(b *backend) {
	for n := 0; ; n++ {
		pause, over := s.timeUntilNextProbe(b)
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
			s.markServerHealthy(b, false)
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

// timeUntilNextProbe returns how long to wait before the next probe of b. The result over is true if b is not to be
// probed any more.
func (s *backendSet) timeUntilNextProbe(b *backend) (wait time.Duration, over bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := serverCondition(b.condition.Load())
	if c != healthy && time.Duration(clock.MonotonicNow()-b.lastNeeded.Load()) > unneededProbeDuration {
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
	s.stop()
	s.wg.Wait()
}

// pingMethod is a method that no server has, so that calling it has no effect.
const pingMethod = "__ping__"

// newPingProbe returns a function that probes a server through the pool p. Any answer counts as success, including the
// error that the method does not exist.
func newPingProbe(p *rpc.Pool) func(ctx context.Context, addr string) error {
	return func(ctx context.Context, addr string) error {
		_, err := p.Call(ctx, addr, 0, pingMethod, nil)
		if isRemoteError(err) {
			return nil
		}
		return err
	}
}
