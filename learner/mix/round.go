package mix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/internal/node/replica"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// roundRunner collects, folds and distributes diffs. It knows nothing of membership: a plan says which nodes
// and models take part.
type roundRunner struct {
	typ       string // of the cluster
	mixables  []engine.Mixable
	transfers *transfers
	conns     *connections
	encoder   encoder
	history   *history
	log       *slog.Logger
	routine   func(text string) // logs what happens in every round

	self     coord.Identity
	callSelf func(ctx context.Context, method string, argument []byte) ([]byte, error)
}

// isAlone reports whether this node is the only one in a list. It then needs no connection.
func (r *roundRunner) isAlone(nodes []coord.Identity) bool {
	return len(nodes) == 1 && nodes[0] == r.self
}

// modelFilter selects the models whose diffs a round may use.
type modelFilter interface {
	// Check returns why a model must not be used, or nil.
	Check(v changes.Model) error
	// Strict reports whether at least one diff must be of a usable model.
	Strict() bool
	// Floor returns what every usable model contains.
	Floor() changes.Floor
}

// roundPlan is what a round is given.
type roundPlan struct {
	modelFilter
	nodes   []coord.Identity
	certain func(context.Context) error // returns an error unless this node is still the master
	// seal may add to the description of the result, and returns the calls that this carries. It may be nil.
	seal func(roundResult) []engine.Change
}

// roundResult is what a round has sent.
type roundResult struct {
	from   []coord.Identity // the nodes whose diffs are in the result
	diffs  []changes.Diff   // the descriptions of these diffs, as far as they have one
	result *changes.Result  // nil if no diff was described
	missed []coord.Identity // the nodes that have not received the result
}

var (
	errNoDiff = errors.New("mix fails (all get_diffs fail)")
	errOlder  = errors.New("it belongs to an older model")
)

// run makes a round. Failures of single nodes are only logged; an error means that the round was abandoned.
func (r *roundRunner) run(ctx context.Context, p roundPlan) (o roundResult, err error) {
	start := time.Now()
	described := map[coord.Identity]changes.Diff{}
	mixed, from, model := r.collect(ctx, p.nodes, described, p.modelFilter)
	if err := p.certain(ctx); err != nil {
		return o, err
	}
	if mixed == nil {
		return o, explainNoUsableDiff(described, p.modelFilter)
	}
	o.from, o.diffs = from, descriptionsOf(from, described)
	var calls []engine.Change
	if o.result = describeResult(model, o.diffs, p.Floor()); o.result != nil && p.seal != nil {
		calls = p.seal(o)
	}
	origin := appendOrigin(nil, from, o.result)
	hasTrailers := len(mixed.positions) > 0 || countLeading(r.mixables) < len(r.mixables)
	if len(calls) > 0 || hasTrailers && o.result != nil {
		origin = mixed.positions.AppendTrailer(mixed.appendTrailing(replica.AppendCalls(origin, calls)))
	}
	sent := newEncodedResult(r.encoder, mixed, origin, len(described) > 0, len(described) < len(p.nodes))
	o.missed = r.distribute(ctx, p.nodes, described, sent)
	r.routine(fmt.Sprintf("mixed with %d servers in %g secs, %d bytes (serialized data) has been put.",
		len(p.nodes), time.Since(start).Seconds(), max(len(sent.compact), sent.size)))
	return o, nil
}

// explainNoUsableDiff returns why none of these diffs can be used. It matches all of the filter's reasons.
func explainNoUsableDiff(described map[coord.Identity]changes.Diff, f modelFilter) error {
	var reasons []error
	for _, d := range described {
		if err := f.Check(d.Of); err != nil && !slices.Contains(reasons, err) {
			reasons = append(reasons, err)
		}
	}
	return cmp.Or(errors.Join(reasons...), errNoDiff)
}

// collect gets the nodes' diffs and folds the valid ones that belong to the newest model. It
// returns the nodes that sent these, and the model. mixed is nil if there are none. collect also
// adds the descriptions of diffs; nodes that send one can receive the compact format.
func (r *roundRunner) collect(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, f modelFilter) (mixed *accumulator, from []coord.Identity, model changes.Model) {
	get := func(nodes []coord.Identity) iter.Seq2[[]byte, error] { return r.fetchDiffs(ctx, nodes, described) }
	reject := func(id coord.Identity, err error) {
		r.history.countLeftOut()
		r.log.Warn("the diff of " + id.Addr() + " is left out : " + err.Error())
	}
	for {
		mixed, from = foldDiffs(r.mixables, list, get, reject)
		var current []coord.Identity
		model, current = chooseBaseModel(described, from, f)
		if len(current) == len(from) {
			break
		}
		for _, id := range from { // rarely: after these nodes have missed a MIX
			if !slices.Contains(current, id) {
				reject(id, errOlder)
			}
		}
		list = current
	}
	if len(from) > 0 {
		r.routine("success to get_diff from " + formatAddresses(from))
	}
	return mixed, from, model
}

// diffsAhead is how many diffs the master receives while it folds the one before them.
const diffsAhead = 1

