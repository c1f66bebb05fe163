package engine

import (
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Recorder receives the changes that calls make to the model, in order. Replaying them on an engine with the same model
// and state makes the same changes again.
type Recorder interface {
	// Changed is called after each change, while the model's exclusive lock is still held. A call that applies its
	// argument in parts (see Call.Part) makes several changes, and unlocks the model in between. When such a call ends,
	// even with an error, Changed is called once more, without the lock and with a Change that has no Method.
	Changed(c Change)
	// Between is called after each change of a call that applies its argument in parts, once the model has been
	// unlocked.
	Between()
}

// Change is the record of a call that has changed the model. A call that applies its argument in parts, and unlocks the
// model in between, has one Change for each part.
type Change struct {
	Method string
	N      int    // the number of arguments
	Args   []byte // the encoded arguments, without the cluster's name

	// Outside contains the nondeterministic values that the call has used, such as new ids and the time.
	Outside []byte
	// Call is 0 if this is the only change of its RPC call. If a call applies its argument in parts (see Call.Part),
	// all its changes have the same number here, and no other call has that number.
	Call uint64
	// Time is when the change was made, in nanoseconds since 1970, or 0 if the Recorder has to
	// set it.
	Time int64
}

// A changeRecordingState is what a Call needs to record or replay its changes.
type changeRecordingState struct {
	// recorder receives the changes. If it is nil, they are not recorded.
	recorder Recorder
	Change

	// callID identifies the call in the changes that are parts of it.
	callID uint64

	// inParts is set if the call makes several changes, and unlocks the model in between.
	inParts bool

	// changeEmitted is set once the embedded Change has been passed to recorder.
	changeEmitted bool

	// substitute, if not nil, is recorded next in place of Change; see Call.Instead.
	substitute *Change

	// argsBuffer holds the arguments that Call.Part and Call.Instead build.
	argsBuffer []byte

	// outsideBuffer backs Change.Outside, so that most calls allocate nothing.
	outsideBuffer [16]byte

	// replayedValues reads Change.Outside of the change that is being replayed. It is nil for a new call.
	replayedValues *mpack.Reader
}

// Record makes c record its changes as calls of method, and pass them to the given Recorder. The parameter call is a
// number that identifies this call uniquely. c.Args must already be set, and the caller must call Recorded when the
// handler has returned.
func (c *Call) Record(to Recorder, method string, call uint64) {
	r := &c.record
	r.recorder, r.callID = to, call
	r.Change = Change{Method: method, N: c.N, Args: c.Args.Rest(), Outside: r.outsideBuffer[:0]}
}

// Recorded ends the recording that Record has begun. It unlocks the model and, if the call has made several changes,
// tells the recorder that there are no more.
func (c *Call) Recorded() {
	c.Unlock()
	if r := &c.record; r.inParts {
		r.recorder.Changed(Change{Call: r.callID})
	}
}

// Replay prepares c to replay change: it sets the arguments, and the values that Number, Time and Bytes return.
func (c *Call) Replay(change Change) {
	c.N, c.Args = change.N, mpack.NewReader(change.Args)
	outside := mpack.NewReader(change.Outside)
	c.record.replayedValues = &outside
}

// Replaying reports whether c replays a recorded change. The handler must then make the same change to this server's model
// as the original call, without calling other servers. It must also skip the validation that it applies to new input
// before locking the model, because the software version that recorded the change has already accepted the input.
func (c *Call) Replaying() bool { return c.record.replayedValues != nil }

// Instead makes the next change be recorded as a call of method with args, in place of the actual call. That substitute
// must change this server's model in the same way as the actual call. Handlers that also call other servers use Instead, so
// that replaying the change does not call those servers again. Any values that Number, Time and Bytes have returned so
// far are dropped from the record.
func (c *Call) Instead(method string, args ...[]byte) {
	r := &c.record
	if r.recorder == nil {
		return
	}
	r.argsBuffer = r.argsBuffer[:0]
	for _, a := range args {
		r.argsBuffer = append(r.argsBuffer, a...)
	}
	r.substitute = &Change{Method: method, N: len(args), Args: r.argsBuffer}
	r.Outside, r.Time = r.Outside[:0], 0
}

// Part is called by a handler whose only argument is a list, and that applies this list to the model in several steps.
// It makes the next recorded change contain only the elements of the current step. The parameter elements is their
// encoding, n is their number, and length is the length of the whole list.
func (c *Call) Part(elements []byte, n, length int) {
	r := &c.record
	if r.recorder == nil || n == length {
		return
	}
	r.argsBuffer = append(mpack.AppendArrayHeader(r.argsBuffer[:0], n), elements...)
	r.N, r.Args, r.Call, r.inParts, r.changeEmitted = 1, r.argsBuffer, r.callID, true, false
}

// passChangeToRecorder passes the pending change to the recorder. A call may lock the model several times, but each
// change is passed only once. The caller holds the exclusive lock.
func (r *changeRecordingState) passChangeToRecorder() {
	switch {
	case r.substitute != nil:
		r.substitute.Outside, r.substitute.Time = r.Outside, r.Time
		r.recorder.Changed(*r.substitute)
		r.substitute = nil
	case r.changeEmitted:
		return
	default:
		r.recorder.Changed(r.Change)
		r.changeEmitted = true
	}
	r.Outside, r.Time = r.Outside[:0], 0
}

// Number returns the result of get, a nondeterministic number such as a new id, and records it with the next change.
// When that change is replayed, Number returns the recorded number without calling get.
func (c *Call) Number(get func() (uint64, error)) (uint64, error) {
	r := &c.record
	if r.replayedValues != nil {
		return r.replayedValues.Uint64()
	}
	n, err := get()
	if err == nil && r.recorder != nil {
		r.Outside = mpack.AppendUint(r.Outside, n)
	}
	return n, err
}

// Time returns the result of now, and records it with the next change. When that change is replayed, Time returns the
// recorded time without calling now.
func (c *Call) Time(now func() time.Time) time.Time {
	r := &c.record
	if r.replayedValues != nil {
		// An invalid record yields the zero of Unix time, because Time cannot return an error.
		n, _ := r.replayedValues.Int64()
		return time.Unix(0, n)
	}
	t := now()
	if r.recorder != nil {
		r.Time = t.UnixNano()
		r.Outside = mpack.AppendInt(r.Outside, r.Time)
	}
	return t
}

// Bytes returns the result of get, which is nondeterministic, and records it with the next change. When that change is
// replayed, Bytes returns the recorded bytes without calling get.
func (c *Call) Bytes(get func() ([]byte, error)) ([]byte, error) {
	r := &c.record
	if r.replayedValues != nil {
		return r.replayedValues.Raw()
	}
	b, err := get()
	if err == nil && r.recorder != nil {
		r.Outside = mpack.AppendRaw(r.Outside, b)
	}
	return b, err
}
