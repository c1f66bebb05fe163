package dataset

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/texts"
)

// The indexes of the columns in the formats of texts. Lines have only the first.
const (
	textIndex  = 0
	LabelIndex = 1
)

// openTexts starts to read Lines, FastText or a file of Folders.
func (d *Reader) openTexts(o Options) error {
	names := []string{cmp.Or(o.TextName, "text")}
	if d.format.Labeled() {
		names = append(names, cmp.Or(o.LabelName, "label"))
	}
	d.named = true
	if err := d.names.AddUnique(names); err != nil {
		return err
	}

	if d.format == Folders {
		return d.openDocument(o)
	}
	d.next = func() (Row, error) { return d.nextText(o) }
	return nil
}

// nextText returns the row of the next line. If rows have Fields, a blank line is one, too, so that an output has the
// lines of its input.
func (d *Reader) nextText(o Options) (Row, error) {
	line, err := d.lines.Read()
	for err == nil && o.NoFields && !rowdata.IsFilled(line) {
		line, err = d.lines.Read()
	}
	if err != nil {
		return Row{}, err
	}
	if d.format == Lines {
		return d.textRow(d.lines.Number(), line, "", o), nil
	}

	labels, text := texts.ParseFastText(line)
	label := ""
	if len(labels) > 0 {
		label = labels[0]
	}
	if len(labels) > 1 {
		d.notes.Add(rowdata.SeveralLabels, d.lines.Number(), line)
	}
	return d.textRow(d.lines.Number(), text, label, o), nil
}

// textRow returns the row with a text and a label. Either may be empty.
func (d *Reader) textRow(line int, text, label string, o Options) Row {
	row := Row{Line: line}
	if rowdata.IsFilled(text) {
		row.Values = append(row.Values, Value{Text: strings.TrimSpace(text), Kind: Text, Column: textIndex})
	}
	if label != "" {
		row.Values = append(row.Values, Value{Text: label, Kind: String, Column: LabelIndex})
	}
	if !o.NoFields {
		row.Fields = []string{text, label}[:d.names.Len()]
	}
	return row
}

// maxDocument is how many bytes of a file are read as its text. More could exceed the words that a datum may have.
const maxDocument = 1 << 20

// openDocument reads a file that is one row.
func (d *Reader) openDocument(o Options) error {
	content, err := io.ReadAll(io.LimitReader(d.lines.Text(), maxDocument+1))
	if err != nil {
		return d.lines.ErrorAfter(content, err)
	}
	if len(content) > maxDocument {
		content = withoutLastRune(content)
		d.general = append(d.general, fmt.Sprintf("only the first %d MB of the file is read", maxDocument>>20))
	}

	var text strings.Builder
	text.Grow(len(content))
	for line := range strings.SplitSeq(string(content), string(d.lines.End())) {
		text.WriteString(strings.Trim(line, "\r\n"))
		text.WriteByte('\n')
	}

	row, done := d.textRow(1, strings.TrimSpace(text.String()), o.label, o), false
	d.next = func() (Row, error) {
		if done {
			return Row{}, io.EOF
		}
		done = true
		return row, nil
	}
	return nil
}

// withoutLastRune removes the last character of UTF-8, which may be incomplete.
func withoutLastRune(text []byte) []byte {
	end := len(text) - 1
	for end > len(text)-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
