// Package plain encodes plain Go values with the library msgpack/v5, in the dialect of package mpack.
// It is for small messages off the hot path. Package mpack decodes them, and its comment says why.
package plain

import (
	"bytes"
	"fmt"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Append appends a value that consists of numbers, booleans, strings, slices and structs, and panics
// for one that cannot be encoded. A nil slice becomes nil, not an empty array.
func Append(b []byte, value any) []byte {
	var encoded bytes.Buffer
	e := msgpack.NewEncoder(&encoded)
	e.UseCompactInts(true)
	err := e.Encode(value)
	if err == nil {
		b, err = appendInDialect(b, encoded.Bytes())
	}
	if err != nil {
		panic(fmt.Errorf("encode %T: %w", value, err))
	}
	return b
}

// appendInDialect copies MessagePack, but replaces str8 and bin. The original cannot read these,
// and the library has no option to avoid them.
func appendInDialect(b, encoded []byte) ([]byte, error) {
	r := mpack.NewReader(encoded)
	d := mpack.Decode(&r)
	for r.Len() > 0 && d.Err() == nil {
		switch r.Kind() {
		case mpack.Array:
			b = mpack.AppendArrayHeader(b, d.Array())
		case mpack.Map:
			b = mpack.AppendMapHeader(b, d.Map())
		case mpack.Raw:
			b = mpack.AppendRaw(b, d.Raw())
		default:
			b = append(b, mpack.Read(d, (*mpack.Reader).Object)...)
		}
	}
	return b, d.Err()
}
