package proxy

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/paired"
	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// modelComparison is this proxy's part in comparing a model with its challenger: it copies clients' calls to the model
// that did not execute them, and adds up the scores of both. It continues after a promotion has swapped the models'
// roles.
type modelComparison struct {
	p    *Proxy
	name string

	// mirrors has a queue of copied calls for each of the two compared clusters, indexed by wanted.Side: first the
	// cluster that has the model's name, then the one that has this name followed by "@2".
	mirrors [2]*trafficMirror
	stop    context.CancelFunc

	// scoresWriteMu is held while the scores and counts in tally are written to the coordination service, so that older
	// ones cannot overwrite newer ones.
	scoresWriteMu sync.Mutex

	mu    sync.Mutex
	tally paired.Tally

	// tallyChanged is set if tally has changed since it was last written to the coordination service.
	tallyChanged bool
}

// recordCopyOutcome adds the outcome of the copied call c, which is result or err, to the scores and counts in t.tally.
func (t *modelComparison) recordCopyOutcome(c *mirroredCallCopy, result []byte, err error) {
	side := wanted.Side(c.mirror.cluster)
	var reports [2]trial.Report
	if len(c.originalReport.Scores) > 0 && err == nil {
		reports[1-side] = c.originalReport
		reports[side], _ = trial.Split(result)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tallyChanged = true
	t.tally.Add(reports)
	calls := &t.tally.Calls[side]
	if err != nil && isPermanentRefusal(err) {
		calls.Refused++
		calls.Refusal = activity.Visible(strings.TrimPrefix(err.Error(), outcome.ProxyPrefix), 500)
	}
	switch {
	case !c.isUpdate():
	case err == nil:
		calls.Copied++
	default:
		calls.Missed++
		if calls.Missed == 1 {
			t.p.log.Warn("the challenger " + c.mirror.cluster + " has missed an update; jubatus model compare counts them")
		}
	}
}

// scoreStorePeriod is how often the proxy writes the scores of a model and its challenger to the coordination service,
// if they have changed.
const scoreStorePeriod = 5 * time.Second

// storeScores writes the scores and counts in t.tally to the coordination service if they have changed, so that they
// outlast the proxy.
func (t *modelComparison) storeScores(ctx context.Context) {
	t.scoresWriteMu.Lock()
	defer t.scoresWriteMu.Unlock()
	c := t.p.opt.Coordinator
	t.mu.Lock()
	if !t.tallyChanged || c == nil || !c.Session().Valid {
		t.mu.Unlock()
		return
	}
	run, text := t.tally.Incarnation, t.tally.Text()
	t.tallyChanged = false
	t.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, scoreStorePeriod)
	defer cancel()
	if err := paired.Record(ctx, c, t.name, run, text); err != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.tallyChanged = true
	}
}

func (t *modelComparison) countPendingMirroredCalls() int64 {
	return t.mirrors[0].pendingCopies.Load() + t.mirrors[1].pendingCopies.Load()
}

// modelComparisonSet holds this proxy's state for all running comparisons of models with their challengers.
type modelComparisonSet struct {
	p *Proxy

	mu sync.RWMutex

	// byTrial maps the id of a comparison, wanted.Pair.Trial, to its state.
	byTrial map[string]*modelComparison
}

// find returns the state of the comparison whose id is trial, or nil if this proxy has not copied a call for it yet.
func (s *modelComparisonSet) find(trial string) *modelComparison {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byTrial[trial]
}

