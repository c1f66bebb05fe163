package engine

import "github.com/jubatus/jubatus-go/internal/cell"

// ColumnSummary describes the learned values of a column.
type ColumnSummary struct {
	Key       string
	Kind      cell.Kind
	Count     float64     // the number of examples that have the column
	Low, High float64     // the range of the column's numbers
	Frequent  []Frequency // the most frequent categories

	// Only a Describer sets the remaining fields.
	Share      float64         // of all examples that have the column
	OtherKinds float64         // the share of its values that have another kind
	Sample     []float64       // a sample of the column's numbers
	Offsets    []Frequency     // the time zone offsets of the column's times, such as +09:00
	Known      map[uint64]bool // for each category of the queries, by its hash
}

// Frequency is a text with its number of occurrences.
type Frequency struct {
	Text  string
	Count float64
}
