package mix

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/packed"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// participant is the role that a server has in every round of MIX, including the rounds that it leads: it sends its diff
// and receives the mixed diff. It also sends its whole model to other servers, and adopts theirs.
type participant struct {
	*mixer
	mixables []engine.Mixable
	stored   *positioned.Engine
	journal  replica.Journal
	encoder  diffCompressor

	// modelCopies caches the packed copies of the model that other servers fetch.
	modelCopies packed.Copies

	stragglers stragglers

	// sentIDs has the ids of the diffs that were sent since the last result. diffLock guards sentIDs and the following
	// two fields.
	sentIDs []uint64

	// sentChanges is the set of this server's own changes at the time of its last diff. All of them are shared once the
	// result of that round has arrived.
	sentChanges changes.VersionVector

	// sentInSession is the coordination session in which the last diff was made.
	sentInSession string

	// absentIncarnations are the incarnations whose copies this server replays before its next diff. diffLock guards them.
	absentIncarnations []uint64

	// wantsToBorrow is set if the last result has left absentIncarnations whose copies this server may replay.
	wantsToBorrow atomic.Bool
}

var errConfigNotSet = errors.New("config_not_set")

func newParticipant(m *mixer) *participant {
	p := &participant{mixer: m, mixables: m.Engine.Mixables(), journal: replica.Memory(m.replica), encoder: newDiffCompressor(m.Engine.Mixables())}
	p.stored = positioned.Wrap(m.Engine)
	p.stragglers.changed = make(chan struct{}, 1)
	if m.State != nil {
		p.journal = m.State
	}
	// A cached copy may lack what this server has learned since the last MIX. That is harmless, because this server shares
	// those changes in a later MIX.
	p.modelCopies = packed.Copies{
		Model: m.Model, Pack: func(b []byte) []byte { return m.Engine.Pack(m.replica.Version().Append(mpack.AppendNil(b))) },
		Max: 2, Stamp: m.modelChanges.Load,
	}
	return p
}

// registerMethods registers the methods that other servers call. They do not wait for one of the server's threads,
// because a server that waits for others must still answer them.
func (p *participant) registerMethods() {
	services := map[string]*chunkedMethod{
		"get_diff": {do: func(format []byte, working func()) (payload, error) {
			compact := bytes.Equal(format, compactDiff)
			b, err := p.makeDiff(compact, working)
			if compact && err == nil {
				b = p.encoder.encodeDiff(b)
			}
			return payload{bytes: b}, err
		}},
		"put_diff": {do: func(result []byte, working func()) (payload, error) {
			b, err := decompress(result)
			if err != nil {
				return payload{}, err
			}
			r := mpack.NewReader(b)
			diff, err := r.Object()
			if err != nil {
				return payload{}, err
			}
			another, err := p.receiveResult(diff, b, result, readDiffOrigin(&r, p.Self), working)
			if another {
				return payload{bytes: wantsAnotherRound}, err
			}
			return payload{}, err
		}},
		"get_model": {do: func(format []byte, working func()) (payload, error) {
			return p.packedModelCopy(p.ctx, bytes.Equal(format, compactDiff), working)
		}},
		"load_model":     {do: p.handleLoadModel},
		"get_checkpoint": {do: p.getCheckpoint},
	}
	for name, handle := range p.server.Protocol.Methods() {
		services[name] = &chunkedMethod{do: func(argument []byte, working func()) (payload, error) {
			b, err := handle(argument, working)
			return payload{bytes: b}, err
		}}
	}
	if p.server.Member.Epochs {
		services["sync_model"] = &chunkedMethod{do: p.confirmModelOnDisk}
		services["get_previous"] = &chunkedMethod{do: p.getPreviousModel}
		services["get_previous"].mayRunLong.Store(true)
		services["stage_backup"].mayRunLong.Store(true)
		services["stage_saved"].mayRunLong.Store(true)
		services["sync_model"].mayRunLong.Store(true)
	}
	services["get_model"].mayRunLong.Store(true)
	services["get_checkpoint"].mayRunLong.Store(true)

	// Register the chunked methods (put_part and get_part) before the original Jubatus's methods.
	// chunkedTransfers.fetchVersionedDiffOrModel relies on that order to distinguish a starting server from one that
	// lacks them.
	p.transfers.registerChunkedMethods(p.RPC, services)
	p.RPC.HandleUnbounded("get_diff", p.getDiff)
	p.RPC.HandleUnbounded("put_diff", p.putDiff)
	p.RPC.HandleUnbounded("get_model", p.getModel)
}

