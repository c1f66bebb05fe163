package rowdata

import "github.com/jubatus/jubatus-go/internal/cell"

// Marks decides which values of a file are missing.
type Marks struct {
	cell.Spelling

	// OnNA, unless it is nil, gets the name of each column in which NA is taken for a missing value. That is also North America and
	// Namibia, and a row does not show what it has lost. OnNA may be called concurrently.
	OnNA func(column string)
}

// Drops reports whether a text without surrounding blanks stands for a missing value in a column.
func (m *Marks) Drops(column, text string) bool {
	if text == "NA" && m.Missing == nil && m.OnNA != nil {
		m.OnNA(column)
	}
	return m.IsMissing(text)
}
