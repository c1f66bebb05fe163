package delimited

import (
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
)

// records divides lines into fields, as RFC 4180 says. Package encoding/csv is not used, because it either refuses a stray
// quotation mark, or reads the following rows into that field.
type records struct {
	lines     *textinput.Lines
	separator byte
	quotes    bool
	escape    Escape
	examined  int // the line up to which decideEscape has examined the text; 0 if the user has chosen the escape
	width     int // the number of columns; 0 if it is not known

	spare []string // memory for the fields of the next record; may be nil
}

// ErrOpenQuote is the error for a value in quotes that has no end.
var ErrOpenQuote = errors.New("a quotation mark begins a value, but none ends it. If these marks are ordinary characters, add --quotes no")

// read returns the next record, or io.EOF.
func (r *records) read() (rowdata.Record, error) {
	line, err := r.lines.Read()
	if err != nil {
		return rowdata.Record{}, err
	}
	if len(line) >= rowdata.MaxColumns && strings.Count(line, string(r.separator)) >= rowdata.MaxColumns && r.separator != ' ' {
		return rowdata.Record{}, rowdata.AtLine(r.lines.Number(), rowdata.ErrColumns)
	}
	x := rowdata.Record{Line: r.lines.Number(), Text: line}
	if !r.quotes || !strings.Contains(line, `"`) {
		x.Fields = r.plain(line)
		return x, nil
	}
	r.decideEscape(line)
	return x, r.unquote(&x)
}

// plain divides a line without regard to quotes.
func (r *records) plain(line string) []string {
	if r.separator == ' ' {
		return strings.Fields(line)
	}
	if r.spare == nil || r.separator >= utf8.RuneSelf {
		return strings.Split(line, string(r.separator))
	}
	fields, start := r.spare[:0], 0
	r.spare = nil
	for i := range len(line) {
		if line[i] == r.separator {
			fields, start = append(fields, line[start:i]), i+1
		}
	}
	return append(fields, line[start:])
}

// unquote sets the fields of a record with quotation marks.
func (r *records) unquote(x *rowdata.Record) error {
	fields, open := r.split(x.Text, closesAtOnce)
	if open < 0 && r.width > 0 && len(fields) != r.width {
		// Some programs do not double the quotation marks within a value.
		if other, open := r.split(x.Text, closesAtSeparator); open < 0 && len(other) == r.width {
			fields = other
		}
	}
	x.Fields = fields
	if open < 0 {
		return nil
	}
	if rowdata.IsComment(x.Text) && len(fields)+1 != r.width {
		x.Fields = r.plain(x.Text)
		return nil
	}
	more, err := r.continuation(x.Text)
	if err != nil {
		return err
	}
	if len(more) > 0 && !r.literal(x.Text, more) {
		whole := x.Text + "\n" + strings.Join(more, "\n")
		if x.Fields, open = r.split(whole, closesAtOnce); open < 0 && !r.spills(whole, x.Fields) {
			x.Joined = len(more) > 1 && r.areRows(x.Text, more)
			return nil
		}
	}
	r.lines.Unread(more)
	if x.Fields = r.plain(x.Text); r.separator != '\t' || r.width > 0 && len(x.Fields) != r.width {
		x.Fields, x.Broken = nil, ErrOpenQuote
	}
	return nil
}

// continuation reads the lines that continue a quoted value which is still open at the end of first.
func (r *records) continuation(first string) (more []string, err error) {
	for size, open := len(first), true; open && size <= rowdata.MaxRecord && !r.literal(first, more); {
		line, err := r.lines.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		more, size = append(more, line), size+len(line)+1
		if strings.Contains(line, `"`) {
			_, at := r.split(`"`+line, closesAtOnce)
			open = at >= 0
		}
	}
	return more, nil
}

// literal reports whether the quotation marks in first are ordinary characters. They are if tabs divide that line
// and the next one into all columns, because values in TSV need no quotes.
func (r *records) literal(first string, more []string) bool {
	return r.separator == '\t' && r.width > 1 && len(more) > 0 && r.areRows(first, more[:1])
}

// areRows reports whether each line has a field for each column if quotes are ignored.
func (r *records) areRows(first string, more []string) bool {
	for _, line := range more {
		if len(r.plain(line)) != r.width {
			return false
		}
	}
	return len(r.plain(first)) == r.width
}

// spills reports whether the fields of joined lines have a line break outside of quotes, or if there are too many fields.
func (r *records) spills(whole string, fields []string) bool {
	_, open := r.split(whole, closesStrictly)
	return open >= 0 || r.width > 0 && len(fields) > r.width
}

// closing is a rule for the quotation mark that ends a value.
type closing uint8

const (
	closesAtOnce      closing = iota // the first unescaped mark; if the field continues after it, the marks are ordinary characters
	closesStrictly                   // like closesAtOnce, but a field that continues must not have several lines
	closesAtSeparator                // the first mark at the end of a field
)

// split divides a text into fields. If a value in quotes has no end, open is its position,
// and otherwise -1.
func (r *records) split(text string, rule closing) (fields []string, open int) {
	fields, r.spare = r.spare[:0], nil
	blanks := " "
	if r.separator == ' ' {
		blanks = " \t"
		text = strings.TrimRight(text, blanks)
	}
	for rest, more := text, true; more; {
		field, start := "", rest
		if rest != "" && rest[0] <= ' ' {
			start = strings.TrimLeft(rest, blanks)
		}
		if r.separator == ' ' {
			rest = start
		}
		if strings.HasPrefix(start, `"`) {
			end := r.closer(start, rule)
			if end < 0 {
				return fields, len(text) - len(start)
			}
			if after := start[end+1:]; r.endsField(after) {
				fields = append(fields, r.escape.remove(start[1:end]))
				_, rest, more = r.cut(after)
				continue
			}
			if rule == closesStrictly && strings.Contains(start[:end], "\n") {
				return fields, len(text) - len(start)
			}
		}
		field, rest, more = r.cut(rest)
		fields = append(fields, field)
	}
	return fields, -1
}

// cut divides a text at its first separator.
func (r *records) cut(text string) (before, after string, found bool) {
	i := strings.IndexByte(text, r.separator)
	if r.separator == ' ' {
		i = strings.IndexAny(text, " \t")
	}
	if i < 0 {
		return text, "", false
	}
	return text[:i], text[i+1:], true
}

// closer returns the position of the quotation mark that ends the value at the start of a text, or -1.
func (r *records) closer(text string, rule closing) int {
	if rule != closesAtSeparator {
		return r.escape.closer(text)
	}
	for at := 1; ; at++ {
		i := strings.IndexByte(text[at:], '"')
		if i < 0 {
			return -1
		}
		at += i
		if r.endsField(text[at+1:]) {
			return at
		}
	}
}

// endsField reports whether a text begins with a separator or is empty, apart from blanks.
func (r *records) endsField(text string) bool {
	if r.separator == ' ' {
		return text == "" || text[0] == ' ' || text[0] == '\t'
	}

	isPadding := func(b byte) bool { return b == ' ' || b == '\t' && r.separator != '\t' }
	for text != "" && isPadding(text[0]) {
		text = text[1:]
	}
	return text == "" || text[0] == r.separator
}
