package durable

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/base/owning"
	"github.com/jubatus/jubatus-go/learner/internal/node/replay"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/service"
)

// Mixing repeats what a MIX has done to the model, which is locked.
type Mixing struct {
	// Send marks as sent what the server has learned.
	Send func()
	// Put adds the result of a MIX, as in the arguments of Store.Mixed. It returns false if the
	// result does not fit the model.
	Put func(result []byte, with bool) (bool, error)
}

// journalSurvey is what must be known about the records of a journal before they are repeated.
type journalSurvey struct {
	// ended are the calls that were recorded in parts and have ended. Others were not answered, and
	// are not repeated.
	ended map[uint64]bool
	// unfinishedMix is the number of the first record of a MIX whose result is not in the journal, or 0. Its
	// diff was sent.
	unfinishedMix uint64
	// audit knows the calls that have failed.
	audit replay.Audit
}

func newSurvey() *journalSurvey { return &journalSurvey{ended: make(map[uint64]bool)} }

func (x *journalSurvey) add(number uint64, content []byte, _ journal.Progress) error {
	c, err := ReadRecord(content)
	switch {
	case err != nil:
		return fmt.Errorf("read record %d of the journal: %w", number, err)
	case c.Method == "":
		x.ended[c.Call] = true
		x.audit.Note(&c)
	case c.Method == getDiff && x.unfinishedMix == 0:
		x.unfinishedMix = number
	case c.Method == putDiff:
		x.unfinishedMix = 0
	}
	return nil
}

// errUnfinishedMix ends reading at survey.unmixed.
var errUnfinishedMix = errors.New("the result of a MIX is missing")

// recordedMethod returns a method of the engine whose calls are recorded.
func (r *restorer) recordedMethod(name string) (*service.Method, bool) {
	if name == positions.Set.Name {
		return &positions.Set, true
	}
	m, ok := r.Service.Method(name)
	return m, ok && Records(m) && r.handlers[name] != nil
}

