package fv

import (
	"fmt"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/moments"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// State is what a converter has counted in earlier data: it is saved with the
// model and shared through MIX.
type State interface {
	engine.Mixable
	engine.Requeuer
	Clear()
	Pack(b []byte) []byte
	Unpack(r *mpack.Reader, dropUnmixed bool) (commit func(), err error)
	Status(set func(key, value string))
}

var (
	_ State = (*WeightManager)(nil)
	_ State = (*standardizer)(nil)
)

// State returns what the converter has counted.
func (c *Converter) State() State {
	switch {
	case c.columns != nil:
		return columnsState{&c.weights, c.columns}
	case c.numbers != nil:
		return c.numbers
	}
	return &c.weights
}

// Version implements engine.Mixable.
func (z *standardizer) Version() uint64 { return z.weights.Version() }

// ResetVersion sets the version to 0, as for a new epoch.
func (z *standardizer) ResetVersion() { z.weights.ResetVersion() }

// Diff implements engine.Mixable: [weights, numbers].
func (z *standardizer) Diff(b []byte) []byte {
	b = z.weights.Diff(mpack.AppendArrayHeader(b, 2))
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.numbers.Diff(b)
}

// Requeue implements engine.Requeuer.
func (z *standardizer) Requeue() {
	z.weights.Requeue()
	z.mu.Lock()
	defer z.mu.Unlock()
	z.numbers.Requeue()
}

// Put implements engine.Mixable.
func (z *standardizer) Put(r *mpack.Reader) (ok bool, err error) {
	parts, err := split2(r)
	if err != nil {
		return false, err
	}
	// Check the second part before the first one changes anything.
	check, numbers := parts[1], moments.Table()
	if _, err := numbers.Put(&check); err != nil {
		return false, fmt.Errorf("numbers of the converter: %w", err)
	}
	if ok, err := z.weights.Put(&parts[0]); !ok || err != nil {
		return ok, err
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.numbers.Put(&parts[1])
}

// split2 reads an array of two objects.
func split2(r *mpack.Reader) (parts [2]mpack.Reader, err error) {
	if err := r.Tuple(2); err != nil {
		return parts, err
	}
	for i := range parts {
		b, err := r.Object()
		if err != nil {
			return parts, err
		}
		parts[i] = mpack.NewReader(b)
	}
	return parts, nil
}

// NewFold implements engine.Mixable.
func (z *standardizer) NewFold() engine.Fold {
	return &standardizerFold{weights: z.weights.NewFold(), numbers: z.numbers.NewFold()}
}

type standardizerFold struct {
	weights, numbers engine.Fold
}

func (f *standardizerFold) Add(diff *mpack.Reader) error {
	parts, err := split2(diff)
	if err != nil {
		return err
	}
	check := parts[0]
	if _, err := readDiff(&check); err != nil {
		return err
	}
	if err := f.numbers.Add(&parts[1]); err != nil {
		return fmt.Errorf("numbers of the converter: %w", err)
	}
	return f.weights.Add(&parts[0])
}

func (f *standardizerFold) Append(b []byte) []byte {
	return f.numbers.Append(f.weights.Append(mpack.AppendArrayHeader(b, 2)))
}

// Clear deletes everything except the version.
func (z *standardizer) Clear() {
	z.weights.Clear()
	z.mu.Lock()
	defer z.mu.Unlock()
	z.numbers.Clear()
}

// Pack appends [weights, {key: common moments}, {key: moments since the last MIX}].
func (z *standardizer) Pack(b []byte) []byte {
	b = z.weights.Pack(mpack.AppendArrayHeader(b, 3))
	z.mu.RLock()
	defer z.mu.RUnlock()
	return z.numbers.AppendDiff(z.numbers.AppendCommon(b))
}

// Unpack reads what Pack wrote.
func (z *standardizer) Unpack(r *mpack.Reader, dropUnmixed bool) (commit func(), err error) {
	if err := r.Tuple(3); err != nil {
		return nil, err
	}
	weights, err := z.weights.Unpack(r, dropUnmixed)
	if err != nil {
		return nil, err
	}
	from := engine.FromFile
	if dropUnmixed {
		from = engine.FromPeer
	}
	fresh, d := moments.Table(), mpack.Decode(r)
	fresh.ReadCommon(d)
	fresh.ReadDiff(d, from)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("numbers of the converter: %w", err)
	}
	return func() {
		weights()
		z.mu.Lock()
		defer z.mu.Unlock()
		z.numbers.Replace(fresh)
	}, nil
}

// Status reports the keys of get_status.
func (z *standardizer) Status(set func(key, value string)) {
	z.weights.Status(set)
	z.mu.RLock()
	defer z.mu.RUnlock()
	set("num_numbers", strconv.Itoa(len(z.numbers.IDs())))
}
