package service

import (
	"fmt"
	"strings"
)

// Kind is the kind of a Type.
type Kind uint8

// The kinds of values that methods take and return.
const (
	String Kind = iota + 1
	Bool
	Int32
	Uint32
	Uint64
	Float  // single precision; on the wire like Double
	Double // also accepts integers
	Datum  // named text, numbers and bytes, see package datum
	List   // a list of Type.Elem
	Map    // a map from strings to Type.Elem
	Struct // a named struct, see Type.Fields; on the wire an array of its members
)

var basicKinds = map[string]Kind{
	"string": String, "bool": Bool, "int32": Int32, "uint32": Uint32, "uint64": Uint64,
	"float": Float, "double": Double, "datum": Datum,
}

// Type is the type of a value on the wire. It is written
//
//	string  bool  int32  uint32  uint64  float  double  datum
//	[T]            a list
//	{string: T}    a map
//	labeled_datum  a struct, by its name
type Type struct {
	Kind Kind

	// Name is the name of a struct or a basic type.
	Name string

	// Elem is the type of the elements of a list, or of the values of a map.
	Elem *Type
}

// String returns t in the notation that Type describes.
func (t *Type) String() string {
	switch t.Kind {
	case List:
		return "[" + t.Elem.String() + "]"
	case Map:
		return "{string: " + t.Elem.String() + "}"
	default:
		return t.Name
	}
}

// Fields returns the members of a struct in wire order, or nil for other types.
// The caller must not modify them.
func (t *Type) Fields() []Field {
	if t.Kind != Struct {
		return nil
	}
	for i := range structs {
		if structs[i].Name == t.Name {
			return structs[i].Fields
		}
	}
	return nil
}

// parseType parses text in the notation that Type describes. Any name that is not a basic type names a struct.
func parseType(text string) (*Type, error) {
	inner, list := strings.CutPrefix(text, "[")
	value, dict := strings.CutPrefix(text, "{string: ")
	switch {
	case list && strings.HasSuffix(inner, "]"):
		elem, err := parseType(strings.TrimSuffix(inner, "]"))
		return &Type{Kind: List, Elem: elem}, err
	case dict && strings.HasSuffix(value, "}"):
		elem, err := parseType(strings.TrimSuffix(value, "}"))
		return &Type{Kind: Map, Elem: elem}, err
	case text == "" || strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_0123456789") != "":
		return nil, fmt.Errorf("not a type: %q", text)
	}
	if kind, ok := basicKinds[text]; ok {
		return &Type{Kind: kind, Name: text}, nil
	}
	return &Type{Kind: Struct, Name: text}, nil
}

// fieldSpec is a Field in the notation of the tables: name, type and documentation.
type fieldSpec struct{ name, typ, doc string }

// field returns the Field. It panics if the type is invalid, which is an error
// in a table.
func (e fieldSpec) field() Field {
	t, err := parseType(e.typ)
	if err != nil {
		panic(fmt.Sprintf("service: %s: %v", e.name, err))
	}
	return Field{Name: e.name, Type: t, Doc: e.doc}
}

func toFields(entries []fieldSpec) []Field {
	var out []Field
	for _, e := range entries {
		out = append(out, e.field())
	}
	return out
}
