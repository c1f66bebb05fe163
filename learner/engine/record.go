package engine

import (
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Recorder receives the changes that calls make to the model, in order. Making the same
// calls again, on an engine with the same model and state, repeats the changes.
type Recorder interface {
	// Changed is called after each change, with the model still locked, and without a method
	// at the end of a call that has made its changes in parts or has failed.
	Changed(c Change)
	// Between is called between two parts of such a call, with the model unlocked.
	Between()
}

// Change is a call, or the part of one that was applied while the model was locked.
type Change struct {
	Method string
	N      int    // the number of arguments
	Args   []byte // the encoded arguments, without the cluster's name

	// Outside contains the values that depend on neither the model nor the arguments.
	Outside []byte
	// Call identifies the call if this is only a part of it, and is 0 otherwise.
	Call uint64
	// Time is when the change was made, in nanoseconds since 1970, or 0 if the Recorder has to
	// set it.
	Time int64
}

// recording is what a Call needs to record or repeat its changes.
type recording struct {
	recorder Recorder // nil: changes are not recorded
	Change
	callID        uint64        // identifies the call
	inParts       bool          // whether it makes its changes in parts
	recorded      bool          // whether Change has been recorded
	substitute    *Change       // what to record next instead; nil: Change
	argsBuffer    []byte        // memory of Part and Instead
	outsideBuffer [16]byte      // for Outside, so that most calls allocate nothing
	replayed      *mpack.Reader // Outside of a change that is repeated; nil: it is new
}

// Record makes c record its changes. It is called after Args has been set; call is a number that
// no other call has. Recorded must be called when the handler has returned.
func (c *Call) Record(to Recorder, method string, call uint64) {
	r := &c.record
	r.recorder, r.callID = to, call
	r.Change = Change{Method: method, N: c.N, Args: c.Args.Rest(), Outside: r.outsideBuffer[:0]}
}

// Recorded unlocks the model and ends a call that is recorded.
func (c *Call) Recorded() {
	c.Unlock()
	if r := &c.record; r.inParts {
		r.recorder.Changed(Change{Call: r.callID})
	}
}

// Repeat makes c repeat a change: it sets the arguments and the values from outside.
func (c *Call) Repeat(change Change) {
	c.N, c.Args = change.N, mpack.NewReader(change.Args)
	outside := mpack.NewReader(change.Outside)
	c.record.replayed = &outside
}

// Repeated reports whether c repeats a change. The handler must then make the same change to this
// node's model as before, without calling other nodes. It must skip checks that only admit new input
// before the model is locked: the change has passed those of the release that recorded it.
func (c *Call) Repeated() bool { return c.record.replayed != nil }

// Instead declares that the next change is recorded as a call of another method, which changes the
// model of this node in the same way. Handlers that also call other nodes use it. The values from
// outside that c has used so far are not recorded.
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

// Part declares that the next change applies only n elements of the method's only argument, a
// list of the given length.
func (c *Call) Part(elements []byte, n, length int) {
	r := &c.record
	if r.recorder == nil || n == length {
		return
	}
	r.argsBuffer = append(mpack.AppendArrayHeader(r.argsBuffer[:0], n), elements...)
	r.N, r.Args, r.Call, r.inParts, r.recorded = 1, r.argsBuffer, r.callID, true, false
}

// emitChange records a change, unless it was recorded when the model was locked before. The model
// is locked.
func (r *recording) emitChange() {
	switch {
	case r.substitute != nil:
		r.substitute.Outside, r.substitute.Time = r.Outside, r.Time
		r.recorder.Changed(*r.substitute)
		r.substitute = nil
	case r.recorded:
		return
	default:
		r.recorder.Changed(r.Change)
		r.recorded = true
	}
	r.Outside, r.Time = r.Outside[:0], 0
}

// Number returns what get returns: a number that depends on neither the model nor the
// arguments, such as a new id. When the change that follows is repeated, Number returns the
// same again without calling get.
func (c *Call) Number(get func() (uint64, error)) (uint64, error) {
	r := &c.record
	if r.replayed != nil {
		return r.replayed.Uint64()
	}
	n, err := get()
	if err == nil && r.recorder != nil {
		r.Outside = mpack.AppendUint(r.Outside, n)
	}
	return n, err
}

// Time is like Number for the present time.
func (c *Call) Time(now func() time.Time) time.Time {
	r := &c.record
	if r.replayed != nil {
		n, _ := r.replayed.Int64() // 1970 if the record is not valid
		return time.Unix(0, n)
	}
	t := now()
	if r.recorder != nil {
		r.Time = t.UnixNano()
		r.Outside = mpack.AppendInt(r.Outside, r.Time)
	}
	return t
}

// Bytes is like Number for bytes.
func (c *Call) Bytes(get func() ([]byte, error)) ([]byte, error) {
	r := &c.record
	if r.replayed != nil {
		return r.replayed.Raw()
	}
	b, err := get()
	if err == nil && r.recorder != nil {
		r.Outside = mpack.AppendRaw(r.Outside, b)
	}
	return b, err
}
