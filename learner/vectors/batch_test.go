package vectors_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var errBad = errors.New("bad datum")

// convert makes a vector of the names of a datum's numbers; it fails for one
// that is named bad.
func convert(d *datum.Datum, v *fv.Vector) error {
	v.Reset()
	for _, n := range d.Nums {
		if string(n.Key) == "bad" {
			return errBad
		}
		v.Append(n.Key, n.Value)
	}
	return nil
}

// trainer returns a handler that learns from pairs of a number and a datum.
func trainer(do func(head uint64, v *fv.Vector) error) engine.Handler {
	learn := func(head uint64, _ *datum.Datum, v *fv.Vector, _ *struct{}, _ bool) error { return do(head, v) }
	return vectors.Train(vectors.Trainer[uint64, struct{}]{Read: (*mpack.Reader).Uint64, Convert: convert, Learn: learn})
}

// learn calls a trainer.
func learn(c *engine.Call, do func(head uint64, v *fv.Vector) error) (n int, err error) {
	if err := trainer(do)(c); err != nil {
		return 0, err
	}
	r := mpack.NewReader(c.Out)
	count, err := r.Uint64()
	return int(count), err
}

// ask calls a handler that returns a result for each datum.
func ask(c *engine.Call, answer func(out []byte, v *fv.Vector) []byte) error {
	return vectors.Ask(convert, func(out []byte, v *fv.Vector, _ *struct{}) []byte { return answer(out, v) })(c)
}

func call(model *sync.RWMutex, lock service.Lock, args []byte) *engine.Call {
	c := &engine.Call{Context: context.Background(), Args: mpack.NewReader(args), N: 1}
	c.Begin(model, lock)
	return c
}

// pairs is a list of [head, datum] of n pairs, the head of each being its
// place; the datum at bad, if there is one, does not convert.
func pairs(n, bad int) []byte {
	b := mpack.AppendArrayHeader(nil, n)
	for i := range n {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendUint(b, uint64(i))
		b = datumNo(i, bad).Append(b)
	}
	return b
}

func datumNo(i, bad int) *datum.Datum {
	d := &datum.Datum{}
	name := "x"
	if i == bad {
		name = "bad"
	}
	d.AddNum(name, float64(i))
	return d
}

func TestLearn(t *testing.T) {
	for _, n := range []int{0, 1, vectors.Chunk - 1, vectors.Chunk, vectors.Chunk + 1, 3*vectors.Chunk + 1} {
		for _, bad := range []int{-1, 0, n / 2, n - 1} {
			var model sync.RWMutex
			c := call(&model, service.Update, pairs(n, bad))
			learned := 0
			got, err := learn(c, func(head uint64, v *fv.Vector) error {
				if model.TryRLock() {
					t.Fatal("learns without the model")
				}
				if head != uint64(learned) || v.Len() != 1 || v.Value(0) != float64(head) {
					t.Fatalf("head %d, vector of %d, but %d were learned", head, v.Len(), learned)
				}
				learned++
				return nil
			})
			c.Unlock()
			if fails := bad >= 0 && bad < n; fails && (err != errBad || learned != bad) {
				t.Errorf("%d pairs, number %d is bad: %v after %d", n, bad, err, learned)
			} else if !fails && (err != nil || got != n || learned != n) {
				t.Errorf("%d pairs: %d, %v, %d were learned", n, got, err, learned)
			}
		}
	}
}

// An error of learn ends the call.
func TestRefusal(t *testing.T) {
	var model sync.RWMutex
	c := call(&model, service.Update, pairs(10, -1))
	refused, learned := errors.New("refused"), 0
	_, err := learn(c, func(head uint64, _ *fv.Vector) error {
		if head == 7 {
			return refused
		}
		learned++
		return nil
	})
	c.Unlock()
	if err != refused || learned != 7 {
		t.Errorf("%v after %d", err, learned)
	}
}