// checkReady returns an error while this server must not take part in a MIX.
func (p *participant) checkReady() error {
	if err := p.server.Status.State().Barred; err != nil || p.Ready == nil {
		return err
	}
	return p.Ready()
}

// getDiff handles the method get_diff, which ignores its argument and returns the diff in a raw.
func (p *participant) getDiff(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := skipIntegerArgument(req); err != nil {
		return nil, err
	}
	diff, err := p.makeDiff(false, func() {})
	if err != nil {
		return nil, err
	}
	return appendRaw(out, diff)
}

// maxSentIDs limits the length of participant.sentIDs, which would otherwise grow without bound if a client kept
// calling get_diff outside a MIX.
const maxSentIDs = 64

// makeDiff returns what this server has learned since the last MIX, and marks that as sent. It calls working once it has
// locked the model.
func (p *participant) makeDiff(compact bool, working func()) (b []byte, err error) {
	if len(p.mixables) == 0 {
		return nil, errConfigNotSet
	}
	began := time.Now()
	p.diffLock.Lock()
	defer p.diffLock.Unlock()
	if err := p.checkReady(); err != nil {
		return nil, err
	}
	p.borrowForAbsentIncarnations()
	defer p.journal.Pause(p.ctx)()
	p.withReadLock(func() {
		working()
		p.scheduler.noteDiffSent(began)
		p.backlog.noteDiffSent()
		p.journal.Sent()
		d := changes.Diff{ID: rand.Uint64(), Of: p.replica.Version(), Own: p.journal.Own(), Kept: p.journal.Kept()}
		p.sentIDs, p.sentChanges = append(p.sentIDs[max(0, len(p.sentIDs)-maxSentIDs):], d.ID), d.Own
		p.sentInSession = p.Coordinator.Session().ID
		if compact {
			b = d.Append(mpack.AppendNil(nil))
		}
		b = appendDiffs(p.mixables, b, compact)
		if compact {
			b = p.stored.Positions.AppendTrailer(b)
		}
	})

	// Schedule another round, because the master may die after only some servers have received its result. Skip this if
	// some servers (stragglers) have missed the last round that this server led: this server leads a new round anyway as soon
	// as they answer pings. Scheduling a round in that case would also make two servers that cannot reach each other
	// trigger rounds endlessly.
	if len(p.stragglers.list()) == 0 {
		p.scheduler.requestRoundAfter(p.CallTimeout())
	}
	return b, nil
}

// putDiff handles the original Jubatus's method put_diff. Servers of this implementation send two more arguments, which
// the original ignores; see diffOrigin.
func (p *participant) putDiff(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args, _, err := readArguments(req, 1)
	if err != nil {
		return nil, err
	}
	diff, err := args.Raw()
	if err != nil {
		return nil, err
	}
	if _, err := p.receiveResult(diff, diff, diff, readDiffOrigin(&args, p.Self), func() {}); err != nil {
		return nil, err
	}
	return mpack.AppendUint(out, 0), nil
}

