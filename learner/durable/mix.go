package durable

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// MIX changes the model as well. The journal has these changes as calls of get_diff and put_diff, so
// that it leads from a checkpoint to the present model. A model that was taken from another server
// is not in the journal. The results of MIX after that do not fit the model that the journal leads
// to, and are left out when they are repeated, until there is a checkpoint of the new model.

const (
	getDiff = "get_diff"
	putDiff = "put_diff"
)

// IsMix reports whether a record with this method is of a MIX.
func IsMix(method string) bool { return method == getDiff || method == putDiff }

// Mixing repeats what a MIX has done to the model, which is locked.
type Mixing struct {
	// Send marks as sent what the server has learned.
	Send func()
	// Put adds the result of a MIX, as in the arguments of Store.Mixed. It returns false if the
	// result does not fit the model.
	Put func(result []byte, with bool) (bool, error)
}

// Sent records that the server has sent its diff for a MIX. The model is locked for reading.
func (s *Store) Sent() {
	s.sent.Store(true)
	if s.failure() != nil {
		s.detours.Add(1)
		return
	}
	s.journal.Append(appendHead(nil, &engine.Change{Method: getDiff, Time: s.Now().UnixNano()}))
}

// Mixed records that the result of a MIX was added to the model. with reports whether it has what
// this server sent last, and before is the description of the model before that. The model is locked.
func (s *Store) Mixed(result []byte, with bool, before changes.Model) {
	s.Committed(result, with, before, nil)
}

// Committed is like Mixed for a result that has carried calls. Their changes are in the same record,
// because the model's version claims them.
func (s *Store) Committed(result []byte, with bool, before changes.Model, calls []engine.Change) {
	s.sent.Store(false)
	if s.failure() != nil { // the results would fill the memory until the disk has space
		s.detours.Add(1)
		return
	}
	b := mpack.AppendBool(mpack.AppendArrayHeader(nil, 3), with)
	if b = s.Shared.Append(before.Append(b)); len(calls) > 0 {
		b = replica.AppendCalls(b, calls)
	}
	s.record(engine.Change{Method: putDiff, Args: result, Outside: b})
}

// result is what Committed has recorded besides the result of the MIX.
type result struct {
	with          bool
	before, after changes.Model
	calls         []engine.Change
}

func readResult(c engine.Change) (x result, err error) {
	r := mpack.NewReader(c.Outside)
	d := mpack.Decode(&r)
	if d.Tuple(&x.with, x.before.Read, x.after.Read); r.Len() > 0 {
		x.calls = replica.ReadCalls(d)
	}
	return x, d.Err()
}

// Carried returns the calls for all servers that are in a record of a MIX.
func Carried(c engine.Change) []engine.Change {
	if c.Method != putDiff {
		return nil
	}
	x, _ := readResult(c) // the replay reports an invalid record
	return x.calls
}

// repeatMix repeats a change that Sent or Mixed has recorded.
func (s *Store) repeatMix(c engine.Change) error {
	s.Model.Lock()
	defer s.Model.Unlock()
	if c.Method == getDiff {
		s.mixing.Send()
		s.sent.Store(true)
		return nil
	}
	x, err := readResult(c)
	if err != nil {
		return err
	}
	if x.before.Name != s.Shared.Name || x.before.Clears != s.Shared.Clears || x.with && !s.sent.Load() {
		if s.purpose == toRead { // records before this one were left out, but not the calls of clients in it
			return s.replica.Replay(x.calls)
		}
		return nil
	}
	s.replica.Mix(x.after, func() bool {
		ok, err := s.mixing.Put(c.Args, x.with)
		if ok && err == nil {
			err = s.replica.Replay(x.calls)
		}
		if err != nil { // as when a server receives it: the model may have a part of it
			s.Log.Warn("the model must be copied from another server: the result of a MIX cannot be added: " + err.Error())
			s.replica.Invalidate(0)
		}
		return ok && err == nil
	})
	s.sent.Store(false)
	return nil
}

// Origin describes a checkpoint, besides the model.
type Origin struct {
	Cluster string        // of the server; "" if it was standalone
	Foreign bool          // as in Options
	Shared  changes.Model // as in Options

	since uint64 // as in Store
}

func (o *Origin) append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), o.Cluster)
	return o.Shared.Append(mpack.AppendUint(mpack.AppendBool(b, o.Foreign), o.since))
}

// read reads the beginning of a checkpoint's state. That of the engine follows.
func (o *Origin) read(r *mpack.Reader) error {
	d := mpack.Decode(r)
	d.Tuple(&o.Cluster, &o.Foreign, &o.since, o.Shared.Read)
	return d.Err()
}

// ReadOrigin returns the description of a checkpoint.
func ReadOrigin(dir string, next uint64) (o Origin, err error) {
	state, err := checkpoint.State(dir, next)
	if err == nil {
		r := mpack.NewReader(state)
		err = o.read(&r)
	}
	if err != nil {
		return o, fmt.Errorf("read the state of checkpoint %d in %s: %w", next, dir, err)
	}
	return o, nil
}
