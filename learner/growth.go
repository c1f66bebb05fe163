package learner

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// sizeLimiter limits the size of the model: updates fail while it is too large. The size is the live heap after a
// garbage collection, less temporary memory such as that of requests.
//
// In a cluster, the next MIX adds what all servers have learned. So each server may use only its share of the memory that
// was left below the limit after the last MIX.
//
// A model that keeps itself within the limit is only measured. It reports by itself when it cannot grow.
type sizeLimiter struct {
	// max is the limit in bytes. Zero means none.
	max int64

	// temporaryBytes returns how much of the heap does not belong to the model.
	temporaryBytes func() int64

	// isLoading reports whether a second model may be on the heap, so that the heap's size would overstate the model's.
	isLoading func() bool
	mixState  func() mixSummary

	// engineLimitCheck is only set for an engine that keeps its model within the size limit by itself. The function
	// returns why the model cannot grow, or nil.
	engineLimitCheck atomic.Pointer[func() error]

	// fullErr is the error for updates while the model is full.
	fullErr atomic.Pointer[error]

	// awaitsMix is set while the server has used up its share of the remaining memory, and refuses updates until the next
	// MIX.
	awaitsMix atomic.Bool

	// size is the model's size after the last garbage collection.
	size atomic.Int64

	// mayHaveShrunk is set if a client has deleted or replaced data since the last forced collection.
	mayHaveShrunk atomic.Bool

	// updateSignal receives a value when a call may change the model.
	updateSignal   chan struct{}
	lastCollection forcedGCRecord

	// roundsAtLastCheck is the number of rounds of MIX at the last check.
	roundsAtLastCheck uint64

	// sizeAtLastMix is the model's size at the last check at which a MIX had just ended, or the server had nothing left
	// to share.
	sizeAtLastMix int64
}

// mixSummary is what sizeLimiter needs to know about MIX. It is zero for a standalone server.
type mixSummary struct {
	// peers counts the other servers, and rounds the rounds of MIX so far.
	peers  int
	rounds uint64

	// hasUnsharedUpdates is set if the server has learned something that no MIX has shared yet.
	hasUnsharedUpdates bool
}

// heapMeasurement has the sizes of the heap in bytes, less the temporary memory that does not belong to the model.
type heapMeasurement struct {
	// live is the size after the last garbage collection.
	live int64

	// withGarbage is the live heap plus the garbage and everything allocated since the last collection.
	withGarbage int64
}

// forcedGCRecord describes the last collection that sizeLimiter has forced.
type forcedGCRecord struct {
	ended time.Time
	took  time.Duration

	// heapBytesAfter is the size of the heap after the collection.
	heapBytesAfter int64
}

const (
	// sizeCheckPeriod is the usual time between two checks of the model's size. Within it, a model can grow by some ten
	// megabytes.
	sizeCheckPeriod = 250 * time.Millisecond
	// fastSizeCheckPeriod takes the place of sizeCheckPeriod while the heap changes quickly in relation to the limit.
	fastSizeCheckPeriod = sizeCheckPeriod / 10
	// idleSizeCheckPeriod replaces sizeCheckPeriod after quietChecksUntilIdle checks without an update. Only other
	// servers can then change the model, and the next update ends the wait.
	idleSizeCheckPeriod  = 10 * time.Second
	quietChecksUntilIdle = 8
	// gcTimeDivisor limits garbage collections for measuring to 1/gcTimeDivisor of
	// the time.
	gcTimeDivisor = 10
	// maxCollectionInterval is the longest time between two forced garbage collections while the heap is large. They
	// are needed even if no client has deleted data, because other servers can shrink the model, too.
	maxCollectionInterval = time.Minute
)

// start measures the model until stop is called.
func (g *sizeLimiter) start() (stop func()) {
	if g.max <= 0 {
		return func() {}
	}
	return wait.Go(context.Background(), g.watch)
}

