package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A record is a change: its time, the method's name, the number that identifies the call, the
// number of arguments, their size and the arguments themselves, followed by the values from outside.
// A record without a method ends a call that was recorded in parts, or reports that a call has
// failed (see package replay).
//
// Release e1f43a6 did not record failures. Its records are recognized by the number of arguments,
// which it wrote in the shortest form: later releases write it as a uint8, which it can read, too.
//
// This is version 1. A record of a later version begins with an array whose first element is the version.

const (
	recordVersion = 1
	uint8Code     = 0xcc // in MessagePack
)

// appendHead appends a record without its arguments and the values from outside.
func appendHead(b []byte, c *engine.Change) []byte {
	b = mpack.AppendInt(b, c.Time)
	b = mpack.AppendRaw(b, c.Method)
	b = mpack.AppendUint(b, c.Call)
	if c.N <= math.MaxInt8 { // larger numbers have no shorter form
		b = append(b, uint8Code)
	}
	b = mpack.AppendUint(b, uint64(c.N))
	return mpack.AppendUint(b, uint64(len(c.Args)))
}

var errRecord = errors.New("a record is not valid")

// ReadRecord returns the change in a record of the journal. It refers to content.
func ReadRecord(content []byte) (c engine.Change, err error) {
	c, _, err = readRecord(content)
	return c, err
}

// readRecord is like ReadRecord, and also reports whether the record's writer recorded failures.
func readRecord(content []byte) (c engine.Change, audited bool, err error) {
	r := mpack.NewReader(content)
	d := mpack.Decode(&r)
	c.Time, c.Method, c.Call = d.Int64(), d.String(), d.Uint64()
	audited = r.Len() > 0 && r.Rest()[0] == uint8Code
	n, size := d.Uint64(), d.Uint64()
	if d.Err() != nil || n > uint64(r.Len()) || size > uint64(r.Len()) {
		return c, false, invalidRecord(content)
	}
	c.N, c.Args, c.Outside = int(n), r.Rest()[:size], r.Rest()[size:]
	return c, audited, nil
}

// invalidRecord returns the error for a record that cannot be read.
func invalidRecord(content []byte) error {
	r := mpack.NewReader(content)
	if _, err := r.ArrayHeader(); err != nil {
		return errRecord
	}
	version, err := r.Uint64()
	if err != nil {
		return errRecord
	}
	return cmp.Or(format.Check("the record", version, recordVersion), errRecord)
}

// method is what is needed to repeat a call.
type method struct {
	lock   service.Lock
	all    bool // whether proxies call it on all servers
	handle engine.Handler
}

// clearing is the method that clears the model.
const clearing = "clear"

// repeat makes a recorded change again, unless it is a part of a call that has not ended. If the
// call fails, the audit of the survey receives the error.
func (s *Store) repeat(ctx context.Context, number uint64, content []byte, calls *survey) error {
	change, audited, err := readRecord(content)
	if err != nil {
		return err
	}
	switch {
	case change.Method == "" || change.Call != 0 && !calls.ended[change.Call]:
		return nil
	case IsMix(change.Method):
		return s.repeatMix(change)
	}
	m, ok := s.methods[change.Method]
	if !ok {
		return fmt.Errorf("there is no method %q: a later release may have recorded it", change.Method)
	}
	c := &s.call
	*c = engine.Call{Context: ctx, Out: c.Out[:0]}
	c.Begin(s.Model, m.lock)
	c.Repeat(change)
	defer func() {
		c.Unlock()
		if p := recover(); p != nil {
			calls.audit.Failed(number, &change, audited, fmt.Errorf("panic: %v", p))
		}
	}()
	if err := m.handle(c); err != nil {
		calls.audit.Failed(number, &change, audited, err)
	}
	if change.Method == clearing {
		outside := mpack.NewReader(change.Outside)
		epoch, err := outside.Uint64()
		if s.replica.Cleared(epoch); outside.Len() > 0 {
			s.replica.ResetVersions()
		}
		s.since = number
		return err
	}
	return nil
}