// receiveResult adds diff, the mixed diff of a round, to the model, and journals it.
//
// message is the payload as it was received, possibly compressed. whole is its decompressed content, which is diff and
// the data that follow it. another is set if this server has copies of updates that only another round can share.
func (p *participant) receiveResult(diff, whole, message []byte, from diffOrigin, working func()) (another bool, err error) {
	if len(p.mixables) == 0 {
		return false, errConfigNotSet
	}
	if err := p.checkReady(); err != nil {
		return false, err
	}
	parts, err := splitDiffByMixable(whole, p.mixables)
	if err != nil {
		return false, err
	}
	t, vs, err := p.applyResult(diff, message, parts, from, working)
	if errors.Is(err, errDiffAlreadyApplied) {
		return false, nil
	}
	if err != nil {
		p.Log.Warn(fmt.Sprintf("put_diff with %d bytes failed: %v", len(message), err))
		return false, err
	}
	p.logRoundMessage(fmt.Sprintf("put_diff with %d bytes finished %s versions %s", len(message), describeTransition(t), formatVersions(vs)))
	p.journal.Commit() //nolint:errcheck // the status reports a failure, and the other servers have this result too
	// The master expects the list of active servers to be up to date after this call. Wait for that, but only briefly,
	// because the coordination service may be unresponsive.
	select {
	case <-t.Listed:
	case <-p.ctx.Done():
	case <-time.After(time.Second):
	}
	return p.wantsToBorrow.Load(), nil
}

// errDiffAlreadyApplied is the error for a mixed diff that the model already contains, or that is from before the model
// was last cleared.
var errDiffAlreadyApplied = errors.New("the model has this diff already")

// applyResult adds a mixed diff to the model, provided that it fits the model. parts is that diff, split into one part
// for each mixable. It returns the resulting change of the server's membership, and the versions of the mixables.
func (p *participant) applyResult(diff, message []byte, parts [][]byte, from diffOrigin, working func()) (t member.Transition, vs []uint64, err error) {
	p.diffLock.Lock()
	defer p.diffLock.Unlock()
	var accepted, touched, again, incomplete bool
	var verdict changes.Decision
	var was changes.ModelVersion
	p.changeModel(func() {
		working()
		was = p.replica.Version()
		switch verdict = p.verdictOnMixedDiff(from); verdict {
		case changes.Ignore:
			err = errDiffAlreadyApplied

		// With changes.Add, the result lacks this server's diff, which must be sent again in the next round.
		case changes.Add:
			requeueDiffs(p.mixables)
			fallthrough
		case changes.AddOwn:
			p.replica.Mix(p.modelVersionWithMixedDiff(from, verdict), func() bool {
				accepted, touched, err = applyDiffs(p.mixables, parts)
				return touched
			})
			if touched && !accepted {
				p.replica.MixedInPart(was, member.NewName())
			}
			if accepted {
				p.stored.Positions.Merge(from.positions)
				outcomes, made := p.replica.Execute(from.calls)
				p.journal.Committed(message, verdict == changes.AddOwn, was, made)
				p.server.Protocol.Executed(p.replica.Version().Name, outcomes)
			}
		}
		vs, again = modelVersions(p.mixables), accepted && slices.ContainsFunc(p.mixables, needsAnotherMix)
		incomplete = anyHoldsBackChanges(p.mixables)
	})
	if err != nil && !touched {
		return t, nil, err
	}
	p.sentIDs = nil
	p.scheduler.requestRoundAfter(0)
	p.stragglers.forgetIfOtherServerLed()
	examples, took := p.scheduler.noteMixEnded(verdict == changes.AddOwn)
	if verdict == changes.AddOwn {
		p.backlog.noteShared()
	}
	p.history.addReceivedRound(Round{
		ID: crc32.Checksum(diff, castagnoli), At: time.Now(), Took: took,
		Bytes: len(message), Version: slices.Max(vs), Examples: examples,
	})

	event := membership.Event{Kind: membership.Rejected}
	if accepted && err == nil {
		p.noteAbsentIncarnations(was)
		event.Kind = membership.Accepted
		event.Delayed = verdict != changes.AddOwn || p.sentInSession != p.Coordinator.Session().ID
	}
	t = p.server.Status.Step(event)
	// After a failure, or if only some mixables have accepted the result, the model lacks a part of the result.
	if err != nil || touched && !accepted {
		t.Listed = p.server.Status.Report(membership.Damaged).Listed
	}
	if again && !t.After.Draining {
		p.scheduler.noteUpdate(0)
	}
	if incomplete && !t.After.Draining {
		p.scheduler.requestRoundAfter(followUpRoundDelay)
	}
	return t, vs, err
}

