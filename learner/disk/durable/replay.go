package durable

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Mixing replays the changes that MIX has made to a model. The store holds the model's lock when it calls these
// functions.
type Mixing struct {
	// Send marks the model's unshared changes as sent, which replays the side effect of making a diff.
	Send func()
	// Put adds a mixed diff to the model. Its arguments are those of Store.Mixed. It returns false if the diff does not
	// fit the model.
	Put func(result []byte, includesOwnDiff bool) (bool, error)
}

// journalPrescanResult is what a first pass over the journal has found. The replay needs it to know which records to
// skip.
type journalPrescanResult struct {
	// endedCalls has the ids of the calls that were recorded in several parts, and whose end marker is in the journal.
	// Such calls without an end marker were never answered, and are not replayed.
	endedCalls map[uint64]bool
	// unfinishedMix is the number of the record at which a diff was sent for a MIX whose result is not in the journal,
	// or 0.
	unfinishedMix uint64
	// audit knows which calls had failed when they were made, and collects those that fail only in the replay.
	audit replay.Audit
}

func newJournalPrescan() *journalPrescanResult {
	return &journalPrescanResult{endedCalls: make(map[uint64]bool)}
}

func (x *journalPrescanResult) add(number uint64, content []byte, _ journal.Progress) error {
	c, err := ReadRecord(content)
	switch {
	case err != nil:
		return fmt.Errorf("read record %d of the journal: %w", number, err)
	case c.Method == "":
		x.endedCalls[c.Call] = true
		x.audit.Note(&c)
	case c.Method == getDiff && x.unfinishedMix == 0:
		x.unfinishedMix = number
	case c.Method == putDiff:
		x.unfinishedMix = 0
	}
	return nil
}

// errUnfinishedMix stops a replay at the record where a diff was sent for a MIX whose result is not in the journal.
var errUnfinishedMix = errors.New("the result of a MIX is missing")

// lookUpJournaledMethod returns the engine's method with the given name, and whether its calls are journaled.
func (r *restorer) lookUpJournaledMethod(name string) (*service.Method, bool) {
	if name == positions.Set.Name {
		return &positions.Set, true
	}
	m, ok := r.Service.Method(name)
	return m, ok && Records(m) && r.handlers[name] != nil
}

// replayRecord applies content, the journal record with the given number, to the model. It skips the record if it is a
// part of a call whose end marker is missing. If the replayed call fails, replayRecord notes that in calls.audit, and
// returns no error for it.
func (r *restorer) replayRecord(ctx context.Context, number uint64, content []byte, calls *journalPrescanResult) error {
	change, audited, err := readRecord(content)
	switch {
	case err != nil:
		return err
	case replay.IsRing(&change):
		return r.replayHashRingRecord(&change)
	case change.Method == "" || change.Call != 0 && !calls.endedCalls[change.Call]:
		return nil
	case IsMix(change.Method):
		return r.replayMix(change)
	}
	m, ok := r.lookUpJournaledMethod(change.Method)
	if !ok {
		return fmt.Errorf("there is no method %q: a later release may have recorded it", change.Method)
	}
	c := &r.call
	*c = engine.Call{Context: ctx, Out: c.Out[:0]}
	c.Begin(r.Model, m.Lock)
	c.Replay(change)
	defer func() {
		c.Unlock()
		if p := recover(); p != nil {
			calls.audit.Failed(number, &change, audited, fmt.Errorf("panic: %v", p))
		}
	}()
	if err := r.handlers[m.Name](c); err != nil {
		calls.audit.Failed(number, &change, audited, err)
	}
	if change.Method == clearMethod {
		return r.rec.replayClear(number, change)
	}
	return nil
}

// replayHashRingRecord applies c, a journal record of the hash ring, so that the following changes are replayed with
// that ring.
func (r *restorer) replayHashRingRecord(c *engine.Change) error {
	keys, err := replay.ReadRing(c)
	if err == nil {
		r.overrideOwnedKeys(keys)
	}
	return err
}

// overrideOwnedKeys makes the engine act as if the server owned the keys in past, so that changes are replayed with the
// key ownership under which they were recorded. nil restores the present ownership. It does nothing if the engine's
// changes do not depend on the hash ring.
func (r *restorer) overrideOwnedKeys(past engine.Keys) {
	if r.rec.ringDependentEngine == nil {
		return
	}
	r.Model.Lock()
	defer r.Model.Unlock()
	r.rec.ringDependentEngine.AssumeKeys(past)
}

// restoreHashRingAsOfRecord makes the engine use the hash ring that was last recorded in v before the record with the
// given number. A replay that starts in the middle of the journal would otherwise not know the ring.
func (r *restorer) restoreHashRingAsOfRecord(v *journal.View, number uint64) error {
	if r.rec.ringDependentEngine == nil {
		return nil
	}
	err := readRecordsFrom(v, v.First(), func(n uint64, content []byte, _ journal.Progress) error {
		if n >= number {
			return errRecordReached
		}
		c, err := ReadRecord(content)
		if err != nil || !replay.IsRing(&c) {
			return err
		}
		return r.replayHashRingRecord(&c)
	})

	// Damage among these records must not keep the server from replaying the later ones.
	if errors.Is(err, errRecordReached) || errors.As(err, new(*journal.DamagedError)) {
		return nil
	}
	return err
}

// errRecordReached is a sentinel with which restoreHashRingAsOfRecord stops reading the journal at the requested
// record.
var errRecordReached = errors.New("the record has been reached")

