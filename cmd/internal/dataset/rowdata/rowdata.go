// Package rowdata has what the readers of all formats produce: rows, their values, the names of their columns, and notes
// about unusual lines. It also has the limits that every reader obeys.
package rowdata

import (
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Limits of what a file can make a reader allocate.
const (
	MaxRecord  = 16 << 20 // bytes in a row
	MaxColumns = 1 << 20
	maxNames   = 64 << 20 // bytes in the names of all columns
)

// Kind is what a file says about the type of a value.
type Kind uint8

// Kinds of values.
const (
	Unknown Kind = iota // text that may be a number, as in CSV
	Text
	Number
	String // text that may look like a number, but is stored as a string
)

// Value is a value in a row.
type Value struct {
	Text   string  // for the kind Number, empty or the exact digits of a long number
	Number float64 // set only for the kind Number
	Column int32
	Kind   Kind
}

// Field returns a value as it would be written in CSV.
func (v Value) Field() string {
	if v.Kind == Number && v.Text == "" {
		return string(cell.AppendNumber(nil, v.Number))
	}
	return v.Text
}

// Row is a row of a file.
type Row struct {
	Line   int     // the line in which the row begins, from 1
	Values []Value // missing values are left out
	// Fields are the row as it was written. A table has a field for each column, and Parquet has one for each column outside
	// of lists and maps. JSON has a name and a literal for each value. Vowpal Wabbit text has only the tag, if any.
	Fields []string
	// Plain is the row's line if that needs nothing but to be split at its separators. Only a lazy reader sets Plain. It then
	// leaves Fields and Values empty, and the caller gets the values from the reader's Split.
	Plain string
}

// ErrEmpty is the error for a file without content.
var ErrEmpty = errors.New("the file is empty")

// ErrColumns is the error for a file that exceeds MaxColumns or the limit of their names.
var ErrColumns = fmt.Errorf("the file has more than %d columns, or their names more than %d MB", MaxColumns, maxNames>>20)

// AtLine adds the number of a line to an error.
func AtLine(line int, err error) error { return fmt.Errorf("line %d: %w", line, err) }

// Short returns the start of a text, for messages.
func Short(text string) string { return strings.ToValidUTF8(text[:min(len(text), 40)], "") }

// ErrLong is the error for a row that exceeds MaxRecord.
var ErrLong = fmt.Errorf("a row has more than %d MB", MaxRecord>>20)

// RecoverAs turns a panic of a decoder into the error that the file is damaged. It must be deferred.
func RecoverAs(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the file is damaged: %v", p)
	}
}

// SignedInteger decodes a big-endian integer in two's complement.
func SignedInteger(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}