// needsAnotherMix reports whether m would gain from another MIX even without further updates.
func needsAnotherMix(m engine.Mixable) bool {
	s, ok := m.(engine.Converging)
	return ok && s.Unsettled()
}

// verdictOnMixedDiff decides whether and how to add a mixed diff to the model. The parameter from says whose diffs
// it contains. The caller must hold the model's lock.
func (p *participant) verdictOnMixedDiff(from diffOrigin) changes.Decision {
	verdict := changes.Add
	if from.result != nil {
		verdict = p.replica.Version().Decide(*from.result, p.sentIDs)
	}
	if verdict == changes.Add && p.includesPreRestartDiff(from) {
		return changes.Refuse
	}
	// The master lists this server as a contributor, so the result has its diff. ModelVersion.Decide recognizes diffs by their
	// ids, so it misses a diff that was sent without one.
	if verdict == changes.Add && from.includesOwn {
		verdict = changes.AddOwn
	}
	if verdict != changes.Ignore && from.result != nil && p.hasUnsharedChangesOf(from.result, verdict == changes.AddOwn) {
		return changes.Refuse
	}
	return verdict
}

// includesPreRestartDiff reports whether a mixed diff, which from describes, contains a diff that this server sent before
// it was restarted. Replaying the journal has marked those changes as unshared again, so they would count twice.
func (p *participant) includesPreRestartDiff(from diffOrigin) bool {
	return from.includesOwn && from.result != nil && len(p.sentIDs) == 0 && p.State != nil
}

// modelVersionWithMixedDiff returns the version that the model has after adding the mixed diff that from describes. The
// caller must hold the model's lock.
func (p *participant) modelVersionWithMixedDiff(from diffOrigin, verdict changes.Decision) changes.ModelVersion {
	if from.result != nil {
		return from.result.ModelVersion
	}
	next := p.replica.Version()
	next.Unknown = true
	if verdict == changes.AddOwn {
		next.Changes = next.Changes.Union(p.sentChanges)
	}
	return next
}

// confirmModelOnDisk handles the method sync_model, by which a master confirms a commit (see membership.Commit). It
// succeeds if the model has the version in argument, once that model is on disk. The master cannot tell this from the
// answer to put_diff, because put_diff succeeds even if the server has refused the result.
func (p *participant) confirmModelOnDisk(argument []byte, working func()) (payload, error) {
	var want changes.ModelVersion
	r := mpack.NewReader(argument)
	d := mpack.Decode(&r)
	want.Read(d)
	if d.Err() != nil {
		return payload{}, d.Err()
	}
	if err := p.checkReady(); err != nil {
		return payload{}, err
	}
	p.diffLock.Lock()
	defer p.diffLock.Unlock()
	if own := p.replica.Current(); !p.server.Status.State().Current || own.Name != want.Name || own.Epoch != want.Epoch {
		return payload{}, errors.New("it has another model")
	}
	working()
	return payload{}, p.journal.Flush(p.ctx)
}

// describeTransition returns the original Jubatus's log line for t, the effect of a mixed diff on the server.
func describeTransition(t member.Transition) string {
	switch {
	case !t.Before.Current && t.After.Current:
		return "I got latest model. So I become active."
	case t.Before.Current && t.After.Current:
		return "my model is still up to date."
	case t.Before.Current:
		return "I'm obsolete. I become inactive."
	default:
		return "my model is still obsolete."
	}
}

// changeModel calls f with the model locked for writing. If f panics, the model may
// be inconsistent and must be copied from another server.
func (p *participant) changeModel(f func()) {
	complete := false
	defer func() {
		if !complete {
			p.Log.Error("the model may have changed only in part: " + describeTransition(p.server.Status.Report(membership.Damaged)))
		}
	}()
	p.Model.Lock()
	defer p.Model.Unlock()
	f()
	p.modelChanges.Add(1)
	complete = true
}
