package mix

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// getDiff handles the method get_diff, which ignores its argument and returns the diff in a raw.
func (m *linear) getDiff(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := integer(req); err != nil {
		return nil, err
	}
	diff, err := m.diff(false, func() {})
	if err != nil {
		return nil, err
	}
	return appendRaw(out, diff)
}

// maxSent limits the number of ids in linear.sent: a client can call get_diff without a MIX.
const maxSent = 64

// diff returns what this node has learned since the last MIX.
func (m *linear) diff(compact bool, working func()) (b []byte, err error) {
	if len(m.mixables) == 0 {
		return nil, errConfigNotSet
	}
	began := time.Now()
	m.exchange.Lock()
	defer m.exchange.Unlock()
	if err := m.ready(); err != nil {
		return nil, err
	}
	defer m.journal.Pause(m.ctx)()
	m.read(func() {
		working()
		m.counter.send(began)
		m.journal.Sent()
		d := changes.Diff{ID: rand.Uint64(), Of: m.replica.Version(), Own: m.journal.Own(), Kept: m.journal.Kept()}
		m.sent, m.sentOwn = append(m.sent[max(0, len(m.sent)-maxSent):], d.ID), d.Own
		if compact {
			b = d.Append(mpack.AppendNil(nil))
		}
		b = diff(m.mixables, b, compact)
	})
	return b, nil
}

// putDiff handles the method put_diff. Nodes of this implementation send two more
// arguments, which the original ignores; see origin.
func (m *linear) putDiff(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args, _, err := arguments(req, 1)
	if err != nil {
		return nil, err
	}
	diff, err := args.Raw()
	if err != nil {
		return nil, err
	}
	if err := m.receive(diff, diff, m.readOrigin(&args), func() {}); err != nil {
		return nil, err
	}
	return mpack.AppendUint(out, 0), nil
}

// receive adds a mixed diff to the model. message is what expand has returned it from, or the same.
func (m *linear) receive(diff, message []byte, from origin, working func()) error {
	if len(m.mixables) == 0 {
		return errConfigNotSet
	}
	if err := m.ready(); err != nil {
		return err
	}
	parts, err := split(diff, len(m.mixables), errShape)
	if err != nil {
		return err
	}
	before, after, listed, vs, err := m.put(diff, message, parts, from, working)
	if errors.Is(err, errRepeated) {
		return nil
	}
	if err != nil {
		m.Log.Warn(fmt.Sprintf("put_diff with %d bytes failed: %v", len(message), err))
		return err
	}
	m.routine(fmt.Sprintf("put_diff with %d bytes finished %s versions %s", len(message), verdict(before, after), versions(vs)))
	m.journal.Commit() //nolint:errcheck // the state reports it, and others have the result, too
	// The caller expects the list of active nodes to be up to date, but must
	// not wait for an unresponsive service.
	select {
	case <-listed:
	case <-m.ctx.Done():
	case <-time.After(time.Second):
	}
	return nil
}

// errRepeated is the error for a mixed diff that the model has already, or that is older than
// the last time when the model was cleared.
var errRepeated = errors.New("the model has this diff already")

// put applies a mixed diff, unless it does not fit the model.
func (m *linear) put(diff, message []byte, parts [][]byte, from origin, working func()) (before, after syncState, listed <-chan struct{}, vs []uint64, err error) {
	m.exchange.Lock()
	defer m.exchange.Unlock()
	var accepted, touched, again bool
	var verdict changes.Verdict
	m.change(func() {
		working()
		switch verdict = m.judge(from); verdict {
		case changes.Ignore:
			err = errRepeated
		case changes.Add:
			requeue(m.mixables)
			fallthrough
		case changes.AddOwn:
			was := m.replica.Version()
			m.replica.Mix(m.after(from, verdict), func() bool {
				accepted, touched, err = put(m.mixables, parts)
				return touched
			})
			if accepted {
				outcomes, made := m.replica.Execute(from.calls)
				m.journal.Committed(message, verdict == changes.AddOwn, was, made)
				m.broadcasts.executed(m.replica.Version().Name, outcomes)
			}
		}
		vs, again = modelVersions(m.mixables), accepted && slices.ContainsFunc(m.mixables, unsettled)
	})
	if err != nil && !touched {
		return before, after, nil, nil, err
	}
	m.sent = nil
	examples, took := m.counter.mixed(verdict == changes.AddOwn)
	m.history.took(Round{
		ID: crc32.Checksum(diff, castagnoli), At: time.Now(), Took: took,
		Bytes: len(message), Version: slices.Max(vs), Examples: examples,
	})
	m.setMissed(false)
	before, after, listed = m.setSync(func(s syncState) syncState {
		if err != nil || touched && !accepted {
			return syncState{} // a part is missing
		}
		return s.put(accepted)
	})
	if again && !m.state().draining {
		m.counter.updated(0)
	}
	return before, after, listed, vs, err
}

// unsettled reports whether a mixable would gain from another MIX without further updates.
func unsettled(m engine.Mixable) bool {
	s, ok := m.(interface{ Unsettled() bool })
	return ok && s.Unsettled()
}

// judge decides what to do with a mixed diff. The model is locked.
func (m *linear) judge(from origin) changes.Verdict {
	verdict := changes.Add
	if from.result != nil {
		verdict = m.replica.Version().Judge(*from.result, m.sent)
	}
	if verdict == changes.Add && from.with { // the diff was sent without a description
		verdict = changes.AddOwn
	}
	return verdict
}

// change calls f with the model locked for writing. If f panics, the model may
// be inconsistent and must be copied from another node.
func (m *linear) change(f func()) {
	complete := false
	defer func() {
		if !complete {
			before, after, _ := m.setSync(func(syncState) syncState { return syncState{} })
			m.Log.Error("the model may have changed only in part: " + verdict(before, after))
		}
	}()
	m.Model.Lock()
	defer m.Model.Unlock()
	f()
	m.versions.Add(1)
	complete = true
}

// getModel handles the method get_model, which ignores its argument and returns [1, model in a raw].
// 1 is the version of the protocol.
func (m *linear) getModel(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := integer(req); err != nil {
		return nil, err
	}
	model, err := m.model(ctx, false, func() {})
	if err != nil {
		return nil, err
	}
	req.Attach(model.bytes, model.release)
	if len(model.bytes) > math.MaxUint32 {
		return nil, tooLarge(len(model.bytes))
	}
	out = mpack.AppendArrayHeader(out, 2)
	out = mpack.AppendUint(out, protocol)
	return mpack.AppendRawHeader(out, len(model.bytes)), nil
}

// copyTimeout is how long a node waits for a copy of the model that other nodes hold or that
// is being made for them.
const copyTimeout = time.Minute

// model returns a packed copy of the model, with or without its description. Several nodes can
// receive the same one.
func (m *linear) model(ctx context.Context, described bool, working func()) (payload, error) {
	if err := errors.Join(m.journal.Ready(), m.state().barred); err != nil {
		return payload{}, err
	}
	m.read(working)
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	model, err := m.copies.Get(ctx)
	if err != nil {
		return payload{}, fmt.Errorf("waiting for a copy of the model: %w", err)
	}
	b := model.Bytes
	if !described {
		if _, b, err = readModel(b); err != nil {
			model.Release()
			return payload{}, err
		}
	}
	m.Log.Info(fmt.Sprintf("sending learning-model. size = %d", len(b)))
	return payload{b, model.Release}, nil
}
