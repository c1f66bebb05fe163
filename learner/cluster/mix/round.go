package mix

import (
	"bytes"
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
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// roundRunner is the master's side of a round: it collects, combines and distributes diffs. It knows nothing of
// membership. A roundPlan says which servers and models take part.
type roundRunner struct {
	// typ is the type of the cluster's servers.
	typ       string
	mixables  []engine.Mixable
	transfers *chunkedTransfers
	conns     *reusablePool
	encoder   diffCompressor
	history   *roundHistory
	log       *slog.Logger

	// logRoundMessage logs a message that occurs in every round, at a level that does not flood the log.
	logRoundMessage func(text string)

	self     coord.Identity
	callSelf func(ctx context.Context, method string, argument []byte) ([]byte, error)
}

// isAlone reports whether this server is the only one in nodes. It then needs no connection.
func (r *roundRunner) isAlone(nodes []coord.Identity) bool {
	return len(nodes) == 1 && nodes[0] == r.self
}

// modelVersionFilter selects the models whose diffs a round may use.
type modelVersionFilter interface {
	// Check returns nil if a model with the version v may be used, and otherwise the reason.
	Check(v changes.ModelVersion) error
	// Strict reports whether a round must fail unless at least one diff comes from a model that passes Check.
	Strict() bool
	// LowWaterMark returns the low-water mark: the changes that a model must contain to pass Check.
	LowWaterMark() changes.LowWaterMark
}

// roundPlan is the input of one round.
type roundPlan struct {
	modelVersionFilter
	servers []coord.Identity

	// checkMaster returns an error unless this server is still the master.
	checkMaster func(context.Context) error
	// seal, unless it is nil, is called before the result is distributed. It may add to the result's version
	// information, and returns the broadcast updates to distribute with the result.
	seal func(roundResult) []engine.Change
}

// roundResult is the outcome of one round.
type roundResult struct {
	// contributors lists the servers whose diffs are in the result.
	contributors []coord.Identity

	// diffs has the version information of the diffs in the result. Servers that run the original Jubatus or the first
	// release of this implementation send no such information.
	diffs []changes.Diff

	// result is the version information of the model after the round. It is nil if no diff came with version
	// information.
	result *changes.Result

	// missed lists the servers that have not received the result.
	missed []coord.Identity

	// leftCopies is set if a server has copies of updates that only another round can share.
	leftCopies bool
}

var (
	errNoDiff     = errors.New("mix fails (all get_diffs fail)")
	errOlderModel = errors.New("it belongs to an older model")
)

// leadPlannedRound leads the round that p describes. Failures of single servers are only logged. An error means that the
// round was abandoned before any server got a result.
func (r *roundRunner) leadPlannedRound(ctx context.Context, p roundPlan) (o roundResult, err error) {
	start := time.Now()
	described := map[coord.Identity]changes.Diff{}
	mixed, from, model := r.collectAndSumDiffs(ctx, p.servers, described, p.modelVersionFilter)

	// Collecting can take long. If the lock was lost meanwhile, another master may be distributing a result of its own.
	if err := p.checkMaster(ctx); err != nil {
		return o, err
	}
	if mixed == nil {
		return o, noUsableDiffError(described, p.modelVersionFilter)
	}
	o.contributors, o.diffs = from, diffVersionsOf(from, described)
	var calls []engine.Change
	if o.result = newMixResultVersion(model, o.diffs, p.LowWaterMark()); o.result != nil && p.seal != nil {
		calls = p.seal(o)
	}
	origin := appendDiffOrigin(nil, from, o.result)
	hasTrailers := len(mixed.positions) > 0 || countTrailingParts(r.mixables) > 0
	if len(calls) > 0 || hasTrailers && o.result != nil {
		origin = mixed.positions.AppendTrailer(mixed.appendTrailingDiffs(replica.AppendCalls(origin, calls)))
	}
	sent := newEncodedResult(r.encoder, mixed, origin, len(described) > 0, len(described) < len(p.servers))
	o.missed, o.leftCopies = r.sendMixedDiffToServers(ctx, p.servers, described, sent)
	r.logRoundMessage(fmt.Sprintf("mixed with %d servers in %g secs, %d bytes (serialized data) has been put.",
		len(p.servers), time.Since(start).Seconds(), max(len(sent.compact), sent.originalSize)))
	return o, nil
}

// noUsableDiffError returns an error that says why the filter f rejects all diffs in described. errors.Is matches
// each of the reasons.
func noUsableDiffError(described map[coord.Identity]changes.Diff, f modelVersionFilter) error {
	var reasons []error
	for _, d := range described {
		if err := f.Check(d.Of); err != nil && !slices.Contains(reasons, err) {
			reasons = append(reasons, err)
		}
	}
	return cmp.Or(errors.Join(reasons...), errNoDiff)
}

// collectAndSumDiffs fetches the diffs of the servers in list, and sums up the valid ones that are based on the newest
// model version. It returns the sum, the servers whose diffs are in it, and that version. mixed is nil if there is no
// such diff.
//
// It stores the version information of each diff in described. Only the servers that send such information support the
// compact format.
func (r *roundRunner) collectAndSumDiffs(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, f modelVersionFilter) (mixed *diffAccumulator, from []coord.Identity, model changes.ModelVersion) {
	get := func(nodes []coord.Identity) iter.Seq2[[]byte, error] { return r.fetchDiffs(ctx, nodes, described) }
	reject := func(id coord.Identity, err error) {
		r.history.countMissingDiff()
		r.log.Warn("the diff of " + id.Addr() + " is left out : " + err.Error())
	}
	for {
		mixed, from = foldDiffs(r.mixables, list, get, reject)
		var current []coord.Identity
		model, current = chooseBaseModel(described, from, f)
		list = withoutOverlaps(current, described, model)
		if len(list) == len(from) {
			break
		}

		// In rare cases, a server has missed a MIX, or its diff overlaps another because of borrowed copies. Such diffs are
		// already in the sum, so the sum is computed again without them.
		for _, id := range from {
			switch {
			case !slices.Contains(current, id):
				reject(id, errOlderModel)
			case !slices.Contains(list, id):
				reject(id, errOverlap)
			}
		}
	}
	if len(from) > 0 {
		r.logRoundMessage("success to get_diff from " + formatAddresses(from))
	}
	return mixed, from, model
}

// prefetchedDiffs is how many further diffs the master receives while it adds one.
const prefetchedDiffs = 1

// fetchDiffs yields the diff of each of nodes in turn, or the reason why there is none. All servers make their diffs at the same
// time, but each sends only the first part until its turn comes. That bounds the master's memory.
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
			for ; next <= min(i+prefetchedDiffs, len(nodes)-1); next++ {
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
				r.history.countMissingDiff()
				r.log.Warn("get_diff failed at " + id.Addr() + " : " + a.err.Error())
				a.diff = nil
			}
			if !yield(a.diff, a.err) {
				return
			}
		}
	}
}