// watch checks the model's size periodically until ctx is done.
func (g *sizeLimiter) watch(ctx context.Context) {
	var before int64 // the size of the heap at the previous check
	quiet := 0       // the number of consecutive checks that found no activity
	for pause := sizeCheckPeriod; wait.Sleep(ctx, pause); {
		loading, rounds := g.isLoading(), g.roundsAtLastCheck
		if !loading {
			g.updateModelFullState(g.readHeap, runtime.GC, g.mixState())
		}
		all := g.readHeap().withGarbage
		pause = g.timeUntilNextCheck(all - before)
		before = all

		changing := wait.Woken(g.updateSignal) || loading || g.roundsAtLastCheck != rounds || pause == fastSizeCheckPeriod
		if changing || g.isRefusingUpdates() {
			quiet = 0
			continue
		}
		quiet++
		if quiet >= quietChecksUntilIdle && wait.Within(ctx, g.updateSignal, idleSizeCheckPeriod) {
			quiet, pause = 0, 0
		}
	}
}

// isRefusingUpdates reports whether the limiter refuses updates now, because the model is full or the next MIX could
// make it too large.
func (g *sizeLimiter) isRefusingUpdates() bool {
	return g.modelFullError() != nil || g.awaitsMix.Load()
}

// noteDeletion notes that a client has deleted or replaced data.
func (g *sizeLimiter) noteDeletion() {
	g.mayHaveShrunk.Store(true)
	wait.Wake(g.updateSignal)
}

// timeUntilNextCheck returns the time until the next check. change is by how many bytes the heap has changed since the
// last one.
func (g *sizeLimiter) timeUntilNextCheck(change int64) time.Duration {
	if max(change, -change) > g.max/256 {
		return fastSizeCheckPeriod
	}
	return sizeCheckPeriod
}

// updateModelFullState measures the model with read, and decides whether updates are refused. If the model may be too
// large, it first calls collect to force a garbage collection, because much of the heap may be garbage.
func (g *sizeLimiter) updateModelFullState(read func() heapMeasurement, collect func(), s mixSummary) {
	h := read()
	if err := g.engineLimitError(); !errors.Is(err, engine.ErrUnbounded) {
		g.recordSizeCheckResult(h.live, err)
		// Clear awaitsMix, which may still be set from a previous model that did not limit its own size.
		g.awaitsMix.Store(false)
		return
	}
	mixed := s.rounds != g.roundsAtLastCheck
	g.roundsAtLastCheck = s.rounds
	if mixed && g.awaitsMix.Load() {
		g.mayHaveShrunk.Store(true)
	}
	if g.sizeAfterMix(h.withGarbage, s) >= g.max && g.shouldForceGC(h) {
		g.mayHaveShrunk.Store(false)
		began := time.Now()
		collect()
		h = read()
		g.lastCollection = forcedGCRecord{ended: time.Now(), took: time.Since(began), heapBytesAfter: h.withGarbage}
	}
	var full error
	if h.live >= g.max {
		full = fmt.Errorf("%w: data must be deleted before it can learn more", outcome.ModelFull.With(h.live>>20, g.max>>20))
	}
	g.recordSizeCheckResult(h.live, full)
	if mixed || !s.hasUnsharedUpdates {
		g.sizeAtLastMix = h.live
	}
	g.awaitsMix.Store(g.sizeAfterMix(h.live, s) >= g.max)
}

// engineLimitError returns why a model that keeps itself within the limit cannot grow, or nil. For other models, it
// returns engine.ErrUnbounded.
func (g *sizeLimiter) engineLimitError() error {
	if overflow := g.engineLimitCheck.Load(); overflow != nil {
		return (*overflow)()
	}
	return engine.ErrUnbounded
}

// recordSizeCheckResult records the result of a size check: the model's size, and the error with which updates are
// refused. The error is nil if the model is not full.
func (g *sizeLimiter) recordSizeCheckResult(size int64, full error) {
	g.size.Store(size)
	g.fullErr.Store(&full)
}

// noteModelReplaced is called after another model was loaded. The new model does not count as full until its size has
// been measured.
func (g *sizeLimiter) noteModelReplaced() {
	g.noteDeletion()
	g.fullErr.Store(nil)
}

