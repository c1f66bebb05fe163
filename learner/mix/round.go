package mix

import (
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
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/internal/replica"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// mix makes one MIX. This node is the master.
func (m *linear) mix(ctx context.Context) error {
	_, err := m.mixWith(ctx, nil)
	return err
}

// outcome is what the master knows of a round.
type outcome struct {
	admission                  // as read before it
	from      []coord.Identity // the nodes whose diffs are in the result
	result    *changes.Result  // nil if no diff was described
	carries   bool             // whether the result has calls
}

// mixWith makes a MIX. If there is a marker, it is part of a commit, and the result contains that.
func (m *linear) mixWith(ctx context.Context, marker changes.Set) (outcome, error) {
	list, err := m.nodes(ctx)
	if err != nil {
		return outcome{}, err
	}
	m.routine("got ZooKeeper lock, starting mix")
	defer m.counter.led(time.Now())
	o, err := m.round(ctx, list, marker)
	m.history.led(err)
	var vs []uint64
	m.read(func() { vs = modelVersions(m.mixables) })
	m.routine(".... mix done. versions" + versions(vs))
	return o, err
}

// routine logs what happens in every round. With prompt sharing there can be one
// every second.
func (m *linear) routine(text string) {
	level := slog.LevelInfo
	if m.Prompt {
		level = slog.LevelDebug
	}
	m.Log.Log(activity.Routine, level, text)
}

var (
	errNoDiff       = errors.New("mix fails (all get_diffs fail)")
	errUnregistered = errors.New("this server is not registered at present")
	errMissing      = errors.New("servers are not registered again yet")
	errOlder        = errors.New("it belongs to an older model")
)

// nodes returns the cluster's nodes, sorted by name. It returns an error if
// some are known to be missing, because a node that is left out of a MIX
// becomes obsolete and loses what only it has learned. The list must therefore
// contain this node and, after an outage of the coordination service, the nodes
// from before, which register again.
func (m *linear) nodes(ctx context.Context) ([]coord.Identity, error) {
	draining := m.state().draining
	if draining {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, serviceTimeout)
		defer cancel()
	}
	path := coord.NodesPath(m.Type, m.Name)
	list, err := coord.FetchNodes(ctx, m.Coordinator, path)
	if err != nil {
		return nil, err
	}
	known, err := m.View.Nodes(ctx, path)
	if err != nil {
		return nil, err
	}
	if draining {
		// This node cannot wait, and its own entry may have been deleted.
		return union(list, append(slices.Clone(known), m.Self)), nil
	}
	if !slices.Contains(list, m.Self) {
		return nil, errUnregistered
	}
	missing := slices.DeleteFunc(slices.Clone(known), func(id coord.Identity) bool { return slices.Contains(list, id) })
	m.mu.Lock()
	begins := len(missing) > 0 && !m.waiting
	m.waiting = len(missing) > 0
	m.mu.Unlock()
	if begins {
		m.Log.Info("waiting for servers to be registered again", "servers", missing)
	}
	if len(missing) > 0 {
		return nil, errMissing
	}
	return list, nil
}

// union returns the nodes in either list, sorted by name.
func union(a, b []coord.Identity) []coord.Identity {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y coord.Identity) int { return strings.Compare(x.String(), y.String()) })
	return slices.Compact(all)
}

// round collects the nodes' diffs, folds them, and sends the result to all
// nodes. Failures of single nodes are only logged; an error means that the
// round was abandoned.
func (m *linear) round(ctx context.Context, list []coord.Identity, marker changes.Set) (o outcome, err error) {
	start := time.Now()
	if err := m.certain(ctx); err != nil {
		return o, err
	}
	if o.admission, err = m.readAdmission(ctx); err != nil {
		return o, err
	}
	described := map[coord.Identity]changes.Diff{}
	mixed, from, model := m.collect(ctx, list, described, o.admission)
	if err := m.certain(ctx); err != nil {
		return o, err
	}
	if mixed == nil {
		return o, unusable(described, o.admission)
	}
	diffs := belongingTo(from, described)
	var calls []engine.Change
	if o.from, o.result = from, describe(model, diffs, o.LegacyFloor()); o.result != nil && marker != nil {
		o.result.Changes, calls = o.result.Changes.Union(marker), m.passengers(o, list)
	}
	origin := appendOrigin(nil, from, o.result)
	if o.carries = len(calls) > 0; o.carries {
		origin = replica.AppendCalls(origin, calls)
	}
	result := m.newResult(mixed, origin, len(described) > 0, len(described) < len(list))
	m.distribute(ctx, list, described, result)
	if len(diffs) == len(list) && marker == nil {
		m.raise(ctx, o.admission, diffs)
	}
	m.routine(fmt.Sprintf("mixed with %d servers in %g secs, %d bytes (serialized data) has been put.",
		len(list), time.Since(start).Seconds(), max(len(result.compact), result.size)))
	return o, m.certain(ctx)
}

// unusable returns why none of these diffs can be used.
func unusable(described map[coord.Identity]changes.Diff, a admission) error {
	err := errNoDiff
	for _, d := range described {
		if !a.Legacy && d.Of.Clears != a.Epoch.Number {
			return errEpoch
		}
		if !a.admits(d.Of) {
			err = errFloor
		}
	}
	return err
}

