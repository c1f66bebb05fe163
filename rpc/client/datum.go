package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Datum is what engines learn from and answer about: text, numbers and bytes
// by their names. As values it takes
//
//	strings                       text
//	numbers of any type           numbers; long integers keep their digits
//	true and false                the numbers 1 and 0
//	[]byte                        bytes
//	maps with strings as keys     a value for each entry, named "map/key"
//	other slices                  a value for each element, named "slice[0]"
//	nil                           no value
//	Values                        several values of the same name
//
// and values of types derived from these. Datum{"user": map[string]any{"age":
// 31}} is therefore the same as Datum{"user/age": 31}. This is also how HTTP
// requests are read. Others, such as structs, make a call fail before it is
// sent. Values are sent in the order of their names.
//
// Data that come from a server hold strings, float64, []byte and, rarely,
// Values. Their names are never split again.
type Datum map[string]any

// Values are several values that have the same name, which programs in other
// languages can give to data.
type Values []any

// flattener encodes data. It reuses its memory.
type flattener struct {
	values datum.Encoder
	name   []byte
	digits []byte
	keys   []string // the sorted keys of the enclosing maps
	depth  int
}

// append appends the encoded datum to b.
func (f *flattener) append(b []byte, d Datum) ([]byte, error) {
	f.values.Reset()
	f.name, f.keys, f.depth = f.name[:0], f.keys[:0], 0
	if err := f.entries(d, ""); err != nil {
		return b, err
	}
	return f.values.Append(b), nil
}

func (f *flattener) text(v string) { datum.AddString(&f.values, f.name, v) }

func (f *flattener) number(v float64) { f.values.AddNum(f.name, v) }

func (f *flattener) integer(v int64) {
	f.digits = f.digits[:0]
	if v >= datum.LeastLongID || v <= -datum.LeastLongID {
		f.digits = strconv.AppendInt(f.digits, v, 10)
	}
	f.values.AddNumeral(f.name, float64(v), f.digits)
}

func (f *flattener) unsigned(v uint64) {
	f.digits = f.digits[:0]
	if v >= datum.LeastLongID {
		f.digits = strconv.AppendUint(f.digits, v, 10)
	}
	f.values.AddNumeral(f.name, float64(v), f.digits)
}

// value adds a value under the present name.
func (f *flattener) value(v any) error {
	switch v := v.(type) {
	case nil:
	case string:
		f.text(v)
	case float64:
		f.number(v)
	case int:
		f.integer(int64(v))
	case json.Number:
		x, err := v.Float64()
		if err != nil {
			return fmt.Errorf("value %q of a datum: %w", f.name, err)
		}
		f.values.AddNumeral(f.name, x, []byte(v))
	case []byte:
		f.values.AddBinary(f.name, v)
	case Datum:
		return f.entries(v, "/")
	case map[string]any:
		return f.entries(v, "/")
	case Values:
		return f.elements(len(v), func(i int) any { return v[i] }, false)
	default:
		return f.derived(reflect.ValueOf(v))
	}
	return nil
}

// derived is like value, but uses reflection to handle arbitrary types.
func (f *flattener) derived(v reflect.Value) error {
	switch {
	case v.Kind() == reflect.String:
		f.text(v.String())
	case v.Kind() == reflect.Bool && v.Bool():
		f.number(1)
	case v.Kind() == reflect.Bool:
		f.number(0)
	case v.CanInt():
		f.integer(v.Int())
	case v.CanUint():
		f.unsigned(v.Uint())
	case v.CanFloat():
		f.number(v.Float())
	case v.Kind() == reflect.Pointer && v.IsNil():
	case v.Kind() == reflect.Pointer:
		return f.elements(1, func(int) any { return v.Elem().Interface() }, false)
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return f.value(v.Bytes())
	case v.Kind() == reflect.Slice:
		return f.elements(v.Len(), func(i int) any { return v.Index(i).Interface() }, true)
	case v.Kind() == reflect.Map && v.Type().Key().Kind() == reflect.String:
		m := make(map[string]any, v.Len())
		for entry := v.MapRange(); entry.Next(); {
			m[entry.Key().String()] = entry.Value().Interface()
		}
		return f.entries(m, "/")
	default:
		return fmt.Errorf("value %q of a datum: %s is not text, a number, bytes, or a map or slice of them", f.name, v.Type())
	}
	return nil
}

// entries adds the values of a map in the order of their keys. The separator
// comes between the present name and the key.
func (f *flattener) entries(m map[string]any, separator string) error {
	if err := f.enter(); err != nil {
		return err
	}
	length, start := len(f.name), len(f.keys)
	for key := range m {
		f.keys = append(f.keys, key)
	}
	end := len(f.keys)
	slices.Sort(f.keys[start:end])
	for i := start; i < end; i++ {
		key := f.keys[i]
		f.name = append(append(f.name[:length], separator...), key...)
		if err := f.value(m[key]); err != nil {
			return err
		}
	}
	f.name, f.keys = f.name[:length], f.keys[:start]
	f.depth--
	return nil
}

// elements adds the values of a list, with or without their positions in the
// names.
func (f *flattener) elements(n int, element func(int) any, numbered bool) error {
	if err := f.enter(); err != nil {
		return err
	}
	length := len(f.name)
	for i := range n {
		if numbered {
			f.name = append(strconv.AppendInt(append(f.name[:length], '['), int64(i), 10), ']')
		}
		if err := f.value(element(i)); err != nil {
			return err
		}
	}
	f.name = f.name[:length]
	f.depth--
	return nil
}

// enter begins a container. Those that contain themselves are errors.
func (f *flattener) enter() error {
	if f.depth++; f.depth > mpack.MaxDepth {
		return errors.New("a datum has too many maps and slices in one another")
	}
	return nil
}

// datum decodes a datum.
func (d *decoder) datum() Datum {
	values := mpack.Read(d.Decoder, func(r *mpack.Reader) (v datum.Datum, err error) {
		err = v.Decode(r)
		return v, err
	})
	v := Datum{}
	for _, p := range values.Strings {
		v.add(p.Key, string(p.Value))
	}
	for _, p := range values.Nums {
		v.add(p.Key, p.Value)
	}
	for _, p := range values.Binaries {
		v.add(p.Key, bytes.Clone(p.Value))
	}
	return v
}

// add adds a value under key, keeping any values that key already has.
func (d Datum) add(key []byte, value any) {
	name := string(key)
	switch old := d[name].(type) {
	case nil:
		d[name] = value
	case Values:
		d[name] = append(old, value)
	default:
		d[name] = Values{old, value}
	}
}
