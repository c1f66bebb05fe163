package engine_test

import (
	"errors"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func call(model *sync.RWMutex, args string) *engine.Call {
	c := &engine.Call{Args: mpack.NewReader([]byte(args))}
	c.Begin(model, service.Update)
	return c
}

func TestDo(t *testing.T) {
	var model sync.RWMutex
	held := func() {
		if model.TryRLock() {
			t.Error("called without the model")
		}
	}
	refused := errors.New("refused")
	handlers := map[string]engine.Handler{
		"none": engine.Do0(func() (bool, error) { held(); return true, nil }),
		"double": engine.Do1(func(x uint32) (float64, error) {
			held()
			if x == 0 {
				return 0, refused
			}
			return 2 * float64(x), nil
		}),
		"third": engine.Do3(func(_ bool, _ float64, c int32) (int32, error) { held(); return c, nil }),
		"sum": engine.Do(func(r *mpack.Reader) (a [2]uint64, err error) {
			d := mpack.Decode(r)
			d.Tuple(&a[0], &a[1])
			return a, d.Err()
		}, func(a [2]uint64) (uint64, error) { held(); return a[0] + a[1], nil }),
		"list":    engine.Append0(func(out []byte) []byte { held(); return mpack.AppendArrayHeader(out, 0) }),
		"failing": engine.Append0(func(out []byte) ([]byte, error) { held(); return append(out, "partial"...), refused }),
		"pair": engine.Append1(func(out []byte, x uint64) ([]byte, error) {
			held()
			if x == 0 {
				return append(out, "partial"...), refused
			}
			return mpack.AppendUint(mpack.AppendUint(mpack.AppendArrayHeader(out, 2), x), x), nil
		}),
	}
	for _, c := range []struct {
		method, args, want string
		err                error
	}{
		{"none", "", "\xc3", nil},
		{"double", "\x02", "\xcb\x40\x10\x00\x00\x00\x00\x00\x00", nil},
		{"double", "\x00", "", refused},
		{"double", "\xff", "", mpack.ErrType},
		{"third", "\xc2\x01\xff", "\xff", nil},
		{"third", "\xc2\xc2\xff", "", mpack.ErrType},
		{"third", "\xc2\x01", "", mpack.ErrTruncated},
		{"sum", "\x92\x01\x02", "\x03", nil},
		{"sum", "\x91\x01", "", mpack.ErrLength},
		{"list", "", "\x90", nil},
		{"failing", "", "", refused},
		{"pair", "\x05", "\x92\x05\x05", nil},
		{"pair", "\x00", "", refused},
	} {
		call := call(&model, c.args)
		err := handlers[c.method](call)
		call.Unlock()
		if !errors.Is(err, c.err) || string(call.Out) != c.want {
			t.Errorf("%s(%x) is %x, %v, want %x, %v", c.method, c.args, call.Out, err, c.want, c.err)
		}
	}
}

func TestWhole(t *testing.T) {
	value := uint64(3)
	w := engine.Whole[uint64]{
		Get:    func() uint64 { return value },
		Set:    func(all uint64) { value = all },
		Add:    func(sum, next uint64) uint64 { return sum + next },
		Append: mpack.AppendUint,
		Read:   (*mpack.Decoder).Uint64,
	}
	fold := w.NewFold()
	for _, diff := range []string{string(w.Diff(nil)), "\x04", "\xa1x"} {
		r := mpack.NewReader([]byte(diff))
		if err := fold.Add(&r); (err != nil) != (diff == "\xa1x") {
			t.Errorf("adding %x: %v", diff, err)
		}
	}
	r := mpack.NewReader(fold.Append(nil))
	if ok, err := w.Put(&r); !ok || err != nil || value != 7 {
		t.Errorf("%v, %v: the value is %d, want 7", ok, err, value)
	}
	r = mpack.NewReader([]byte("\xc0"))
	if ok, err := w.Put(&r); ok || err == nil || value != 7 {
		t.Errorf("%v, %v: the value is %d after a diff that is not valid", ok, err, value)
	}
}

func BenchmarkDo(b *testing.B) {
	handler := engine.Do1(func(key []byte) (bool, error) { return len(key) > 0, nil })
	var model sync.RWMutex
	args := []byte("\xa3key")
	c := call(&model, "")
	b.ReportAllocs()
	for b.Loop() {
		c.Args, c.Out = mpack.NewReader(args), c.Out[:0]
		if err := handler(c); err != nil {
			b.Fatal(err)
		}
		c.Unlock()
	}
}