// modelFullError returns why the model is full, or nil.
func (g *sizeLimiter) modelFullError() error {
	if err := g.fullErr.Load(); err != nil {
		return *err
	}
	return nil
}

// sizeAfterMix estimates the model's size after the next MIX from size, its present size in bytes. It assumes that each
// peer has added as much since the last MIX as this server has.
func (g *sizeLimiter) sizeAfterMix(size int64, s mixSummary) int64 {
	return size + int64(s.peers)*max(size-g.sizeAtLastMix, 0)
}

// shouldForceGC reports whether to force another garbage collection to measure the model. It requires that enough time
// has passed since the last one, and that there is reason to expect a different size. Without these conditions, a
// server whose model is full would collect constantly.
func (g *sizeLimiter) shouldForceGC(h heapMeasurement) bool {
	since := time.Since(g.lastCollection.ended)
	return since >= gcTimeDivisor*g.lastCollection.took &&
		(h.withGarbage >= g.lastCollection.heapBytesAfter+g.max/8 || g.mayHaveShrunk.Load() || since >= maxCollectionInterval)
}

// readHeap reads the state of the process's heap.
func (g *sizeLimiter) readHeap() heapMeasurement {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(samples)
	live, all := int64(samples[0].Value.Uint64()), int64(samples[1].Value.Uint64())
	other := g.temporaryBytes()
	return heapMeasurement{live: max(live-other, 0), withGarbage: max(all-other, 0)}
}

// checkMayGrow is called before each update, and returns an error if the model must not grow.
func (g *sizeLimiter) checkMayGrow() error {
	wait.Wake(g.updateSignal)
	if err := g.modelFullError(); err != nil || !g.awaitsMix.Load() {
		return err
	}
	return lifecycle.Refusal(fmt.Sprintf("%s: it learns again after the next MIX, which could enlarge its model from %d MB to more than %d (--max_model)",
		service.NotReady, g.size.Load()>>20, g.max>>20))
}

// delegateLimitToEngine passes the limit to e, an engine that can stay within it by itself. e is nil for other engines.
func (g *sizeLimiter) delegateLimitToEngine(e engine.Bounded, model *sync.RWMutex) {
	if e == nil || g.max <= 0 {
		return
	}

	// Use at most half of the memory limit: the model stays at its maximum size forever, and the copy for a checkpoint
	// must fit beside it.
	overflow := e.Bound(uint64(min(g.max, debug.SetMemoryLimit(-1)/2)))
	// With this configuration, the engine cannot keep itself within the limit.
	if overflow == nil {
		return
	}
	g.engineLimitCheck.Store(new(func() error {
		model.RLock()
		defer model.RUnlock()
		return overflow()
	}))
}

// temporaryBytes returns the number of bytes on the heap that will be released soon.
func (s *Server) temporaryBytes() int64 {
	copies := s.files.Copies.Size() + s.model.journal.Copies()
	if s.cluster != nil {
		copies += s.cluster.mixer.Stats().Copies
	}
	return int64(copies) + s.opts.Limits.Memory.Stats().Used
}

// currentMixSummary returns what the size limiter needs to know about MIX: the number of peers and rounds, and whether
// the server has unshared updates. c may be nil.
func (c *cluster) currentMixSummary() mixSummary {
	if c == nil {
		return mixSummary{}
	}
	ctx, cancel := context.WithTimeout(context.Background(), sizeCheckPeriod)
	defer cancel()
	// The error can be ignored: without the list of servers, there is no MIX that could enlarge the model.
	nodes, _ := c.view.Nodes(ctx, coord.NodesPath(c.Type, c.Name))
	stats := c.mixer.Stats()
	return mixSummary{peers: max(len(nodes)-1, 0), rounds: stats.Rounds, hasUnsharedUpdates: stats.Unshared > 0}
}

// isLoadingModel reports whether another model is being loaded.
func (s *Server) isLoadingModel() bool {
	c := s.cluster
	replacedByCluster := c != nil && (!c.mixer.Active() || c.membership.Staging.Load())
	if replacedByCluster || !s.files.loadLock.TryLock() {
		return true
	}
	s.files.loadLock.Unlock()
	return false
}
