package optional

import (
	"bytes"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The windows in the results of get_evaluation do not say when their examples have arrived. So a process that merges
// the results of several servers asks each of them for a list of its latest examples, and no client gets that list.
//
// The list is in a raw, which follows the result's fields and a nil. The nil keeps the list out of the place of the optional
// field, so that redaction always drops it.

// latestRequest is an encoded last argument of get_evaluation.
const latestRequest = "\xaejubatus:latest"

// latestFields is the number of fields that AppendWithLatest adds to a result.
const latestFields = 2

// AskForLatest returns params of get_evaluation that also ask for the latest examples. Invalid params are returned unchanged.
func AskForLatest(params []byte) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	cluster := d.Raw()
	if d.Err() != nil {
		return params
	}

	b := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 4), cluster)
	b = mpack.AppendBool(b, Wanted(r, 0))
	b = mpack.AppendBool(b, WantsAveragePrecision(r))
	return append(b, latestRequest...)
}

// WantsLatest reports whether the arguments of get_evaluation are from AskForLatest.
func WantsLatest(args mpack.Reader) bool { return bytes.HasSuffix(args.Rest(), []byte(latestRequest)) }

// AppendWithLatest appends a valid result of get_evaluation with an encoded list of the latest examples.
func AppendWithLatest(b, result, list []byte) []byte {
	r := mpack.NewReader(result)
	n, _ := r.ArrayHeader() // the result is valid

	b = mpack.AppendArrayHeader(b, n+latestFields)
	b = append(b, r.Rest()...)
	return mpack.AppendRaw(mpack.AppendNil(b), list)
}

// SplitLatest reverses AppendWithLatest. If encoded has no list, it is returned unchanged as the result, and list is nil.
func SplitLatest(encoded []byte) (result, list []byte) {
	r := mpack.NewReader(encoded)
	d := mpack.Decode(&r)
	n := d.Array() - latestFields
	start := r.Pos()
	for i := 0; i < n && d.Err() == nil; i++ {
		d.Skip()
	}
	fields := encoded[start:r.Pos()]

	if n < 0 || d.Err() != nil || !r.SkipNil() {
		return encoded, nil
	}
	list, err := r.Raw()
	if err != nil {
		return encoded, nil
	}
	return append(mpack.AppendArrayHeader(nil, n), fields...), list
}
