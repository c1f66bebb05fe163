package engine

import "github.com/jubatus/jubatus-go/rpc/mpack"

// Whole is a Mixable for a value that every server sends in full at every MIX,
// not only what has changed. It therefore needs no Requeue.
type Whole[T any] struct {
	Get    func() T                     // returns this server's value
	Set    func(all T)                  // receives the merged value of all servers
	Add    func(sum, next T) T          // merges the value of the next server
	Append func(b []byte, v T) []byte   // encodes a value
	Read   func(d *mpack.Decoder) (v T) // decodes a value
}

// Diff implements Mixable.
func (w Whole[T]) Diff(b []byte) []byte { return w.Append(b, w.Get()) }

// Put implements Mixable.
func (w Whole[T]) Put(r *mpack.Reader) (ok bool, err error) {
	d := mpack.Decode(r)
	all := w.Read(d)
	if err := d.Err(); err != nil {
		return false, err
	}
	w.Set(all)
	return true, nil
}

// Version returns 0, because values do not depend on earlier MIXes.
func (w Whole[T]) Version() uint64 { return 0 }

// NewFold implements Mixable.
func (w Whole[T]) NewFold() Fold { return &wholeFold[T]{whole: w} }

type wholeFold[T any] struct {
	whole Whole[T]
	sum   T
}

func (f *wholeFold[T]) Add(diff *mpack.Reader) error {
	d := mpack.Decode(diff)
	next := f.whole.Read(d)
	if err := d.Err(); err != nil {
		return err
	}
	f.sum = f.whole.Add(f.sum, next)
	return nil
}

func (f *wholeFold[T]) Append(b []byte) []byte { return f.whole.Append(b, f.sum) }