// replayRecord makes a recorded change again, unless it is a part of a call that has not ended. If the
// call fails, the audit of the survey receives the error.
func (r *restorer) replayRecord(ctx context.Context, number uint64, content []byte, calls *journalSurvey) error {
	change, audited, err := readRecord(content)
	switch {
	case err != nil:
		return err
	case replay.IsRing(&change):
		return r.replayRing(&change)
	case change.Method == "" || change.Call != 0 && !calls.ended[change.Call]:
		return nil
	case IsMix(change.Method):
		return r.replayMix(change)
	}
	m, ok := r.recordedMethod(change.Method)
	if !ok {
		return fmt.Errorf("there is no method %q: a later release may have recorded it", change.Method)
	}
	c := &r.call
	*c = engine.Call{Context: ctx, Out: c.Out[:0]}
	c.Begin(r.Model, m.Lock)
	c.Repeat(change)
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

// replayRing makes the following changes use the ring in a record.
func (r *restorer) replayRing(c *engine.Change) error {
	keys, err := replay.ReadRing(c)
	if err == nil {
		r.assumeKeys(keys)
	}
	return err
}

// assumeKeys calls the engine's AssumeKeys, if it has that method.
func (r *restorer) assumeKeys(past owning.Keys) {
	if r.rec.dependent == nil {
		return
	}
	r.Model.Lock()
	defer r.Model.Unlock()
	r.rec.dependent.AssumeKeys(past)
}

// replayRingBefore repeats the last record of the ring before the record with a number.
func (r *restorer) replayRingBefore(v *journal.View, number uint64) error {
	if r.rec.dependent == nil {
		return nil
	}
	err := readAll(v, v.First(), func(n uint64, content []byte, _ journal.Progress) error {
		if n >= number {
			return errReached
		}
		c, err := ReadRecord(content)
		if err != nil || !replay.IsRing(&c) {
			return err
		}
		return r.replayRing(&c)
	})

	// Damage among these records must not keep the server from replaying the later ones.
	if errors.Is(err, errReached) || errors.As(err, new(*journal.DamagedError)) {
		return nil
	}
	return err
}

// errReached ends reading in replayRingBefore.
var errReached = errors.New("the record has been reached")

// replayMix repeats a change that Sent or Mixed has recorded.
func (r *restorer) replayMix(c engine.Change) error {
	r.Model.Lock()
	defer r.Model.Unlock()
	if c.Method == getDiff {
		r.mixing.Send()
		r.sent = true
		return nil
	}
	x, err := readMixRecord(c)
	if err != nil {
		return err
	}
	if x.before.Name != r.Shared.Name || x.before.Clears != r.Shared.Clears || x.includesOwnDiff && !r.sent {
		if r.purpose == toRead { // records before this one were left out, but not the calls of clients in it
			return r.rec.replica.Replay(x.calls)
		}
		return nil
	}
	r.rec.replica.Mix(x.after, func() bool {
		ok, err := r.mixing.Put(c.Args, x.includesOwnDiff)
		if ok && err == nil {
			err = r.rec.replica.Replay(x.calls)
		}
		if err != nil { // as when a server receives it: the model may have a part of it
			r.Log.Warn("the model must be copied from another server: the result of a MIX cannot be added: " + err.Error())
			r.rec.replica.Invalidate(0)
		}
		return ok && err == nil
	})
	r.sent = false
	return nil
}

// replayMissing repeats the changes of this server that its model lacks. Those that proxies make
// on all servers are left out: the model has them already, or was changed again since.
func (r *restorer) replayMissing(ctx context.Context) (repeated int, err error) {
	has, runs := r.Shared.Changes, r.rec.runsUntil(r.rec.journal.Stats().Next)
	from, ok := firstMissingRecord(runs, has)
	if !ok {
		return 0, nil
	}
	from = max(from, r.rec.epochStart)
	v, err := journal.Look(r.Dir)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	if first := v.First(); from < first { // the floor had allowed that, and was lowered since
		r.Log.Warn(fmt.Sprintf("the model of the other server lacks up to %d changes that are no longer in the journal", first-from))
		from = first
	}
	calls := newSurvey()
	if err := readAll(v, from, calls.add); err != nil {
		return 0, err
	}

	defer r.assumeKeys(nil)
	if err := r.replayRingBefore(v, from); err != nil {
		return 0, err
	}

	err = readAll(v, from, func(number uint64, content []byte, _ journal.Progress) error {
		for number >= runs[0].next {
			runs = runs[1:]
		}
		c, err := ReadRecord(content)
		if replay.IsRing(&c) {
			return r.replayRing(&c)
		}
		m, ok := r.recordedMethod(c.Method)
		if err != nil || IsMix(c.Method) || ok && m.Routing == service.Broadcast || has.Has(runs[0].id, number-runs[0].first+1) {
			return err
		}
		repeated++
		return errors.Join(ctx.Err(), r.replayRecord(ctx, number, content, calls))
	})
	return repeated, errors.Join(err, r.reportLosses(calls.audit.Losses(), r.rec.journal.Stats().Next))
}

// readAll reads all records from a number on. It continues after one that was left out, because
// the journal could not be written then.
func readAll(v *journal.View, from uint64, do func(number uint64, content []byte, _ journal.Progress) error) error {
	for {
		end, err := v.Read(from, do)
		var gap *journal.DamagedError
		if !errors.As(err, &gap) || gap.Offset > 0 || !v.Begins(end.Next+1) {
			return err
		}
		from = end.Next + 1
	}
}

// reportLosses counts and logs the calls that have failed only when they were replayed, in a journal
// whose next record is next. The model lacks them, so their records are protected from deletion.
func (r *restorer) reportLosses(losses []replay.Loss, next uint64) error {
	if len(losses) == 0 {
		return nil
	}
	if r.purpose == toCheckpoint { // the server's model has them, and is copied instead
		return errors.New(losses[0].String())
	}
	for _, l := range losses {
		r.lostCalls.Add(int64(l.Calls))
		r.Log.Warn("the model lacks " + l.String())
	}
	if r.purpose == toRead {
		return nil
	}
	// This replaces a directory for the same checkpoint, of which the journal still has all.
	dir, err := r.checkpoints.linkState(fmt.Sprintf("unreplayed-%016d", r.checkpoints.last.Load().next), next)
	if err != nil {
		return fmt.Errorf("keep the calls that cannot be replayed: %w", err)
	}
	r.Log.Warn("the journal with these calls is kept in " + dir + " until you delete it")
	return nil
}