// Missing elements are empty, whatever was there in the call before.
func TestMissing(t *testing.T) {
	for _, args := range []string{"\x91\x93\x07\x93\x90\x91\x92\xa1x\x01\x90\xc0", "\x92\x90\x91\x05"} {
		var heads []uint64
		var lengths []int
		c := call(&sync.RWMutex{}, service.Update, []byte(args))
		_, err := learn(c, func(head uint64, v *fv.Vector) error {
			heads, lengths = append(heads, head), append(lengths, v.Len())
			return nil
		})
		c.Unlock()
		if err != nil {
			t.Fatal(err)
		}
		want, wantLengths := []uint64{7}, []int{1}
		if args[0] == '\x92' {
			want, wantLengths = []uint64{0, 5}, []int{0, 0}
		}
		if !slices.Equal(heads, want) || !slices.Equal(lengths, wantLengths) {
			t.Errorf("%q: heads %d of vectors of %d", args, heads, lengths)
		}
	}
}

// A list that is malformed, even only at its very end, changes nothing.
func TestMalformed(t *testing.T) {
	for _, n := range []int{1, vectors.Chunk, 4 * vectors.Chunk} {
		args := pairs(n, -1)
		for _, args := range [][]byte{args[:len(args)-1], append(args[:len(args)-1:len(args)-1], 0xc0), {0xc0}, {0xdd, 0xff, 0xff, 0xff, 0xff}} {
			c := call(&sync.RWMutex{}, service.Update, args)
			_, err := learn(c, func(uint64, *fv.Vector) error {
				t.Error("learned")
				return nil
			})
			if err == nil {
				t.Errorf("%d pairs that are malformed were accepted", n)
			}
			c = call(&sync.RWMutex{}, service.Analysis, args)
			answer := func(b []byte, _ *fv.Vector) []byte { t.Error("answered"); return b }
			if err := ask(c, answer); err == nil || c.Out != nil {
				t.Errorf("%d data that are malformed were accepted", n)
			}
		}
	}
}

func TestAsk(t *testing.T) {
	for _, n := range []int{0, 1, vectors.Chunk, 2*vectors.Chunk + 1} {
		args := mpack.AppendArrayHeader(nil, n)
		want := mpack.AppendArrayHeader(nil, n)
		for i := range n {
			args = datumNo(i, -1).Append(args)
			want = mpack.AppendFloat64(want, float64(i))
		}
		var model sync.RWMutex
		c := call(&model, service.Analysis, args)
		err := ask(c, func(b []byte, v *fv.Vector) []byte {
			if model.TryLock() {
				t.Fatal("answers without the model")
			}
			return mpack.AppendFloat64(b, v.Value(0))
		})
		c.Unlock()
		if err != nil || !slices.Equal(c.Out, want) {
			t.Errorf("%d data: %x, %v", n, c.Out, err)
		}
	}
}

// A list that is malformed at its very end changes nothing, even if an earlier
// datum cannot be converted.
func TestAskMalformed(t *testing.T) {
	const n = 3 * vectors.Chunk
	for _, bad := range []int{-1, 0, vectors.Chunk} {
		for _, malformed := range []bool{false, true} {
			args := mpack.AppendArrayHeader(nil, n)
			for i := range n - 1 {
				args = datumNo(i, bad).Append(args)
			}
			last := datumNo(n-1, bad).Append(nil)
			if malformed {
				last[len(last)-1] = 0xc0
			}
			c := call(&sync.RWMutex{}, service.Analysis, append(args, last...))
			err := ask(c, func(b []byte, _ *fv.Vector) []byte { return append(b, 0) })
			c.Unlock()
			failed := bad >= 0 || malformed
			if (err != nil) != failed || (err == errBad) != (failed && !malformed) || failed && c.Out != nil {
				t.Errorf("datum %d is bad, the last one malformed: %v; failed with %v, answered %x", bad, malformed, err, c.Out)
			}
		}
	}
}

// limiter fails from the given check on.
type limiter struct {
	checks, most int
	waits        bool // the last check may wait
}

var errEnded = errors.New("ended")

func (l *limiter) Check(mayWait bool) error {
	l.waits = mayWait
	if l.checks++; l.checks >= l.most {
		return errEnded
	}
	return nil
}

func (l *limiter) Long() error { return l.Check(true) }

