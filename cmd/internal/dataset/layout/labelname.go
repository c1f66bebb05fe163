package layout

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// namesLabel reports whether fields are a header such as "text,spam", in which the name of the label's column is also one
// of its values. That name proves nothing, so all other fields must look like names.
func namesLabel(fields []string, rows []rowdata.Record, h Hints) bool {
	// If further names are known, from a model or an earlier file, a header would have these.
	knowsOthers := slices.ContainsFunc(h.Names, func(name string) bool { return name != h.Label })
	if h.strict || h.Label == "" || isNumber(h.Label) || knowsOthers {
		return false
	}

	label := slices.IndexFunc(fields, func(field string) bool { return strings.EqualFold(strings.TrimSpace(field), h.Label) })
	if label < 0 || rowdata.CountFilled(fields) < 2 {
		return false
	}

	for i, field := range fields {
		if i != label && rowdata.IsFilled(field) && !profileOf(rows, i, fields).couldBeNamed(strings.TrimSpace(field)) {
			return false
		}
	}
	return true
}

// couldBeNamed reports whether a field is more likely the name of the column than one of its values.
func (p profile) couldBeNamed(field string) bool {
	switch {
	case p.seen[field] || saysNothing(field) || isQuantity(field):
		return false
	case p.numeric() || len(p.seen) == 0:
		return true
	case p.numbers >= p.texts:
		return false
	}

	// A name has one word, or far fewer than the texts below it.
	words, wordsBelow := len(strings.Fields(field)), 0
	for value := range p.seen {
		wordsBelow += len(strings.Fields(value))
	}
	return words == 1 || p.hasFewValues() || 2*words*len(p.seen) <= wordsBelow
}
