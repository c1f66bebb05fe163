// Package config parses the JSON configuration of engines as the original does:
// with the position of syntax errors, strict types, and all errors of a block
// reported together. Each engine defines which members its configuration has.
package config

import "slices"

// Kind is the type of a JSON value.
type Kind uint8

// The kinds. A number with a decimal point or an exponent is a Float.
const (
	Null Kind = iota
	Bool
	Integer
	Float
	String
	Array
	Object
)

// String returns the kind's name for error messages.
func (k Kind) String() string {
	return [...]string{"Null", "Bool", "Integer", "Float", "String", "Array", "Object"}[k]
}

// Value is a parsed JSON value.
type Value struct {
	Kind    Kind
	Bool    bool
	Int     int64
	Float   float64
	Str     string
	Elems   []*Value // the elements of an Array
	Members []Member // the members of an Object, in document order, without duplicate names
}

// Member is a named value of an object.
type Member struct {
	Name  string
	Value *Value
}

// Member returns a member by name, or false if there is none or v is not an
// object. v may be nil.
func (v *Value) Member(name string) (*Value, bool) {
	if v == nil || v.Kind != Object {
		return nil, false
	}
	for i := range v.Members {
		if v.Members[i].Name == name {
			return v.Members[i].Value, true
		}
	}
	return nil, false
}

// Equal reports whether a and b are equal, regardless of the order of members.
// An integer never equals a float.
func Equal(a, b *Value) bool {
	if a == nil || b == nil {
		return a == b
	}
	if a.Kind != b.Kind {
		return false
	}
	switch a.Kind {
	case Bool:
		return a.Bool == b.Bool
	case Integer:
		return a.Int == b.Int
	case Float:
		return a.Float == b.Float
	case String:
		return a.Str == b.Str
	case Array:
		if len(a.Elems) != len(b.Elems) {
			return false
		}
		for i := range a.Elems {
			if !Equal(a.Elems[i], b.Elems[i]) {
				return false
			}
		}
	case Object:
		return equalMembers(a.Members, b.Members)
	}
	return true
}

// equalMembers compares members by name in linear time, because the
// configuration in a model file is not trusted.
func equalMembers(a, b []Member) bool {
	if len(a) != len(b) {
		return false
	}
	byName := make(map[string]*Value, len(b))
	for _, m := range b {
		byName[m.Name] = m.Value
	}
	for _, m := range a {
		other, ok := byName[m.Name]
		if !ok || !Equal(m.Value, other) {
			return false
		}
	}
	return true
}

// Without returns v without a member. v itself does not change.
func (v *Value) Without(name string) *Value {
	if _, ok := v.Member(name); !ok {
		return v
	}
	rest := *v
	rest.Members = slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return m.Name == name })
	return &rest
}
