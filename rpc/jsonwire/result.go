package jsonwire

import (
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// AppendResult converts a method's result, one MessagePack object of the given
// type, to JSON and appends it.
func AppendResult(b []byte, t *service.Type, result []byte) ([]byte, error) {
	r := mpack.NewReader(result)
	return appendTyped(b, t, &r)
}

func appendTyped(b []byte, t *service.Type, r *mpack.Reader) ([]byte, error) {
	switch t.Kind {
	case service.String:
		s, err := r.Raw()
		return appendString(b, s, base64Mark), err
	case service.Bool:
		v, err := r.Bool()
		return strconv.AppendBool(b, v), err
	case service.Int32:
		n, err := r.Int64()
		return strconv.AppendInt(b, n, 10), err
	case service.Uint32, service.Uint64:
		n, err := r.Uint64()
		return strconv.AppendUint(b, n, 10), err
	case service.Float, service.Double:
		x, err := r.Float64()
		return appendDouble(b, x), err
	case service.Datum:
		return appendDatum(b, r)
	case service.List:
		return appendElements(b, r, func(b []byte, _ int) ([]byte, error) { return appendTyped(b, t.Elem, r) })
	case service.Map:
		return appendEntries(b, t.Elem, r)
	default:
		return appendStruct(b, t, r)
	}
}

func appendDouble(b []byte, x float64) []byte {
	if name := unusualName(x); name != "" {
		return append(append(append(b, '"'), name...), '"')
	}
	return appendFloat(b, x)
}

func appendElements(b []byte, r *mpack.Reader, element func(b []byte, i int) ([]byte, error)) ([]byte, error) {
	n, err := r.ArrayHeader()
	b = append(b, '[')
	for i := 0; i < n && err == nil; i++ {
		if i > 0 {
			b = append(b, ',')
		}
		b, err = element(b, i)
	}
	return append(b, ']'), err
}

func appendEntries(b []byte, t *service.Type, r *mpack.Reader) ([]byte, error) {
	n, err := r.MapHeader()
	b = append(b, '{')
	for i := 0; i < n && err == nil; i++ {
		var key []byte
		if key, err = r.Raw(); err != nil {
			break
		}
		b = append(appendKey(b, i, key), ':')
		b, err = appendTyped(b, t, r)
	}
	return append(b, '}'), err
}

// appendKey appends the i-th key of an object. Bytes that are not UTF-8 are
// written as a string of their marked form.
func appendKey(b []byte, i int, key []byte) []byte {
	if i > 0 {
		b = append(b, ',')
	}
	start := len(b)
	if b = appendString(b, key, base64Mark); b[start] == '{' {
		b = appendString(b[:start], []byte(string(b[start:])), base64Mark)
	}
	return b
}

func appendStruct(b []byte, t *service.Type, r *mpack.Reader) ([]byte, error) {
	n, err := r.ArrayHeader()
	fields := t.Fields()
	if n > len(fields) {
		fields = slices.Concat(fields, optional.All(t.Name))
	}
	b = append(b, '{')
	for i := 0; i < n && err == nil; i++ {
		if i >= len(fields) {
			err = r.Skip()
			continue
		}
		if i >= len(t.Fields()) && r.SkipNil() { // an optional field without a value
			continue
		}
		b = append(appendKey(b, i, []byte(fields[i].Name)), ':')
		b, err = appendTyped(b, fields[i].Type, r)
	}
	return append(b, '}'), err
}

// appendDatum appends a datum as an object if that is lossless, otherwise in
// the wire's form.
func appendDatum(b []byte, r *mpack.Reader) ([]byte, error) {
	start := *r
	var d datum.Datum
	if err := d.Decode(r); err != nil {
		return b, err
	}
	if !plain(&d) {
		return appendPairs(b, &start)
	}
	b = append(b, '{')
	i := 0
	for _, p := range d.Strings {
		b = appendString(append(appendKey(b, i, p.Key), ':'), p.Value, base64Mark)
		i++
	}
	for _, p := range d.Nums {
		b = appendFloat(append(appendKey(b, i, p.Key), ':'), p.Value)
		i++
	}
	for _, p := range d.Binaries {
		b = appendBytes(append(appendKey(b, i, p.Key), ':'), p.Value, base64Mark)
		i++
	}
	return append(b, '}'), nil
}

// plain reports whether d can be represented as an object without loss.
func plain(d *datum.Datum) bool {
	seen := make(map[string]bool, len(d.Strings)+len(d.Nums)+len(d.Binaries))
	fresh := func(key []byte) bool {
		if seen[string(key)] || !utf8.Valid(key) {
			return false
		}
		seen[string(key)] = true
		return true
	}
	for _, p := range d.Strings {
		if !fresh(p.Key) || !utf8.Valid(p.Value) {
			return false
		}
	}
	for _, p := range d.Nums {
		if !fresh(p.Key) || unusualName(p.Value) != "" {
			return false
		}
	}
	for _, p := range d.Binaries {
		if !fresh(p.Key) {
			return false
		}
	}
	return true
}

// appendPairs appends a datum in the wire's form.
func appendPairs(b []byte, r *mpack.Reader) ([]byte, error) {
	return appendElements(b, r, func(b []byte, part int) ([]byte, error) {
		if part >= len(partTypes) {
			return append(b, "null"...), r.Skip()
		}
		return appendElements(b, r, func(b []byte, _ int) ([]byte, error) {
			return appendElements(b, r, func(b []byte, i int) ([]byte, error) {
				if i == 0 {
					return appendTyped(b, textType, r)
				}
				return appendTyped(b, partTypes[part], r)
			})
		})
	})
}
