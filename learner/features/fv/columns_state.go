package fv

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// columnsState is the State of a converter in edition 2. Its models and diffs are
// [weights, columns].
type columnsState struct {
	weights *WeightManager
	columns *columns.Table
}

// AppendMedians answers get_example for columns.ExampleHandler.
func (s columnsState) AppendMedians(b []byte) []byte { return s.columns.AppendMedians(b) }

// Declare implements declarations.Reader.
func (s columnsState) Declare(cfg *config.Value) (use func(), err error) {
	return s.columns.Declare(cfg)
}

// Empty implements declarations.Reader.
func (s columnsState) Empty() bool { return s.columns.Empty() }

// Version implements engine.Mixable.
func (s columnsState) Version() uint64 { return s.weights.Version() }

// ResetVersion sets the version to 0, as for a new epoch.
func (s columnsState) ResetVersion() { s.weights.ResetVersion() }

// Diff implements engine.Mixable.
func (s columnsState) Diff(b []byte) []byte {
	return s.columns.Diff(s.weights.Diff(mpack.AppendArrayHeader(b, 2)))
}

// Requeue implements engine.Requeuer.
func (s columnsState) Requeue() {
	s.weights.Requeue()
	s.columns.Requeue()
}

// Put implements engine.Mixable.
func (s columnsState) Put(r *mpack.Reader) (ok bool, err error) {
	parts, err := split2(r)
	if err != nil {
		return false, err
	}
	// Check the second part before the first one changes anything.
	check := parts[1]
	if err := s.columns.NewFold().Add(&check); err != nil {
		return false, fmt.Errorf("columns of the converter: %w", err)
	}
	if ok, err := s.weights.Put(&parts[0]); !ok || err != nil {
		return ok, err
	}
	return s.columns.Put(&parts[1])
}

// NewFold implements engine.Mixable.
func (s columnsState) NewFold() engine.Fold {
	return &standardizerFold{weights: s.weights.NewFold(), numbers: s.columns.NewFold()}
}

// Clear implements State.
func (s columnsState) Clear() {
	s.weights.Clear()
	s.columns.Clear()
}

// Pack implements State.
func (s columnsState) Pack(b []byte) []byte {
	return s.columns.Pack(s.weights.Pack(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements State.
func (s columnsState) Unpack(r *mpack.Reader, dropUnmixed bool) (commit func(), err error) {
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	weights, err := s.weights.Unpack(r, dropUnmixed)
	if err != nil {
		return nil, err
	}
	from := engine.FromFile
	if dropUnmixed {
		from = engine.FromPeer
	}
	table, err := s.columns.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	return func() { weights(); table() }, nil
}

// Status implements State.
func (s columnsState) Status(set func(key, value string)) {
	s.weights.Status(set)
	s.columns.Status(set)
}
