package config

import (
	"encoding/json"
	"strconv"
)

// Encode returns a text that Parse reads as an equal value, with its members in the same order.
func Encode(v *Value) string { return string(appendJSON(nil, v)) }

func appendJSON(b []byte, v *Value) []byte {
	switch v.Kind {
	case Bool:
		return strconv.AppendBool(b, v.Bool)
	case Integer:
		return strconv.AppendInt(b, v.Int, 10)
	case Float:
		return strconv.AppendFloat(b, v.Float, 'e', -1, 64) // 1.0 must not become an integer
	case String:
		return appendString(b, v.Str)
	case Array:
		b = append(b, '[')
		for i, element := range v.Elems {
			b = appendJSON(appendComma(b, i), element)
		}
		return append(b, ']')
	case Object:
		b = append(b, '{')
		for i, m := range v.Members {
			b = appendString(appendComma(b, i), m.Name)
			b = appendJSON(append(b, ": "...), m.Value)
		}
		return append(b, '}')
	}
	return append(b, "null"...)
}

func appendComma(b []byte, index int) []byte {
	if index == 0 {
		return b
	}
	return append(b, ", "...)
}

func appendString(b []byte, s string) []byte {
	quoted, _ := json.Marshal(s) // cannot fail for a string
	return append(b, quoted...)
}