// A call that should end does so between the data, and one whose result is too large.
func TestEnd(t *testing.T) {
	const n = 1000 * vectors.Chunk
	args := mpack.AppendArrayHeader(nil, n)
	for i := range n {
		args = datumNo(i, -1).Append(args)
	}
	answer := func(b []byte, _ *fv.Vector) []byte { return append(b, make([]byte, 100)...) }
	for _, c := range []struct {
		limiter *limiter
		maxOut  int
		want    string
	}{
		{&limiter{most: 2}, 0, "ended"},
		{&limiter{most: 1e6}, 2 << 20, "the result is larger than 2 MiB, for which there is memory now (--memory): send fewer data in a call"},
	} {
		var model sync.RWMutex
		call := call(&model, service.Analysis, args)
		call.Limiter, call.MaxOut = c.limiter, c.maxOut
		err := ask(call, answer)
		if err == nil || err.Error() != c.want || call.Out != nil {
			t.Errorf("%v and %d bytes, want %s", err, len(call.Out), c.want)
		}
		if !model.TryLock() || !c.limiter.waits {
			t.Error("the model is locked while others may continue")
		}
	}
	early := call(&sync.RWMutex{}, service.Analysis, args)
	early.MaxOut = 1 << 20
	answered := 0
	if err := ask(early, func(b []byte, v *fv.Vector) []byte { answered++; return answer(b, v) }); err == nil || answered > vectors.Chunk {
		t.Errorf("%v after %d answers that cannot be sent", err, answered)
	}
	var model sync.RWMutex
	call := call(&model, service.Update, pairs(n, -1))
	call.Limiter = &limiter{most: 3}
	if _, err := learn(call, func(uint64, *fv.Vector) error { return call.Check() }); err != errEnded {
		t.Errorf("learn returned %v", err)
	}
}

func TestLearnAll(t *testing.T) {
	var model sync.RWMutex
	var learned []uint64
	learn := vectors.LearnAll((*mpack.Reader).Uint64, convert,
		func(heads *[]uint64, head uint64, _ *datum.Datum, v *fv.Vector) error {
			if !model.TryLock() {
				t.Fatal("converts with the model locked")
			}
			model.Unlock()
			*heads = append(*heads, head+uint64(v.Value(0)))
			return nil
		},
		func(heads *[]uint64) {
			if model.TryRLock() {
				t.Fatal("learns without the model")
			}
			learned = append(learned, *heads...)
			*heads = (*heads)[:0]
		})
	malformed := pairs(3, -1)
	for _, c := range []struct {
		args []byte
		want []uint64
		err  error
	}{
		{pairs(3, -1), []uint64{0, 2, 4}, nil},
		{pairs(3, 2), nil, errBad},
		{malformed[:len(malformed)-1], nil, mpack.ErrTruncated},
		{pairs(2, -1), []uint64{0, 2}, nil},
	} {
		learned = nil
		call := call(&model, service.Update, c.args)
		err := learn(call)
		call.Unlock()
		if !errors.Is(err, c.err) || !slices.Equal(learned, c.want) {
			t.Errorf("%x: learned %v, %v, want %v, %v", c.args, learned, err, c.want, c.err)
		}
	}
}

func TestAskOne(t *testing.T) {
	refused := errors.New("refused")
	for _, c := range []struct {
		args []byte
		want []byte
		err  error
	}{
		{datumNo(7, -1).Append(nil), mpack.AppendFloat64(nil, 7), nil},
		{datumNo(7, 7).Append(nil), nil, errBad},
		{datumNo(0, -1).Append(nil), nil, refused},
		{[]byte{0x93, 0x90}, nil, mpack.ErrTruncated},
	} {
		var model sync.RWMutex
		call := call(&model, service.Analysis, c.args)
		err := vectors.AskOne(convert, func(out []byte, v *fv.Vector, _ *struct{}) ([]byte, error) {
			if model.TryLock() {
				t.Fatal("answers without the model")
			}
			if v.Value(0) == 0 {
				return append(out, "partial"...), refused
			}
			return mpack.AppendFloat64(out, v.Value(0)), nil
		})(call)
		call.Unlock()
		if !errors.Is(err, c.err) || !slices.Equal(call.Out, c.want) {
			t.Errorf("%x: %x, %v, want %x, %v", c.args, call.Out, err, c.want, c.err)
		}
	}
}

func BenchmarkLearn(b *testing.B) {
	args := pairs(100, -1)
	c := call(&sync.RWMutex{}, service.Update, nil)
	learn := trainer(func(uint64, *fv.Vector) error { return nil })
	b.ReportAllocs()
	for b.Loop() {
		c.Args, c.Out = mpack.NewReader(args), c.Out[:0]
		if err := learn(c); err != nil {
			b.Fatal(err)
		}
	}
}
