package jsonwire

import (
	"bytes"
	"encoding/base64"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// AppendText appends the JSON form of the next MessagePack object of any type.
// Maps keep their order; a key that is not text is written as a string that
// contains its JSON form.
func AppendText(b []byte, r *mpack.Reader) ([]byte, error) {
	return appendDepth(b, r, mpack.MaxDepth)
}

func appendDepth(b []byte, r *mpack.Reader, depth int) ([]byte, error) {
	switch r.Kind() {
	case mpack.Nil:
		r.SkipNil()
		return append(b, "null"...), nil
	case mpack.Bool:
		v, err := r.Bool()
		return strconv.AppendBool(b, v), err
	case mpack.Int:
		signed := *r
		if n, err := signed.Int64(); err == nil {
			*r = signed
			return strconv.AppendInt(b, n, 10), nil
		}
		n, err := r.Uint64()
		return strconv.AppendUint(b, n, 10), err
	case mpack.Float:
		x, err := r.Float64()
		if name := unusualName(x); name != "" {
			return append(b, `{"`+floatMark+`":"`+name+`"}`...), err
		}
		return appendFloat(b, x), err
	case mpack.Raw:
		s, err := r.Raw()
		return appendString(b, s, bytesMark), err
	case mpack.Array:
		if depth == 0 {
			return b, mpack.ErrSyntax
		}
		return appendElements(b, r, func(b []byte, _ int) ([]byte, error) { return appendDepth(b, r, depth-1) })
	case mpack.Map:
		return appendMap(b, r, depth)
	default:
		return b, r.Skip()
	}
}

func appendMap(b []byte, r *mpack.Reader, depth int) ([]byte, error) {
	if depth == 0 {
		return b, mpack.ErrSyntax
	}
	n, err := r.MapHeader()
	if err != nil {
		return b, err
	}
	b = append(b, '{')
	for i := range n {
		if i > 0 {
			b = append(b, ',')
		}
		start, isText := len(b), r.Kind() == mpack.Raw
		if b, err = appendDepth(b, r, depth-1); err != nil {
			return b, err
		}
		if !isText || b[start] == '{' {
			b = appendString(b[:start], bytes.Clone(b[start:]), bytesMark)
		}
		b = append(b, ':')
		if b, err = appendDepth(b, r, depth-1); err != nil {
			return b, err
		}
	}
	return append(b, '}'), nil
}

// unusualName returns the name of a double that JSON does not have, or "".
func unusualName(x float64) string {
	switch {
	case math.IsNaN(x):
		return "NaN"
	case math.IsInf(x, 1):
		return "Infinity"
	case math.IsInf(x, -1):
		return "-Infinity"
	default:
		return ""
	}
}

// appendFloat appends a number, always with a decimal point or an exponent.
func appendFloat(b []byte, x float64) []byte {
	start := len(b)
	b = strconv.AppendFloat(b, x, 'g', -1, 64)
	if !bytes.ContainsAny(b[start:], ".e") {
		b = append(b, ".0"...)
	}
	return b
}

// appendString appends a string, or, under a mark, bytes that are not UTF-8.
func appendString(b, s []byte, mark string) []byte {
	if !utf8.Valid(s) {
		return appendBytes(b, s, mark)
	}
	b = append(b, '"')
	for _, c := range s {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c == '\n':
			b = append(b, `\n`...)
		case c == '\t':
			b = append(b, `\t`...)
		case c < 0x20:
			b = append(b, '\\', 'u', '0', '0', '0'+c>>4, "0123456789abcdef"[c&15])
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

func appendBytes(b, s []byte, mark string) []byte {
	b = base64.StdEncoding.AppendEncode(append(b, `{"`+mark+`":"`...), s)
	return append(b, `"}`...)
}