// collect gets the nodes' diffs and folds the valid ones that belong to the newest model. It
// returns the nodes that sent these, and the model. mixed is nil if there are none. collect also
// adds the descriptions of diffs; nodes that send one can receive the compact format.
func (m *linear) collect(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, a admission) (mixed *accumulator, from []coord.Identity, model changes.Model) {
	get := func(nodes []coord.Identity) iter.Seq2[[]byte, error] { return m.diffs(ctx, nodes, described) }
	reject := func(id coord.Identity, err error) {
		m.history.leftOut()
		m.Log.Warn("the diff of " + id.Addr() + " is left out : " + err.Error())
	}
	for {
		mixed, from = fold(m.mixables, list, get, reject)
		var current []coord.Identity
		model, current = newest(described, from, a)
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
		m.routine("success to get_diff from " + addresses(from))
	}
	return mixed, from, model
}

// diffsAhead is how many diffs the master receives while it folds the one before them.
const diffsAhead = 1

// diffs yields the nodes' diffs, or why there is none, in the order of the nodes. All nodes
// make their diffs at once, but send most of them one after another. The connections are new:
// while the master waits for slow nodes, the others could close connections that are reused
// as idle.
func (m *linear) diffs(ctx context.Context, nodes []coord.Identity, described map[coord.Identity]changes.Diff) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		pool := m.newPool()
		var calls sync.WaitGroup
		defer func() {
			cancel()
			pool.Close()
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
				diff, err := m.getDiffFrom(ctx, pool, id.Addr(), turns[i])
				answers[i] <- answer{diff, err}
			})
		}
		next := 0
		for i, id := range nodes {
			for ; next <= min(i+diffsAhead, len(nodes)-1); next++ {
				close(turns[next])
			}
			a := <-answers[i]
			if a.err == nil {
				a.diff, a.err = expand(a.diff)
			}
			if a.err == nil {
				var d *changes.Diff
				if d, a.diff, a.err = readDiff(a.diff); d != nil {
					described[id] = *d
				}
			}
			if a.err == nil {
				a.err = finite.Scan(m.Type, a.diff)
			}
			if a.err != nil {
				m.history.leftOut()
				m.Log.Warn("get_diff failed at " + id.Addr() + " : " + a.err.Error())
				a.diff = nil
			}
			if !yield(a.diff, a.err) {
				return
			}
		}
	}
}

// getDiffFrom gets the diff of one node, most of it not before its turn.
func (m *linear) getDiffFrom(ctx context.Context, pool *rpc.Pool, addr string, turn <-chan struct{}) ([]byte, error) {
	diff, err := m.transfers.call(ctx, pool, addr, "get_diff", compactDiff, turn)
	if !errors.Is(err, rpc.ErrMethodNotFound) {
		return diff, err
	}
	select {
	case <-turn:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply, err := pool.Call(ctx, addr, 0, "get_diff", ignored)
	if err != nil {
		return nil, err
	}
	r := mpack.NewReader(reply)
	return r.Raw()
}

// result is a mixed diff as it is sent to all nodes, from the same memory.
type result struct {
	compact []byte // for nodes that can receive the compact format
	size    int    // of the diff in the original's format
	params  []byte // of put_diff: the diff as a raw, and its origin
	parts   []byte // the part of params after the header of the raw, for nodes that receive parts
}

// newResult encodes a mixed diff and its origin in the compact format, in the original's, or in
// both.
func (m *linear) newResult(mixed *accumulator, origin []byte, compact, original bool) (r result) {
	if compact {
		r.compact = m.compress(append(mixed.append(nil, true), origin...))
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
// contribute: their models must stay up to date.
func (m *linear) distribute(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, r result) {
	pool := m.newPool()
	defer pool.Close()
	errs := make([]error, len(list))
	var calls sync.WaitGroup
	for i, id := range list {
		_, compact := described[id]
		calls.Go(func() { errs[i] = m.putDiffTo(ctx, pool, id.Addr(), compact, r) })
	}
	calls.Wait()
	var received []coord.Identity
	for i, id := range list {
		if errs[i] != nil {
			m.Log.Warn("put_diff failed at " + id.Addr() + " : " + errs[i].Error())
			continue
		}
		received = append(received, id)
	}
	if len(received) > 0 {
		m.routine("success to put_diff to " + addresses(received))
	}
}

// putDiffTo sends a mixed diff to one node.
func (m *linear) putDiffTo(ctx context.Context, pool *rpc.Pool, addr string, compact bool, r result) error {
	if compact {
		_, err := m.transfers.call(ctx, pool, addr, "put_diff", r.compact, nil)
		return err
	}
	_, err := m.transfers.call(ctx, pool, addr, "put_diff", r.parts, nil)
	switch {
	case !errors.Is(err, rpc.ErrMethodNotFound):
		return err
	case r.size > math.MaxUint32:
		return tooLarge(r.size)
	}
	_, err = pool.CallBody(ctx, addr, 0, "put_diff", nil, r.params)
	return err
}

// versions formats versions for the log: [0th, 1st, 2nd].
func versions(vs []uint64) string {
	var b strings.Builder
	for i, v := range vs {
		if i > 0 {
			b.WriteString(", ")
		}
		suffix := "th"
		if tens := v / 10 % 10; tens != 1 {
			switch v % 10 {
			case 1:
				suffix = "st"
			case 2:
				suffix = "nd"
			case 3:
				suffix = "rd"
			}
		}
		fmt.Fprintf(&b, "%d%s", v, suffix)
	}
	return "[" + b.String() + "]"
}

// addresses formats nodes for the log: [ip:port, ip:port].
func addresses(nodes []coord.Identity) string {
	list := make([]string, len(nodes))
	for i, id := range nodes {
		list[i] = id.Addr()
	}
	return "[" + strings.Join(list, ", ") + "]"
}
