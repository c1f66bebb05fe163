package dump

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

type object = map[string]any

// number is a float64 that is written so that JSON parsers read a float, even if it is whole. It is null if it is not finite.
type number float64

// MarshalJSON implements json.Marshaler.
func (n number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
		return []byte("null"), nil
	}
	text := strconv.AppendFloat(nil, float64(n), 'g', -1, 64)
	if !bytes.ContainsAny(text, ".e") {
		text = append(text, ".0"...)
	}
	return text, nil
}

// name escapes invalid UTF-8 bytes as \xNN. JSON would replace them all by the same character, and so merge different keys.
func name(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&b, `\x%02x`, text[0])
		} else {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

// matrix has values by the names of their rows and columns.
type matrix[T any] map[string]map[string]T

func (m matrix[T]) set(row, column string, value T) {
	if m[row] == nil {
		m[row] = map[string]T{}
	}
	m[row][column] = value
}
