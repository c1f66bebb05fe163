package engine_test

import (
	"errors"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Arguments are read in order without the model, the result is appended with it.
func TestHandle(t *testing.T) {
	var model sync.RWMutex
	free := func() {
		if !model.TryLock() {
			t.Fatal("arguments are read with the model locked")
		}
		model.Unlock()
	}
	type memory struct {
		name string
		n    uint64
	}
	refused := errors.New("refused")
	name := func(r *mpack.Reader, m *memory) (err error) { free(); m.name, err = r.String(); return err }
	number := func(r *mpack.Reader, m *memory) (err error) { free(); m.n, err = r.Uint64(); return err }
	handler := engine.Handle(func(out []byte, m *memory) ([]byte, error) {
		if model.TryRLock() {
			t.Error("called without the model")
		}
		if m.n == 0 {
			return append(out, "partial"...), refused
		}
		return mpack.AppendUint(mpack.AppendRaw(out, m.name), m.n), nil
	}, name, number)
	for _, c := range []struct {
		args, want string
		err        error
	}{
		{"\xa1a\x01", "\xa1a\x01", nil},
		{"\xa1b\x02", "\xa1b\x02", nil},
		{"\xa1a\x00", "", refused},
		{"\xa1a\xff", "", mpack.ErrType},
		{"\xa1a", "", mpack.ErrTruncated},
	} {
		call := call(&model, c.args)
		err := handler(call)
		call.Unlock()
		if !errors.Is(err, c.err) || string(call.Out) != c.want {
			t.Errorf("%q: %q, %v, want %q, %v", c.args, call.Out, err, c.want, c.err)
		}
	}
}

// A state that embeds Current has the call while it reads the arguments, also when an earlier call has used that state.
func TestHandlePassesTheCall(t *testing.T) {
	type state struct{ engine.Current }

	var received *engine.Call
	record := func(_ *mpack.Reader, s *state) error {
		received = s.Call
		return nil
	}
	handler := engine.Handle(func(out []byte, _ *state) ([]byte, error) { return out, nil }, record)

	var model sync.RWMutex
	for i := range 3 {
		current := call(&model, "")
		err := handler(current)
		current.Unlock()

		if err != nil {
			t.Fatal(err)
		}
		if received != current {
			t.Errorf("call %d: the state has the call %p, want %p", i, received, current)
		}
	}
}

// number is a part of a model.
type number uint64

func (n *number) Pack(b []byte) []byte { return mpack.AppendUint(b, uint64(*n)) }

func (n *number) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	v, err := r.Uint64()
	return func() { *n = number(v) }, err
}

// A model in parts replaces all of them or none.
func TestParts(t *testing.T) {
	a, b := number(1), number(2)
	parts := engine.Parts{&a, &b}
	if got := string(parts.Pack(nil)); got != "\x92\x01\x02" {
		t.Errorf("packed %q", got)
	}
	for model, ok := range map[string]bool{"\x92\x03\x04": true, "\x92\x05\xff": false, "\x92\x05": false, "\x91\x05": false, "\x93\x05\x05\x05": false} {
		r := mpack.NewReader([]byte(model))
		commit, err := parts.Unpack(&r, engine.FromFile)
		if (err == nil) != ok {
			t.Errorf("%q: %v", model, err)
		}
		if err == nil {
			commit()
		}
	}
	if a != 3 || b != 4 {
		t.Errorf("%d and %d after one model was read", a, b)
	}
}
