package embedded

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var datumType = reflect.TypeFor[client.Datum]()

// spelled normalizes differences between names in Go and in the protocol.
func spelled(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// clientOf returns the value whose method of that name calls a service.
func clientOf(c *client.Client, typ string) reflect.Value {
	v := reflect.ValueOf(c)
	for i := range v.NumMethod() {
		if spelled(v.Type().Method(i).Name) == spelled(typ) {
			return v.Method(i).Call([]reflect.Value{reflect.ValueOf("")})[0]
		}
	}
	return reflect.Value{}
}

// call is a recorded call as a program in Go makes it.
type call struct {
	method reflect.Value
	args   []reflect.Value // without the context
}

// find returns the typed form of a recorded call, if it has one: some have
// invalid arguments on purpose.
func find(of reflect.Value, method string, params goldentest.List) (c call, ok bool) {
	for i := range of.NumMethod() {
		if spelled(of.Type().Method(i).Name) == spelled(method) {
			c.method = of.Method(i)
		}
	}
	if !c.method.IsValid() {
		return c, false
	}
	typ := c.method.Type()
	if len(params) != typ.NumIn()-1 {
		return c, false
	}
	for i, p := range params {
		arg := reflect.New(typ.In(i + 1)).Elem()
		if !assign(arg, p) {
			return c, false
		}
		c.args = append(c.args, arg)
	}
	return c, true
}

// assign gives v a recorded value and reports whether it fits.
func assign(v reflect.Value, from goldentest.Value) bool {
	list, isList := from.(goldentest.List)
	switch {
	case v.Type() == datumType:
		d := client.Datum{}
		v.Set(reflect.ValueOf(d))
		return isList && fill(d, list)
	case v.Kind() == reflect.String:
		text, ok := from.(string)
		v.SetString(text)
		return ok
	case v.CanInt():
		n, ok := from.(int64)
		v.SetInt(n)
		return ok
	case v.CanUint():
		n, ok := from.(int64)
		large, isLarge := from.(uint64)
		v.SetUint(uint64(n) | large)
		return ok && n >= 0 || isLarge
	case v.CanFloat():
		n, isInt := from.(int64)
		x, isFloat := from.(float64)
		v.SetFloat(float64(n) + x)
		return isInt || isFloat
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), len(list), len(list)))
		for i, e := range list {
			if !assign(v.Index(i), e) {
				return false
			}
		}
		return isList
	case v.Kind() == reflect.Struct:
		if len(list) != v.NumField() {
			return false
		}
		for i, e := range list {
			if !assign(v.Field(i), e) {
				return false
			}
		}
		return true
	default:
		return assignMap(v, from)
	}
}

func assignMap(v reflect.Value, from goldentest.Value) bool {
	entries, ok := from.(goldentest.Map)
	v.Set(reflect.MakeMap(v.Type()))
	for _, e := range entries {
		key, isText := e.Key.(string)
		value := reflect.New(v.Type().Elem()).Elem()
		if !isText || !assign(value, e.Value) {
			return false
		}
		v.SetMapIndex(reflect.ValueOf(key), value)
	}
	return ok
}

// fill gives a datum the values of a recorded one.
func fill(d client.Datum, parts goldentest.List) bool {
	if len(parts) > 3 {
		return false
	}
	for i, part := range parts {
		pairs, ok := part.(goldentest.List)
		if !ok {
			return false
		}
		for _, p := range pairs {
			pair, _ := p.(goldentest.List)
			if len(pair) != 2 {
				return false
			}
			name, ok := pair[0].(string)
			value := any(pair[1])
			text, isText := value.(string)
			if !ok || isText != (i != 1) {
				return false
			}
			if i == 2 {
				value = []byte(text)
			}
			old, _ := d[name].(client.Values)
			d[name] = append(old, value)
		}
	}
	return true
}

// recorded returns a result in the form of recordings.
func recorded(v reflect.Value) goldentest.Value {
	switch {
	case v.Type() == datumType:
		parts := goldentest.List{goldentest.List{}, goldentest.List{}, goldentest.List{}}
		d := v.Interface().(client.Datum)
		for _, name := range slices.Sorted(maps.Keys(d)) {
			values, several := d[name].(client.Values)
			if !several {
				values = client.Values{d[name]}
			}
			for _, value := range values {
				i := 0
				switch x := value.(type) {
				case float64:
					i = 1
				case []byte:
					i, value = 2, string(x)
				}
				parts[i] = append(parts[i].(goldentest.List), goldentest.List{name, value})
			}
		}
		return parts
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		if v.Uint() > math.MaxInt64 {
			return v.Uint()
		}
		return int64(v.Uint())
	case v.Kind() == reflect.Slice:
		list := goldentest.List{}
		for i := range v.Len() {
			list = append(list, recorded(v.Index(i)))
		}
		return list
	case v.Kind() == reflect.Struct:
		list := goldentest.List{}
		for i := range v.NumField() {
			list = append(list, recorded(v.Field(i)))
		}
		return list
	case v.Kind() == reflect.Map:
		m := goldentest.Map{}
		for entry := v.MapRange(); entry.Next(); {
			m = append(m, goldentest.Entry{Key: entry.Key().String(), Value: recorded(entry.Value())})
		}
		return m
	default:
		return v.Interface() // a string, a bool or a float64
	}
}

// caller replays recordings through the methods of a service.
func caller(t *testing.T, of reflect.Value) goldentest.Caller {
	return func(method string, params []byte) ([]byte, error) {
		list, err := goldentest.Decode(params)
		if err != nil {
			return nil, err
		}
		c, ok := find(of, method, list.(goldentest.List))
		if !ok {
			return nil, fmt.Errorf("%s has no typed form", method)
		}
		args := append([]reflect.Value{reflect.ValueOf(t.Context())}, c.args...)
		var results []reflect.Value
		if c.method.Type().IsVariadic() {
			results = c.method.CallSlice(args)
		} else {
			results = c.method.Call(args)
		}
		if err, failed := results[len(results)-1].Interface().(error); failed {
			var remote *rpc.RemoteError
			if !errors.As(err, &remote) {
				return nil, err
			}
			object, err := goldentest.Decode(remote.Object)
			if err != nil {
				return nil, err
			}
			return nil, &goldentest.CallError{Object: object}
		}
		if len(results) == 1 {
			return goldentest.Append(nil, true), nil
		}
		return goldentest.Append(nil, recorded(results[0])), nil
	}
}

// Every service and every method that clients may call has a typed form.
func TestMethods(t *testing.T) {
	c := client.Dial("127.0.0.1:1")
	defer c.Close()
	for _, s := range service.Services() {
		of := clientOf(c, s.Type)
		if !of.IsValid() {
			t.Errorf("the client has no method for %s", s.Type)
			continue
		}
		for _, m := range append(service.Common(), s.Methods...) {
			has := false
			for i := range of.NumMethod() {
				has = has || spelled(of.Type().Method(i).Name) == spelled(m.Name)
			}
			if has == (m.Role == service.Node) {
				t.Errorf("%s.%s: the client has it: %v", s.Type, m.Name, has)
			}
		}
		if _, ok := engines.Lookup(s.Type); !ok {
			t.Errorf("there is no engine for %s", s.Type)
		}
	}
}
