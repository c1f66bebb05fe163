package main

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/service"
)

// basics maps each type without elements to its Go type and its encoder and decoder methods.
var basics = map[service.Kind]struct{ typ, encoder, decoder string }{
	service.String: {"string", "string", "String"},
	service.Bool:   {"bool", "bool", "Bool"},
	service.Int32:  {"int", "integer", "integer"},
	service.Uint32: {"int", "integer", "integer"},
	service.Uint64: {"uint64", "uint64", "Uint64"},
	service.Float:  {"float64", "double", "Float64"},
	service.Double: {"float64", "double", "Float64"},
	service.Datum:  {"Datum", "datum", "datum"},
}

// goType returns a type as Go writes it.
func goType(t *service.Type) string {
	switch t.Kind {
	case service.List:
		return "[]" + goType(t.Elem)
	case service.Map:
		return "map[string]" + goType(t.Elem)
	case service.Struct:
		return structName(t.Name)
	default:
		return basics[t.Kind].typ
	}
}

// encoderMethod returns the method of encoder for a type without elements.
func encoderMethod(t *service.Type) string {
	if t.Kind == service.Struct {
		return codec(t.Name)
	}
	return basics[t.Kind].encoder
}

// decoderMethod returns the method of decoder for a type without elements.
func decoderMethod(t *service.Type) string {
	if t.Kind == service.Struct {
		return codec(t.Name)
	}
	return basics[t.Kind].decoder
}

// encode returns a statement that encodes v with the encoder e.
func encode(t *service.Type, v string) string {
	switch t.Kind {
	case service.List:
		return fmt.Sprintf("encodeList(e, %s, %s)", v, encodeFunc(t.Elem))
	case service.Map:
		return fmt.Sprintf("encodeMap(e, %s, %s)", v, encodeFunc(t.Elem))
	default:
		return fmt.Sprintf("e.%s(%s)", encoderMethod(t), v)
	}
}

func encodeFunc(t *service.Type) string {
	if t.Elem != nil {
		return fmt.Sprintf("func(e *encoder, v %s) { %s }", goType(t), encode(t, "v"))
	}
	return "(*encoder)." + encoderMethod(t)
}

// decode returns an expression that decodes a value with the decoder d.
func decode(t *service.Type) string {
	switch t.Kind {
	case service.List:
		return fmt.Sprintf("decodeList(d, %s)", decodeFunc(t.Elem))
	case service.Map:
		return fmt.Sprintf("decodeMap(d, %s)", decodeFunc(t.Elem))
	default:
		return fmt.Sprintf("d.%s()", decoderMethod(t))
	}
}

func decodeFunc(t *service.Type) string {
	if t.Elem != nil {
		return fmt.Sprintf("func(d *decoder) %s { return %s }", goType(t), decode(t))
	}
	return "(*decoder)." + decoderMethod(t)
}

// structsIn adds the names of the structs in a type to found.
func structsIn(t *service.Type, found map[string]bool) {
	if t.Elem != nil {
		structsIn(t.Elem, found)
	}
	if t.Kind == service.Struct {
		found[t.Name] = true
		for _, f := range t.Fields() {
			structsIn(f.Type, found)
		}
	}
}
