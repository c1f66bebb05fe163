// Package redact removes the values of learned rows from results, for callers with the role query.
//
// The process that has authenticated the caller redacts the result. A proxy therefore does not depend on the release of its servers.
package redact

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Needed reports whether the results of a method that is open to the role query must be redacted.
func Needed(method string) bool {
	return method == "get_evaluation" || method == "get_columns" || method == "explain"
}

var errUnknownType = errors.New("the result cannot be redacted, because its type is unknown")

// Result returns a redacted copy of the encoded result of a method. It fails if the service is nil or lacks the method.
func Result(s *service.Service, method string, result []byte) ([]byte, error) {
	if s == nil {
		return nil, errUnknownType
	}
	m, ok := s.Method(method)
	if !ok {
		return nil, errUnknownType
	}

	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	redacted := appendValue(nil, d, m.Result.Type)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("redact the result of %s: %w", method, err)
	}
	return redacted, nil
}

// member identifies a field of a struct in the service tables.
type member struct{ structure, field string }

// replacements has a function for each field with values of rows. It reads the field, and appends a substitute of the same type.
var replacements = map[member]func([]byte, *mpack.Decoder) []byte{
	{"classifier_evaluation", "mistakes"}: appendEmptyList,
	{"regression_evaluation", "mistakes"}: appendEmptyList,
	{"column", "values"}:                  appendEmptyList,
	{"column", "skew"}:                    appendSkew,

	// An expected number can be that of a single row, and the length of a gap shows the time of one.
	{"outlier_reason", "value"}:    appendZero,
	{"outlier_reason", "expected"}: appendZero,
	{"outlier_reason", "text"}:     appendEmptyText,

	// To read a sparse file correctly, "jubatus predict" must know whether a column's range includes 0.
	{"column", "min"}: appendSign,
	{"column", "max"}: appendSign,
}

func appendEmptyList(b []byte, d *mpack.Decoder) []byte {
	d.Skip()
	return mpack.AppendArrayHeader(b, 0)
}

func appendZero(b []byte, d *mpack.Decoder) []byte {
	d.Skip()
	return mpack.AppendFloat64(b, 0)
}

func appendEmptyText(b []byte, d *mpack.Decoder) []byte {
	d.Skip()
	return mpack.AppendRaw(b, "")
}

func appendSkew(b []byte, d *mpack.Decoder) []byte {
	d.Skip()
	return mpack.AppendRaw(b, "queries differ from the examples; the details need the role read")
}

func appendSign(b []byte, d *mpack.Decoder) []byte {
	return mpack.AppendFloat64(b, float64(cmp.Compare(d.Float64(), 0)))
}

// appendValue reads a value of a type, and appends its redacted copy.
func appendValue(b []byte, d *mpack.Decoder, t *service.Type) []byte {
	switch t.Kind {
	case service.Struct:
		return appendStruct(b, d, t)
	case service.List:
		n := d.Array()
		b = mpack.AppendArrayHeader(b, n)
		for i := 0; i < n && d.Err() == nil; i++ {
			b = appendValue(b, d, t.Elem)
		}
		return b
	default:
		return append(b, mpack.Read(d, (*mpack.Reader).Object)...)
	}
}

// appendStruct is appendValue for a struct. It drops the fields of later releases, which could contain anything.
func appendStruct(b []byte, d *mpack.Decoder, t *service.Type) []byte {
	n := d.Array()
	known := slices.Concat(t.Fields(), optional.All(t.Name))
	known = known[:min(n, len(known))]

	b = mpack.AppendArrayHeader(b, len(known))
	for _, f := range known {
		if replace := replacements[member{t.Name, f.Name}]; replace != nil {
			b = replace(b, d)
		} else {
			b = appendValue(b, d, f.Type)
		}
	}

	for i := len(known); i < n && d.Err() == nil; i++ {
		d.Skip()
	}
	return b
}