// getDiffFrom fetches the diff of the server at addr. After the first part, it waits until turn is closed.
func (r *roundRunner) getDiffFrom(ctx context.Context, pool *rpc.Pool, addr string, turn <-chan struct{}) ([]byte, error) {
	return r.transfers.fetchVersionedDiffOrModel(ctx, pool, addr, "get_diff", turn, func(reply []byte) ([]byte, error) {
		raw := mpack.NewReader(reply)
		return raw.Raw()
	})
}

// encodedResult is a mixed diff in the formats in which it is sent. All servers get it from the same memory.
type encodedResult struct {
	// compact is the mixed diff in the compact format, for the servers that support it.
	compact []byte

	// originalSize is the size of the diff in the original Jubatus's format.
	originalSize int

	// params is the encoded argument array for the original Jubatus's method put_diff: the mixed diff as a MessagePack
	// raw, followed by its origin (see diffOrigin).
	params []byte

	// chunkedArgument is the mixed diff in the original Jubatus's format, followed by its origin, as the argument of a
	// chunked put_diff. It is params without the MessagePack headers, and is sent to servers that support chunked calls,
	// but not the compact format.
	chunkedArgument []byte
}

// newEncodedResult encodes a mixed diff and its origin in the compact format, in the original Jubatus's, or in
// both.
func newEncodedResult(e diffCompressor, mixed *diffAccumulator, origin []byte, compact, original bool) (r encodedResult) {
	if compact {
		r.compact = e.encodeResult(append(mixed.append(nil, true), origin...))
	}
	if original {
		const header = 6 // the maximum size of the array and raw headers before the diff
		b := mixed.append(make([]byte, header, header+mixed.largestDiffSize+mixed.largestDiffSize/16+len(origin)+64), false)
		r.originalSize = len(b) - header
		b = append(b, origin...)
		head := mpack.AppendRawHeader(mpack.AppendArrayHeader(nil, 3), r.originalSize)
		start := header - len(head)
		copy(b[start:], head)
		r.params, r.chunkedArgument = b[start:], b[header:]
	}
	return r
}

// sendMixedDiffToServers sends a mixed diff to all servers in list, including those that have not contributed, because their
// models must stay current. The results are as in roundResult.
func (r *roundRunner) sendMixedDiffToServers(ctx context.Context, list []coord.Identity, described map[coord.Identity]changes.Diff, sent encodedResult) (missed []coord.Identity, leftCopies bool) {
	pool := r.conns.acquire()
	answers, errs := make([][]byte, len(list)), make([]error, len(list))
	var calls sync.WaitGroup
	for i, id := range list {
		_, compact := described[id]
		if compact && r.isAlone(list) {
			answers[i], errs[i] = r.callSelf(ctx, "put_diff", sent.compact)
			continue
		}
		calls.Go(func() {
			if compact {
				answers[i], errs[i] = r.transfers.call(ctx, pool, id.Addr(), "put_diff", sent.compact, nil)
			} else {
				errs[i] = r.putOriginalDiffTo(ctx, pool, id.Addr(), sent)
			}
		})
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
		leftCopies = leftCopies || bytes.Equal(answers[i], wantsAnotherRound)
	}
	if len(received) > 0 {
		r.logRoundMessage("success to put_diff to " + formatAddresses(received))
	}
	return missed, leftCopies
}

func (r *roundRunner) putOriginalDiffTo(ctx context.Context, pool *rpc.Pool, addr string, sent encodedResult) error {
	_, err := r.transfers.call(ctx, pool, addr, "put_diff", sent.chunkedArgument, nil)
	switch {
	case !errors.Is(err, rpc.ErrMethodNotFound):
		return err
	case sent.originalSize > math.MaxUint32:
		return tooLargeError(sent.originalSize)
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

// formatAddresses formats servers for the log: [ip:port, ip:port].
func formatAddresses(nodes []coord.Identity) string {
	list := make([]string, len(nodes))
	for i, id := range nodes {
		list[i] = id.Addr()
	}
	return "[" + strings.Join(list, ", ") + "]"
}
