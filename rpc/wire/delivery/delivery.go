// Package delivery declares the surplus argument with which a consumer names the record behind a call of update_row, so
// that a recommender counts it once.
package delivery

import "github.com/jubatus/jubatus-go/rpc/mpack"

// Record identifies a record of a topic. The zero value is none.
type Record struct {
	Source string // the partition, as in a model's positions
	Offset uint64
}

const marker = "jubatus:record"

// Append appends the argument.
func (r Record) Append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), marker)
	return mpack.AppendUint(mpack.AppendRaw(b, r.Source), r.Offset)
}

// Read returns the record in the first of some surplus arguments. Clients may send anything there, which names none.
func Read(args mpack.Reader) Record {
	if args.Len() == 0 {
		return Record{}
	}

	var mark string
	var r Record
	d := mpack.Decode(&args)
	d.Tuple(&mark, &r.Source, &r.Offset)
	if d.Err() != nil || mark != marker {
		return Record{}
	}
	return r
}
