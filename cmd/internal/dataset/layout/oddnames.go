package layout

import (
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// A header can have a name that could be a value, such as "2023 sales", "100", or "password" above that very password.
// This file weighs such fields against the others, in the bits of evidence.go.

// outweighsOddNames reports whether fields are more likely names than values, although some of them could be values.
func outweighsOddNames(fields []string, rows []rowdata.Record) bool {
	// A first row often has the largest numbers, or an integer above decimals. So any number above numbers speaks for data.
	const likeValue = -3

	var forNames, against float64
	for i, field := range fields {
		if field = strings.TrimSpace(field); saysNothing(field) {
			continue
		}

		p := profileOf(rows, i, fields)
		switch {
		case p.seen[field]:
			against += p.textEvidence(field)
		case !isQuantity(field) || p.lacksWordOf(field):
			forNames += p.textEvidence(field)
		default:
			against += likeValue
		}
	}
	return forNames > 0 && forNames+against+seriesEvidence(fields, rows) >= convincingBits
}

// lacksWordOf reports whether a field is a number followed by a word, which no value of the column has as its unit. Units
// of one or two letters do not count, because a value may have one by way of exception.
func (p profile) lacksWordOf(field string) bool {
	_, word, isAmount := cell.Amount(field)
	if !isAmount || len(word) <= 2 || cell.IsCurrency(word) {
		return false
	}
	return p.count(func(value string) bool { return strings.HasSuffix(value, word) }) == 0
}
