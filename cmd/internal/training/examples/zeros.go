package examples

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// In a sparse format, an omitted number is 0, but to a model it is missing. So each column is sent in
// one of two ways, when learning and when predicting alike. A dense column gets its zeros, and is declared
// as "sparse", so that the model adds those that a request omits. A rare one never has any, and the model learns its
// absence, which takes less time.

// dense is the share of a sparse table's rows that must have a column for it to get its zeros.
const dense = 0.25

// addZeros chooses the dense columns of a table in a sparse format, and counts their zeros. With
// every, all columns of numbers are dense.
func addZeros(all []stats, every bool) {
	for i := 1; i < len(all); i++ { // column 0 is the label
		s := &all[i]
		s.rare = float64(s.numbers.n) < dense*float64(s.rows) && (!every || s.numbers.n == 0)
		if !s.rare && s.present < s.rows {
			s.numbers.add(0)
			s.present++
		}
	}
}

// listZeros sets the dense columns of a schema: in a table that is not in a sparse format, the columns that most
// rows have. If all columns are rare, the most frequent one becomes dense. Otherwise the counts of a model would
// not show that the others are rare.
func (s *schema) listZeros(sparse bool) {
	top := -1
	for i, c := range s.Columns {
		s.Columns[i].keepsZeros = !s.stats[i].rare
		switch own := &s.stats[i]; {
		case c.Use != AsNumber || i == s.Label:
		case !own.rare && (sparse || 2*own.present > own.rows):
			s.zeros = append(s.zeros, c.Name)
		case own.rare && (top < 0 || own.present > s.stats[top].present):
			top = i
		}
	}
	if len(s.zeros) == 0 && top >= 0 {
		s.zeros, s.stats[top].rare = []string{s.Columns[top].Name}, false
	}
	for i, c := range s.Columns {
		s.Columns[i].rare = c.Use == AsNumber && s.stats[i].rare
		s.Columns[i].sparse = sparse && c.Use == AsNumber && !s.stats[i].rare
	}
}

// zeros returns the dense columns of a model. A column that most data had still counts as rare if none of them had a 0.
func (k *Knowledge) zeros() (keys []string) {
	most := k.Examples()
	for _, c := range k.Columns {
		if c.Kind == cell.Number.String() && (c.Count == most || 2*c.Count > most && c.Min <= 0 && c.Max >= 0) {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// maxRare is how many rare columns are declared.
const maxRare = 5000

// dropZeros marks as rare the columns of a schema that the model has learned as rare without declaring them.
func (k *Knowledge) dropZeros(s *schema) {
	if len(k.declared) <= maxRare || !slices.ContainsFunc(k.declared, omitsZeros) {
		return
	}
	find, isDense := k.byKey(), map[string]bool{}
	for _, key := range k.zeros() {
		isDense[key] = true
	}
	for i := range s.Columns {
		c := &s.Columns[i]
		if own, _ := find(c.Name); own.declaration.Kind == cell.Unknown && c.Use != leftOut && i != s.Label && !isDense[c.Name] && s.stats[i].isNumber() {
			c.Use, c.rare = AsNumber, true
		}
	}
}

// omitsZeros reports whether a declaration is that of a rare column.
func omitsZeros(d declared.Column) bool {
	return d.Kind == cell.Number && slices.Contains(d.Missing, declared.ZeroMark)
}

// hasUnlearnedZeros reports whether a column of a file has zeros, although the model may have learned
// it as a rare one without declaring that. most is the count of the model's most frequent column.
func hasUnlearnedZeros(file *stats, learned client.Column, spelling cell.Spelling, most uint64) bool {
	return learned.Kind == cell.Number.String() && float64(learned.Count) < dense*float64(most) && !spelling.IsMissingNumber(0) &&
		file.zeros && (learned.Min > 0 || learned.Max < 0)
}