// fetchDiffs yields the nodes' diffs, or why there is none, in the order of the nodes. All nodes
// make their diffs at once, but send most of them one after another.
func (r *roundRunner) fetchDiffs(ctx context.Context, nodes []coord.Identity, described map[coord.Identity]changes.Diff) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		pool := r.conns.acquire()
		answered := 0
		var calls sync.WaitGroup
		defer func() {
			cancel()
			r.conns.release(pool, answered == len(nodes))
			calls.Wait()
		}()
		type answer struct {
			diff []byte
			err  error
		}
		answers, turns := make([]chan answer, len(nodes)), make([]chan struct{}, len(nodes))
		for i, id := range nodes {
			answers[i], turns[i] = make(chan answer, 1), make(chan struct{})
			calls.Go(func() {
				var a answer
				if r.isAlone(nodes) {
					a.diff, a.err = r.callSelf(ctx, "get_diff", compactDiff)
				} else {
					a.diff, a.err = r.getDiffFrom(ctx, pool, id.Addr(), turns[i])
				}
				answers[i] <- a
			})
		}
		next := 0
		for i, id := range nodes {
			for ; next <= min(i+diffsAhead, len(nodes)-1); next++ {
				close(turns[next])
			}
			a := <-answers[i]
			if a.err == nil {
				answered++
				a.diff, a.err = decompress(a.diff)
			}
			if a.err == nil {
				var d *changes.Diff
				if d, a.diff, a.err = readDiff(a.diff); d != nil {
					described[id] = *d
				}
			}
			if a.err == nil {
				a.err = finite.Scan(r.typ, a.diff)
			}
			if a.err != nil {
				r.history.countLeftOut()
				r.log.Warn("get_diff failed at " + id.Addr() + " : " + a.err.Error())
				a.diff = nil
			}
			if !yield(a.diff, a.err) {
				return
			}
		}
	}
}

// getDiffFrom gets the diff of one node, most of it not before its turn.
func (r *roundRunner) getDiffFrom(ctx context.Context, pool *rpc.Pool, addr string, turn <-chan struct{}) ([]byte, error) {
	return r.transfers.fetch(ctx, pool, addr, "get_diff", turn, func(reply []byte) ([]byte, error) {
		raw := mpack.NewReader(reply)
		return raw.Raw()
	})
}

// encodedResult is a mixed diff as it is sent to all nodes, from the same memory.
type encodedResult struct {
	compact []byte // for nodes that can receive the compact format
	size    int    // of the diff in the original's format
	params  []byte // of put_diff: the diff as a raw, and its origin
	parts   []byte // the part of params after the header of the raw, for nodes that receive parts
}

// newEncodedResult encodes a mixed diff and its origin in the compact format, in the original's, or in
// both.
func newEncodedResult(e encoder, mixed *accumulator, origin []byte, compact, original bool) (r encodedResult) {
	if compact {
		r.compact = e.encodeResult(append(mixed.append(nil, true), origin...))
	}
	if original {
		const header = 6 // the most bytes before the diff
		b := mixed.append(make([]byte, header, header+mixed.largest+mixed.largest/16+len(origin)+64), false)
		r.size = len(b) - header
		b = append(b, origin...)
		head := mpack.AppendRawHeader(mpack.AppendArrayHeader(nil, 3), r.size)
		start := header - len(head)
		copy(b[start:], head)
		r.params, r.parts = b[start:], b[header:]
	}
	return r
}

// distribute sends a mixed diff to all nodes, including those that did not
// contribute: their models must stay up to date. It returns the nodes that have not received it.
func (r *roundRunner) distribute(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, sent encodedResult) (missed []coord.Identity) {
	pool := r.conns.acquire()
	errs := make([]error, len(list))
	var calls sync.WaitGroup
	for i, id := range list {
		_, compact := described[id]
		if compact && r.isAlone(list) {
			_, errs[i] = r.callSelf(ctx, "put_diff", sent.compact)
			continue
		}
		calls.Go(func() { errs[i] = r.putDiffTo(ctx, pool, id.Addr(), compact, sent) })
	}
	calls.Wait()
	r.conns.release(pool, errors.Join(errs...) == nil)

	var received []coord.Identity
	for i, id := range list {
		if errs[i] != nil {
			r.log.Warn("put_diff failed at " + id.Addr() + " : " + errs[i].Error())
			missed = append(missed, id)
			continue
		}
		received = append(received, id)
	}
	if len(received) > 0 {
		r.routine("success to put_diff to " + formatAddresses(received))
	}
	return missed
}

// putDiffTo sends a mixed diff to one node.
func (r *roundRunner) putDiffTo(ctx context.Context, pool *rpc.Pool, addr string, compact bool, sent encodedResult) error {
	if compact {
		_, err := r.transfers.call(ctx, pool, addr, "put_diff", sent.compact, nil)
		return err
	}
	_, err := r.transfers.call(ctx, pool, addr, "put_diff", sent.parts, nil)
	switch {
	case !errors.Is(err, rpc.ErrMethodNotFound):
		return err
	case sent.size > math.MaxUint32:
		return tooLargeError(sent.size)
	}
	_, err = pool.CallBody(ctx, addr, 0, "put_diff", nil, sent.params)
	return err
}

// formatVersions formats versions for the log: [0th, 1st, 2nd].
func formatVersions(vs []uint64) string {
	list := make([]string, len(vs))
	for i, v := range vs {
		suffix := "th"
		if v/10%10 != 1 && v%10 < 4 {
			suffix = []string{"th", "st", "nd", "rd"}[v%10]
		}
		list[i] = fmt.Sprint(v, suffix)
	}
	return "[" + strings.Join(list, ", ") + "]"
}

// formatAddresses formats nodes for the log: [ip:port, ip:port].
func formatAddresses(nodes []coord.Identity) string {
	list := make([]string, len(nodes))
	for i, id := range nodes {
		list[i] = id.Addr()
	}
	return "[" + strings.Join(list, ", ") + "]"
}