// replayMix replays c, a record that Sent or Mixed has written.
func (r *restorer) replayMix(c engine.Change) error {
	r.Model.Lock()
	defer r.Model.Unlock()
	if c.Method == getDiff {
		r.mixing.Send()
		r.diffSent = true
		return nil
	}
	x, err := readMixRecord(c)
	if err != nil {
		return err
	}

	// Skip the result of the MIX if it was originally added to a different model from the one that the replay has
	// built. That happens if the server had adopted another server's model in between.
	otherModel := x.before.Name != r.Version.Name || x.before.Epoch != r.Version.Epoch
	lacksSentDiff := x.includesOwnDiff && !r.diffSent
	if otherModel || lacksSentDiff {
		// A model that is restored only to be read does not catch up from another server afterwards. So apply the
		// broadcast updates that came with the result, which it would otherwise lack.
		if r.purpose == restoreToRead {
			return r.rec.replica.Replay(x.calls)
		}
		return nil
	}
	r.rec.replica.Mix(x.after, func() bool {
		ok, err := r.mixing.Put(c.Args, x.includesOwnDiff)
		if ok && err == nil {
			err = r.rec.replica.Replay(x.calls)
		}
		// The model may now have a part of the result, so invalidate it, just as after a failure in a live MIX.
		if err != nil {
			r.Log.Warn("the model must be copied from another server: the result of a MIX cannot be added: " + err.Error())
			r.rec.replica.Invalidate(0)
		}
		return ok && err == nil
	})
	r.diffSent = false
	return nil
}

// replayMissingChanges replays this server's changes that its newly adopted model lacks, and returns their number. It
// skips broadcast updates, because the server from which the model came has received them, too.
func (r *restorer) replayMissingChanges(ctx context.Context) (replayed int, err error) {
	has, incarnations := r.Version.Changes, r.rec.incarnationsUpToRecord(r.rec.journal.Stats().Next)
	from, ok := firstMissingRecord(incarnations, has)
	if !ok {
		return 0, nil
	}
	from = max(from, r.rec.epochStart)
	v, err := journal.Look(r.Dir)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	// The oldest records that the model lacks may have been deleted already. That happens if the low-water mark once demanded
	// them, and was lowered later.
	if first := v.First(); from < first {
		r.Log.Warn(fmt.Sprintf("the model of the other server lacks up to %d changes that are no longer in the journal", first-from))
		from = first
	}
	calls := newJournalPrescan()
	if err := readRecordsFrom(v, from, calls.add); err != nil {
		return 0, err
	}

	defer r.overrideOwnedKeys(nil)
	if err := r.restoreHashRingAsOfRecord(v, from); err != nil {
		return 0, err
	}

	err = readRecordsFrom(v, from, func(number uint64, content []byte, _ journal.Progress) error {
		for number >= incarnations[0].next {
			incarnations = incarnations[1:]
		}
		c, err := ReadRecord(content)
		if replay.IsRing(&c) {
			return r.replayHashRingRecord(&c)
		}
		m, ok := r.lookUpJournaledMethod(c.Method)
		reachedAllServers := IsMix(c.Method) || ok && m.Routing == service.Broadcast
		if err != nil || reachedAllServers || has.Has(incarnations[0].id, number-incarnations[0].first+1) {
			return err
		}
		replayed++
		return errors.Join(ctx.Err(), r.replayRecord(ctx, number, content, calls))
	})
	return replayed, errors.Join(err, r.reportFailedReplays(calls.audit.Losses(), r.rec.journal.Stats().Next))
}

// readRecordsFrom calls do for each record in v, starting with record number from. It continues past gaps of a single
// record number, such as checkpointUnjournaledModel leaves.
func readRecordsFrom(v *journal.View, from uint64, do func(number uint64, content []byte, _ journal.Progress) error) error {
	for {
		end, err := v.Read(from, do)
		var gap *journal.DamagedError
		if !errors.As(err, &gap) || gap.Offset > 0 || !v.Begins(end.Next+1) {
			return err
		}
		from = end.Next + 1
	}
}

// reportFailedReplays counts and logs losses, the calls that originally succeeded but have failed in the replay.
// Because the model lacks these calls, it also preserves the journal up to record number next in a subdirectory.
func (r *restorer) reportFailedReplays(losses []replay.Loss, next uint64) error {
	if len(losses) == 0 {
		return nil
	}

	// This is the child process that writes a checkpoint for a running server, whose own model does contain the calls
	// that have failed here. Return an error, so that the server writes the checkpoint from its own model instead.
	if r.purpose == restoreToCheckpoint {
		return errors.New(losses[0].String())
	}
	for _, l := range losses {
		r.lostCalls.Add(int64(l.Calls))
		r.Log.Warn("the model lacks " + l.String())
	}
	if r.purpose == restoreToRead {
		return nil
	}
	// If an earlier start has preserved a directory of this name, hardLinkStateFiles replaces it. That loses nothing,
	// because the journal still has all records that were in it.
	dir, err := r.checkpoints.hardLinkStateFiles(fmt.Sprintf("unreplayed-%016d", r.checkpoints.last.Load().nextRecord), next)
	if err != nil {
		return fmt.Errorf("keep the calls that cannot be replayed: %w", err)
	}
	r.Log.Warn("the journal with these calls is kept in " + dir + " until you delete it")
	return nil
}
