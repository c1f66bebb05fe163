package delimited

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Most lines of a table are plain: they have a field for each column, and nothing that needs a note or an
// error. Such a line is the most compact form of its row, and is divided only when its values are needed.

// Split returns the values of a Row's Plain, in the memory of spare, which may be nil.
func (t *Table) Split(line string, spare []rowdata.Value) []rowdata.Value {
	values, n, start, column := slices.Grow(spare[:0], t.names.Len())[:t.names.Len()], 0, 0, int32(0)
	usual := t.marks.Missing == nil
	for at := 0; at <= len(line); at += 64 {
		for ends := fieldEnds(line[at:], t.separator); ends != 0; ends &= ends - 1 {
			end := at + bits.TrailingZeros64(ends)
			field := line[start:end]
			start, column = end+1, column+1
			if !usual || !isClean(field) {
				if field = strings.TrimSpace(field); t.marks.Drops(t.names.All()[column-1], field) {
					continue
				}
			}
			v := &values[n]
			v.Text, v.Number, v.Column, v.Kind = field, 0, column-1, rowdata.Unknown
			n++
		}
	}
	return values[:n]
}

// fieldEnds returns a bit for each of the first 64 positions of a text that has a separator or is its end. It
// compares eight bytes at once, and has no branch that depends on the data.
func fieldEnds(text string, separator byte) (ends uint64) {
	const ones, low, gather = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f, 0x0102040810204080
	i := 0
	for ; i < 64 && i+8 <= len(text); i += 8 {
		x := binary.LittleEndian.Uint64([]byte(text[i:i+8])) ^ ones*uint64(separator)
		zeros := ^(x&low + low | x | low) // the high bit of each byte that is 0
		ends |= (zeros >> 7 * gather) >> 56 << i
	}
	for ; i < 64 && i < len(text); i++ {
		var bit uint64
		if text[i] == separator {
			bit = 1
		}
		ends |= bit << i
	}
	return ends | 1<<len(text)
}

// SplitOne is Split for a single column, and faster.
func (t *Table) SplitOne(line string, column int, spare []rowdata.Value) []rowdata.Value {
	if after := t.names.Len() - 1 - column; after < column {
		for range after {
			line = line[:strings.LastIndexByte(line, t.separator)]
		}
		line = line[strings.LastIndexByte(line, t.separator)+1:]
	} else {
		for range column {
			line = line[strings.IndexByte(line, t.separator)+1:]
		}
		if after > 0 {
			line = line[:strings.IndexByte(line, t.separator)]
		}
	}
	if line = strings.TrimSpace(line); t.marks.Drops(t.names.All()[column], line) {
		return spare[:0]
	}
	return append(spare[:0], rowdata.Value{Text: line, Column: int32(column)})
}

// isClean reports whether a field certainly has a value and no blanks around it. The usual marks for
// missing values are short, and do not end with a digit.
func isClean(field string) bool {
	if field == "" || field[0]-'!' > '~'-'!' {
		return false
	}
	last := field[len(field)-1]
	return last-'0' <= 9 || len(field) > len("null") && last-'!' <= '~'-'!'
}

// isPlain reports whether a line is certainly a plain row.
func (t *Table) isPlain(line string) bool {
	separator := rune(t.separator)
	countable := separator != ' ' && separator < utf8.RuneSelf // several blanks can be one separator
	if !countable || rowdata.IsComment(line) {
		return false
	}

	mayQuoteSeparators := t.quotes && strings.Contains(line, `"`)
	if mayQuoteSeparators || strings.Count(line, string(separator)) != t.width-1 {
		return false
	}

	if first, _, _ := strings.Cut(line, string(separator)); t.named && first == t.header[0] {
		return false
	}
	return strings.ContainsFunc(line, func(r rune) bool { return r != separator && !unicode.IsSpace(r) })
}
