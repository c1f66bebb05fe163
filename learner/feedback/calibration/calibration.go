// Package calibration keeps how a model's recent answers compare with the truth. Thresholds turns that into the precision and
// recall at each probability, and Errors into the quantiles of an estimate.
//
// Unlike an evaluation, both belong to the model: model files, journals and MIX carry them.
// Their methods need the model's lock: exclusive to add something, shared to read.
package calibration

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Record is Thresholds or Errors.
type Record interface {
	engine.Part
	Empty() bool
	Clear()
}

// Model is the parts of a model, followed by [marker, version, record] unless the record is empty.
type Model struct {
	engine.Parts
	Record Record
}

const (
	marker  = "jubatus answers"
	version = 1
)

// Pack implements engine.Engine.
func (m Model) Pack(b []byte) []byte {
	b = m.Parts.Pack(b)
	if m.Record.Empty() {
		return b
	}
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), marker)
	return m.Record.Pack(mpack.AppendUint(b, version))
}

// Unpack implements engine.Engine.
func (m Model) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	setParts, err := m.Parts.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	setRecord, err := m.unpackRecord(r, from)
	if err != nil {
		return nil, fmt.Errorf("recent answers: %w", err)
	}
	return func() {
		setParts()
		setRecord()
	}, nil
}

// unpackRecord leaves the reader unchanged if no record follows.
func (m Model) unpackRecord(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	ahead := *r
	d := mpack.Decode(&ahead)
	if d.Array() == 0 || string(d.Raw()) != marker {
		return m.Record.Clear, nil
	}
	if err := format.Check("the record", d.Uint64(), version); err != nil {
		return nil, err
	}
	*r = ahead
	return m.Record.Unpack(r, from)
}

// Replace sets a record to a packed one.
func Replace(record Record, packed []byte) error {
	commit, err := record.Unpack(new(mpack.NewReader(packed)), engine.FromFile)
	if err == nil {
		commit()
	}
	return err
}

// Refuse is the handler of get_thresholds and estimate_quantiles for a model without a record.
func Refuse(*engine.Call) error { return outcome.NotCalibrated }

// OutgrownBy reports whether one call has more examples than the model has learned so far. Its earlier answers then say
// little about the resulting model, so the answers that it gives while learning count instead.
func OutgrownBy(call, examples uint64) bool { return call > examples }

// trailing has the methods of a mixable that are the same for both records.
type trailing struct{}

// Trailing makes MIX send the diff after the engine's own, so that journaled results without it stay valid.
func (trailing) Trailing() {}

// Version returns 0, because a diff fits any earlier state.
func (trailing) Version() uint64 { return 0 }

var errRange = errors.New("a number or a length is out of range")

// require makes a decoder fail unless a condition holds, and reports whether it has not failed.
func require(d *mpack.Decoder, condition bool) bool {
	if !condition {
		d.Fail(errRange)
	}
	return d.Err() == nil
}
