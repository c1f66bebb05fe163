package rowdata

import "github.com/jubatus/jubatus-go/internal/cell"

// Marks decides which values of a file are missing.
type Marks struct {
	cell.Spelling

	// OnNA, unless it is nil, gets the name of each column in which NA is taken for a missing value. NA also means
	// North America and Namibia, and the row no longer shows that a value was dropped. OnNA may be called concurrently.
	OnNA func(column string)
}

// Drops reports whether a text without surrounding blanks stands for a missing value in a column.
func (m *Marks) Drops(column, text string) bool {
	if text == "NA" && m.Missing == nil && m.OnNA != nil {
		m.OnNA(column)
	}
	return m.IsMissing(text)
}
