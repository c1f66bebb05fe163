package client

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// encoder encodes arguments. After an error, its output is meaningless.
type encoder struct {
	b       []byte
	err     error
	flatten flattener
}

func (e *encoder) array(n int)      { e.b = mpack.AppendArrayHeader(e.b, n) }
func (e *encoder) string(v string)  { e.b = mpack.AppendRaw(e.b, v) }
func (e *encoder) integer(v int)    { e.b = mpack.AppendInt(e.b, int64(v)) }
func (e *encoder) uint64(v uint64)  { e.b = mpack.AppendUint(e.b, v) }
func (e *encoder) double(v float64) { e.b = mpack.AppendFloat64(e.b, v) }

func (e *encoder) datum(v Datum) {
	var err error
	if e.b, err = e.flatten.append(e.b, v); err != nil && e.err == nil {
		e.err = err
	}
}

func encodeList[T any](e *encoder, list []T, element func(*encoder, T)) {
	e.array(len(list))
	for _, v := range list {
		element(e, v)
	}
}

func encodeMap[T any](e *encoder, m map[string]T, value func(*encoder, T)) {
	e.b = mpack.AppendMapHeader(e.b, len(m))
	for _, key := range slices.Sorted(maps.Keys(m)) {
		e.string(key)
		value(e, m[key])
	}
}

// decoder decodes a result. After an error it returns zero values.
type decoder struct{ *mpack.Decoder }

func newDecoder(b []byte) decoder {
	r := mpack.NewReader(b)
	return decoder{mpack.Decode(&r)}
}

func (d *decoder) integer() int { return int(d.Int64()) }

// allocated is the maximum number of elements to preallocate before reading them.
const allocated = 1024

// decodeList returns a list that is not nil, so that it is [] in JSON.
func decodeList[T any](d *decoder, element func(*decoder) T) []T {
	n := d.Array()
	list := make([]T, 0, min(n, allocated))
	for ; n > 0 && d.Err() == nil; n-- {
		list = append(list, element(d))
	}
	return list
}

func decodeMap[T any](d *decoder, value func(*decoder) T) map[string]T {
	n := d.Map()
	m := make(map[string]T, min(n, allocated))
	for ; n > 0 && d.Err() == nil; n-- {
		key := d.String()
		m[key] = value(d)
	}
	return m
}
