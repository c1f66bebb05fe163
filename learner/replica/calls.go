package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Outcome is what a call has returned.
type Outcome struct {
	Result []byte
	Err    error
}

// Execute executes the broadcast calls that a commit carries. It returns their outcomes, and the changes that Replay needs to
// reproduce them. The caller must hold the exclusive lock.
func (r *Replica) Execute(calls []engine.Change) (outcomes []Outcome, made []engine.Change) {
	var recorded recorder
	for _, call := range calls {
		c := engine.Call{N: call.N, Args: mpack.NewReader(call.Args)}
		c.Record(&recorded, call.Method, 0)
		err := r.handle(call.Method, &c)
		c.Recorded()
		if err == nil {
			made = append(made, recorded...)
		}
		recorded = nil
		outcomes = append(outcomes, Outcome{c.Out, err})
	}
	return outcomes, made
}

// Replay applies the changes that Execute has returned. The caller must hold the exclusive lock.
func (r *Replica) Replay(made []engine.Change) (err error) {
	for _, change := range made {
		var c engine.Call
		c.Replay(change)
		err = errors.Join(err, r.handle(change.Method, &c))
	}
	return err
}

// handle calls the handler of method with a dummy lock, because the model is already locked.
func (r *Replica) handle(method string, c *engine.Call) error {
	h := r.handlers()[method]
	if h == nil {
		return fmt.Errorf("there is no method %q", method)
	}
	c.Context = context.Background()
	c.Begin(new(sync.RWMutex), service.Update)
	defer c.Unlock()
	return h(c)
}

type recorder []engine.Change

func (r *recorder) Changed(c engine.Change) {
	c.Outside = bytes.Clone(c.Outside)
	*r = append(*r, c)
}

func (*recorder) Between() {}

// AppendCalls appends [[method, number of arguments, arguments, values from outside]…].
func AppendCalls(b []byte, calls []engine.Change) []byte {
	b = mpack.AppendArrayHeader(b, len(calls))
	for _, c := range calls {
		b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), c.Method), uint64(c.N))
		b = mpack.AppendRaw(mpack.AppendRaw(b, c.Args), c.Outside)
	}
	return b
}

// ReadCalls reads what AppendCalls has written.
func ReadCalls(d *mpack.Decoder) []engine.Change {
	return mpack.List(d, func(d *mpack.Decoder) engine.Change {
		d.ArrayOf(4)
		return engine.Change{Method: d.String(), N: int(d.Uint32()), Args: d.Raw(), Outside: d.Raw()}
	})
}
