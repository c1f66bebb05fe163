package layout

import (
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// AfterPreamble returns the records of a short table below a long text, or else all records. The table must have a header.
// The text must have at least as many lines as the table, each with fewer fields.
func AfterPreamble(all []rowdata.Record) []rowdata.Record {
	const minWidth, minRecords = 3, 3
	if len(all) == 0 {
		return all
	}

	width := len(all[len(all)-1].Fields)
	start := slices.IndexFunc(all, func(x rowdata.Record) bool { return len(x.Fields) >= width })
	table := all[start:]
	if width < minWidth || len(table) < minRecords || len(table) > start {
		return all
	}

	ragged := slices.ContainsFunc(table, func(x rowdata.Record) bool { return len(x.Fields) != width })
	header, rows := table[0].Fields, table[1:]
	if ragged || UsualWidth(all[:start]) >= minWidth || !namesNumbers(header, rows) || !isHeader(header, rows, Hints{}) {
		return all
	}
	return table
}

// UsualWidth returns the most frequent number of fields. In a tie, it returns the largest.
func UsualWidth(all []rowdata.Record) (width int) {
	counts := map[int]int{}
	for _, x := range all {
		n := len(x.Fields)
		if n == 0 {
			continue
		}

		counts[n]++
		winsTie := counts[n] == counts[width] && n > width
		if counts[n] > counts[width] || winsTie {
			width = n
		}
	}
	return width
}
