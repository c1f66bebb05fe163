// Package copies keeps a server's acknowledged updates on a second machine until MIX has made them safe.
//
// Before an update is answered, its journal record goes from the server's [Outbox] to the [Store] of a holder on another machine.
// Nearly all copies are never read. But if a MIX lacks the first server, the holder borrows them: it replays them, and claims
// their incarnation and numbers in its next diff. Version vectors then keep them from counting twice, whether or not their server
// rejoins, so no failure detection is needed. docs/internals/mix.md has the rules.
package copies

import (
	"errors"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Origin identifies the server that has made a series of updates, and the epoch of its model.
type Origin struct {
	Server      string // the server's id in the roster
	Incarnation uint64 // see package changes
	Epoch       uint64
}

// Batch has all updates of one incarnation and epoch whose numbers are greater than After, and at most Last. The numbers have gaps,
// because a journal also has other records. After is 0 in the first batch of an epoch.
type Batch struct {
	Origin
	After, Last uint64

	records []byte // for each update, its number and its record as a raw
}

// add adds the record of the next update, which consists of several parts.
func (b *Batch) add(number uint64, parts ...[]byte) {
	size := 0
	for _, p := range parts {
		size += len(p)
	}

	b.records = mpack.AppendRawHeader(mpack.AppendUint(b.records, number), size)
	for _, p := range parts {
		b.records = append(b.records, p...)
	}
	b.Last = number
}

// following returns the empty batch after b. It reuses buffer, which may be nil.
func (b Batch) following(buffer []byte) Batch {
	return Batch{Origin: b.Origin, After: b.Last, Last: b.Last, records: buffer[:0]}
}

// Encode returns [server, incarnation, epoch, after, last, records].
func (b Batch) Encode() []byte {
	const headSize = 64
	out := make([]byte, 0, headSize+len(b.records))
	out = mpack.AppendRaw(mpack.AppendArrayHeader(out, 6), b.Server)
	for _, n := range [...]uint64{b.Incarnation, b.Epoch, b.After, b.Last} {
		out = mpack.AppendUint(out, n)
	}
	return mpack.AppendRaw(out, b.records)
}

var errInvalid = errors.New("the batch of copies is not valid")

// ReadBatch reads what Encode has returned. The result aliases the reader's bytes.
func ReadBatch(r *mpack.Reader) (b Batch, err error) {
	d := mpack.Decode(r)
	d.ArrayOf(6)
	b.Origin = Origin{d.String(), d.Uint64(), d.Uint64()}
	b.After, b.Last, b.records = d.Uint64(), d.Uint64(), d.Raw()
	if d.Err() != nil {
		return Batch{}, errors.Join(errInvalid, d.Err())
	}

	previous := b.After
	err = b.each(func(number uint64, _ []byte) error {
		if number <= previous {
			return errInvalid
		}
		previous = number
		return nil
	})
	if err != nil || previous != b.Last {
		return Batch{}, errInvalid
	}
	return b, nil
}

// each calls do for each update in order, until that fails.
func (b Batch) each(do func(number uint64, record []byte) error) error {
	r := mpack.NewReader(b.records)
	d := mpack.Decode(&r)
	for r.Len() > 0 {
		number, record := d.Uint64(), d.Raw()
		if err := d.Err(); err != nil {
			return err
		}
		if err := do(number, record); err != nil {
			return err
		}
	}
	return nil
}
