// Package cell reads single values of a table: numbers, times and marks for missing values.
// Readers of files and engines share it, so that a value means the same in a file and in a call.
package cell

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"
)

// Kind is what the values of a column are.
type Kind uint8

// The kinds. A column without values is Unknown.
const (
	Unknown Kind = iota
	Number
	Category
	Text
	Time
	Set    // an array of strings, whose order means nothing
	Vector // an array of numbers that belong together, such as an embedding
	Binary
	Ignored
	Weight // how much an example counts
)

var kindNames = [...]string{"unknown", "number", "category", "text", "time", "set", "vector", "binary", "ignored", "weight"}

// String returns the name of a kind in configurations and answers.
func (k Kind) String() string { return kindNames[k] }

// Declarable are the kinds that a configuration can give to a column.
var Declarable = []Kind{Number, Category, Text, Time, Set, Vector, Ignored, Weight}

// KindNamed returns the declarable kind with a name.
func KindNamed(name string) (Kind, bool) {
	i := slices.IndexFunc(Declarable, func(k Kind) bool { return k.String() == name })
	if i < 0 {
		return Unknown, false
	}
	return Declarable[i], true
}

// MaxColumns is the number of columns that a model records, and that a configuration can declare.
const MaxColumns = 1 << 15

// MaxValues is the number of values that a datum may have from edition 2 on. A vector or a set counts as one. It bounds the
// memory of a row, whose values are much larger than on the wire.
const MaxValues = 1 << 17

// Missing reports whether a text without surrounding blanks stands for a missing value.
func Missing[T string | []byte](text T) bool {
	switch len(text) {
	case 0:
		return true
	case 1:
		return text[0] == '?'
	case 2:
		return is(text, "na")
	case 3:
		return is(text, "nan") || is(text, "n/a")
	case 4:
		return is(text, "null") || string(text) == "#N/A"
	}
	return false
}

// Bool returns 1 for "true" and 0 for "false", in any case, as JSON's booleans are sent.
func Bool(text []byte) (x float64, ok bool) {
	if is(text, "true") {
		return 1, true
	}
	return 0, is(text, "false")
}

// IsName is a fast check that text is not a number, time or missing value, and has no surrounding blanks. It may return
// false negatives.
func IsName(text []byte) bool {
	if len(text) == 0 || text[0]|0x20-'a' >= 26 || text[len(text)-1]-'!' > '~'-'!' {
		return false
	}
	if len(text) > len("false") {
		return true
	}
	_, boolean := Bool(text)
	return !boolean && !Missing(text)
}

// IsText reports whether a binary value can be read as a string, as the bytes of a Parquet file are.
// A long one cannot, because its words might exceed the limits of a datum.
func IsText(value []byte) bool {
	const longest = 64 << 10
	return len(value) <= longest && utf8.Valid(value) && bytes.IndexByte(value, 0) < 0
}

// is reports whether text equals word, ignoring case. word must begin with a lower-case letter.
func is[T string | []byte](text T, word string) bool {
	return len(text) == len(word) && text[0]|0x20 == word[0] && bytes.EqualFold([]byte(text), []byte(word))
}

// Base returns the length of a key without the indexes at its end, as in "v[1][2]".
func Base[T string | []byte](key T) int {
	n := len(key)
	for n > 0 && key[n-1] == ']' {
		i := n - 2
		for i >= 0 && '0' <= key[i] && key[i] <= '9' {
			i--
		}
		if i < 1 || i == n-2 || key[i] != '[' {
			break
		}
		n = i
	}
	return n
}

// Parents yields the keys of the objects and arrays around a value, from the inside: for a/b[0]/c, these are a/b[0], a/b and a.
func Parents(key string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for {
			n := Base(key)
			if n == len(key) {
				n = strings.LastIndexByte(key, '/')
			}
			if n <= 0 || !yield(key[:n]) {
				return
			}
			key = key[:n]
		}
	}
}

// LongArray is the minimum length of a numeric array that counts as a vector. The elements of a shorter array are
// separate columns.
const LongArray = 32
