package wire

import "github.com/jubatus/jubatus-go/rpc/mpack"

// This file declares the surplus argument with which a consumer names the record behind a call of update_row, so
// that a recommender counts it once.

// Delivery identifies a record of a topic. The zero value is none.
type Delivery struct {
	Source string // the partition, as in a model's positions
	Offset uint64
}

const deliveryMarker = "jubatus:record"

// Append appends the argument.
func (r Delivery) Append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), deliveryMarker)
	return mpack.AppendUint(mpack.AppendRaw(b, r.Source), r.Offset)
}

// ReadDelivery returns the record named by the first surplus argument. Clients may send anything there; other values yield zero.
func ReadDelivery(args mpack.Reader) Delivery {
	if args.Len() == 0 {
		return Delivery{}
	}

	var mark string
	var r Delivery
	d := mpack.Decode(&args)
	d.Tuple(&mark, &r.Source, &r.Offset)
	if d.Err() != nil || mark != deliveryMarker {
		return Delivery{}
	}
	return r
}
