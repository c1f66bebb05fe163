package issuer

import "github.com/jubatus/jubatus-go/rpc/mpack"

// Only the issuer has the datum of a prediction. A proxy that trains a challenger with it calls label with a
// surplus argument, and the result is then [datum, usual result].

const surplus = "datum"

// AskDatum returns the params of such a call, and the label, given those of a client's call.
func AskDatum(params []byte) (asking, label []byte, err error) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	name, id, label := d.Raw(), d.Raw(), mpack.Read(d, (*mpack.Reader).Object)
	asking = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 4), name), id)
	return mpack.AppendRaw(append(asking, label...), surplus), label, d.Err()
}

// AsksDatum reports whether params are from AskDatum, and returns their id.
func AsksDatum(params []byte) (id string, asked bool) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	if d.Array() != 4 {
		return "", false
	}
	d.Skip()
	id = d.String()
	d.Skip()
	return id, string(d.Raw()) == surplus && d.Err() == nil
}

// SplitDatum returns the parts of the result of such a call. datum is nil if the server has not added it.
func SplitDatum(result []byte) (datum, usual []byte) {
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	d.ArrayOf(2)
	if datum = mpack.Read(d, (*mpack.Reader).Object); d.Err() != nil {
		return nil, result
	}
	return datum, r.Rest()
}
