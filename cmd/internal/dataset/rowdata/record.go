package rowdata

import (
	"slices"
	"strings"
)

// Record is a line of a table that has been divided into fields, or several lines that a value in quotes joins.
type Record struct {
	Line   int
	Text   string // the record's first line
	Fields []string
	Kinds  []Kind // the kind of each field of a sheet, whose Numbers have a decimal point; nil in a text
	Joined bool   // quotes have joined lines that look like rows
	Broken error  // why the record is malformed, or nil
}

// IsEmpty reports whether a record has only separators and blanks.
func (x *Record) IsEmpty() bool { return x.Broken == nil && !slices.ContainsFunc(x.Fields, IsFilled) }

// Source returns the next record, or io.EOF.
type Source func() (Record, error)

// Filled returns the next record that has more than separators.
func (next Source) Filled() (Record, error) {
	for {
		if x, err := next(); err != nil || !x.IsEmpty() {
			return x, err
		}
	}
}

// First returns the records from which the layout of a table is guessed.
func (next Source) First() (all []Record) {
	for len(all) < 100 {
		x, err := next.Filled()
		if err != nil {
			break // the error occurs again when the rows are read
		}
		all = append(all, x)
	}
	return all
}

// CountFilled returns the number of fields that are not blank.
func CountFilled(fields []string) (n int) {
	for _, field := range fields {
		if IsFilled(field) {
			n++
		}
	}
	return n
}

// IsFilled reports whether a field has more than white space.
func IsFilled(field string) bool { return strings.TrimSpace(field) != "" }

// IsComment reports whether a line is a comment, or the fence of a block in Markdown.
func IsComment(line string) bool {
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") || strings.HasPrefix(line, "```")
}

// Separators are the characters that can separate fields. Those that are rarest in ordinary text come first.
const Separators = "\t;|, "