// getOrStart returns the state of the comparison of the two models in pair, and starts it if necessary. pair.Trial must
// be set.
func (s *modelComparisonSet) getOrStart(pair *wanted.Pair) *modelComparison {
	if t := s.find(pair.Trial); t != nil {
		return t
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.byTrial[pair.Trial]; t != nil {
		return t
	}
	s.pruneEndedLocked()
	t := s.startComparison(*pair)
	s.byTrial[pair.Trial] = t
	return t
}

// startComparison creates the state for comparing the two models in pair, and starts the goroutines that send the
// copied calls and store the scores.
func (s *modelComparisonSet) startComparison(pair wanted.Pair) *modelComparison {
	p := s.p
	ctx, stop := context.WithCancel(p.ctx)
	t := &modelComparison{p: p, name: pair.Name, stop: stop, tally: paired.Tally{Trial: pair.Trial, Incarnation: rand.Text()}}
	maxBytes := int64(maxQueuedBytes)
	if limit := p.opt.Limits.Memory.Stats().Limit; limit > 0 {
		maxBytes = min(maxBytes, limit/8)
	}
	for side, cluster := range wanted.Clusters(pair.Name) {
		m := &trafficMirror{comparison: t, cluster: cluster, maxBytes: maxBytes, queue: make(chan *mirroredCallCopy, maxQueuedCopies), inFlightSem: make(chan struct{}, maxCopiesInFlight)}
		t.mirrors[side] = m
		p.spawn(func() { m.run(ctx) })
	}
	p.spawn(func() {
		for wait.Sleep(ctx, scoreStorePeriod) {
			if s.isRunning(pair.Trial) {
				t.storeScores(ctx)
			}
		}
	})
	return t
}

// isRunning reports whether any model is still being compared with its challenger under the id trial.
func (s *modelComparisonSet) isRunning(trial string) bool {
	return slices.ContainsFunc(s.p.pairs.All(), func(p wanted.Pair) bool { return p.Trial == trial })
}

// pruneEnded stops copying calls for the challengers that were stopped, and drops their state. It keeps those that
// still have pending copies.
func (s *modelComparisonSet) pruneEnded() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pruneEndedLocked()
}

// pruneEndedLocked stops and removes the comparisons that have ended and have no pending copied calls. The caller holds
// the lock.
func (s *modelComparisonSet) pruneEndedLocked() {
	maps.DeleteFunc(s.byTrial, func(trial string, t *modelComparison) bool {
		ended := !s.isRunning(trial) && t.countPendingMirroredCalls() == 0
		if ended {
			t.stop()
		}
		return ended
	})
}

// flush waits until no copied call is pending, and then writes the scores to the coordination service. It gives up when
// ctx is done.
func (s *modelComparisonSet) flush(ctx context.Context) {
	s.mu.RLock()
	all := maps.Clone(s.byTrial)
	s.mu.RUnlock()
	for trial, t := range all {
		for t.countPendingMirroredCalls() > 0 && wait.Sleep(ctx, minRetryPause) { //nolint:revive // the condition does the waiting
		}
		if s.isRunning(trial) {
			t.storeScores(ctx)
		}
	}
}

// handleGetComparisonScores serves the RPC method paired.Method, which returns the scores and counts that this proxy
// has collected for a model and its challenger.
func (s *modelComparisonSet) handleGetComparisonScores(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var trial string
	r := mpack.NewReader(req.Params)
	d := mpack.Decode(&r)
	d.Tuple(&trial)
	if d.Err() != nil {
		return nil, rpc.ErrArgument
	}
	t := s.find(trial)
	if t == nil {
		return mpack.AppendRaw(out, new(paired.Tally).Text()), nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return mpack.AppendRaw(out, t.tally.Text()), nil
}

// mirroredUpdateCounts returns the counts of the updates that this proxy has copied to the challenger of pair.
func (s *modelComparisonSet) mirroredUpdateCounts(pair wanted.Pair) routes.Copies {
	t := s.find(pair.Trial)
	if t == nil {
		return routes.Copies{}
	}

	// Count the pending copies before reading the counts of the finished ones. In the other order, a copy that ends in
	// between would be missing from both.
	pending := uint64(max(t.countPendingMirroredCalls(), 0))
	t.mu.Lock()
	defer t.mu.Unlock()
	calls := t.tally.Calls[wanted.Side(pair.Challenger)]
	return routes.Copies{Copied: calls.Copied, Missed: calls.Missed, Pending: pending}
}

// addStatusEntries calls set with one entry of get_proxy_status for each pair of a model and its challenger.
func (s *modelComparisonSet) addStatusEntries(set func(key, value string)) {
	for _, pair := range s.p.pairs.All() {
		set(routes.StatusKey(pair.Name), routes.Status{Pair: pair, Copies: s.mirroredUpdateCounts(pair)}.String())
	}
}

var copiedCalls = metrics.Counter("jubatus_challenger_updates_total",
	"Updates that the proxy has copied to a challenger, by outcome: executed or missed.", "model", "outcome")

// collectMetrics reports the counts of copied updates to Prometheus.
func (s *modelComparisonSet) collectMetrics(set metrics.Set) {
	for _, pair := range s.p.pairs.All() {
		if pair.Trial != "" {
			c := s.mirroredUpdateCounts(pair)
			set(copiedCalls, float64(c.Copied), pair.Name, "executed")
			set(copiedCalls, float64(c.Missed), pair.Name, "missed")
		}
	}
}
