// Package colname finds the names of columns that a model cannot tell from the rest of a feature's name.
//
// The converter auto names a word KEY$word, and models that store rows take the first $ for the end of the key. The files of
// neighbor models have fields that depend on this reading, so it cannot be corrected without a new edition.
package colname

import (
	"bytes"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Model is a family of methods that read the names of features alike.
type Model uint8

// The families.
const (
	Neighbors Model = iota // euclid and cosine, of nearest neighbors and recommenders
	Clusters               // adaptive
)

// Misread returns the part of a column's name that the model misreads, or "".
func (m Model) Misread(name []byte, kind cell.Kind) string {
	isNumber := kind == cell.Number || kind == cell.Time
	switch {
	case kind == cell.Ignored || isNumber && m == Clusters:
		return ""
	case bytes.IndexByte(name, '$') >= 0:
		return "$"
	case !isNumber && kind != cell.Vector && bytes.HasSuffix(name, []byte("@str")): // as in the features of the rule str for numbers
		return "@str"
	}
	return ""
}

// Warning returns the warning about a column with a part that Misread has returned.
func Warning(name, part string) string {
	return fmt.Sprintf("the model misreads the %q in the name of the column %.100q, and may give its values a wrong weight; "+
		"rename the column, and learn a new model", part, name)
}
