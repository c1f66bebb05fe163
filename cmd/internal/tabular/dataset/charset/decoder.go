package charset

import (
	"bufio"
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
)

// decoding is how the lines of a file become UTF-8. With the zero value, lines that are not valid UTF-8 are taken for
// Windows-1252.
type decoding struct {
	charset    *charset // nil until one is chosen
	everyLine  bool     // whether the charset also applies to lines that are valid UTF-8 by chance
	transcoded bool     // whether the whole stream has been converted, because the user has named the charset
}

// keeps reports whether a text is in UTF-8 already.
func (d decoding) keeps(text string) bool {
	if d.everyLine {
		return d.charset.isStrayUTF8(text)
	}
	return d.transcoded || utf8.ValidString(text)
}

// Apply returns a line in UTF-8.
func (d decoding) Apply(line string) string {
	switch {
	case d.charset == nil:
		return ToUTF8(line)
	case d.keeps(line):
		return line
	}
	return d.charset.decode(line)
}

// Decoder converts the lines of a file. It chooses the charset once, from the first sample that is not in UTF-8.
type Decoder struct {
	decoding
	file     *File    // nil for samples and messages, which cause no choice and no notes
	seenUTF8 bool     // whether the first sample that is not in ASCII was in UTF-8
	warnings []string // sentences about the choice of the charset
}

// File is what a Decoder needs from the reader of its file.
type File struct {
	Encoding *Encoding
	Notes    *rowdata.Notes // gets the lines with invalid bytes

	// Ahead returns the next bytes without reading them, and whether the file ends with them.
	Ahead func() (text []byte, complete bool)
	// Parse returns the parser for a part of the file that begins with a line.
	Parse func(text string) Sample
}

// NewDecoder returns the decoder of a file. The zero Decoder takes all lines that are not in UTF-8 for Windows-1252.
func NewDecoder(f File) Decoder { return Decoder{file: &f} }

// ForSample returns a decoder that applies the present charset, but never chooses one and adds no notes.
func (d *Decoder) ForSample() Decoder { return Decoder{decoding: d.decoding} }

// Transcode returns the text of a file without its byte order mark, and converted to UTF-8 if the mark is that of UTF-16.
// Without a mark, it converts the text from the charset that the user has stated, if any. start is the first four bytes.
func (d *Decoder) Transcode(text *bufio.Reader, start []byte) (*bufio.Reader, error) {
	utf16 := bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff"))
	utf32 := string(start) == "\xff\xfe\x00\x00"

	switch stated := d.file.Encoding.stated; {
	case bytes.HasPrefix(start, []byte("\xef\xbb\xbf")):
		_, err := text.Discard(3)
		return text, err
	case utf16 && !utf32:
		decoder := unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder()
		return bufio.NewReaderSize(decoder.Reader(text), text.Size()), nil
	case stated != nil:
		arrived, _ := text.Peek(text.Buffered())
		d.state(stated, arrived)
		return bufio.NewReaderSize(stated.NewDecoder().Reader(text), text.Size()), nil
	}
	return text, nil
}

// Warnings returns sentences about the choice of the charset.
func (d *Decoder) Warnings() []string { return d.warnings }

// TakeWarnings is like Warnings, but removes them. It also returns the name of the charset, unless there is no warning.
func (d *Decoder) TakeWarnings() (warnings []string, name string) {
	if len(d.warnings) == 0 {
		return nil, ""
	}
	warnings, d.warnings = d.warnings, nil
	return warnings, d.charset.name
}

// HasASCIITrailBytes reports whether a byte of ASCII can be a part of another character, which only Shift-JIS allows.
func (d *Decoder) HasASCIITrailBytes() bool { return d.charset == shiftJIS }

// state records the charset that the user has named, and warns if the start of the file contradicts it.
func (d *Decoder) state(c *charset, start []byte) {
	d.decoding = decoding{charset: c, transcoded: true}
	if text := wholeWords(start); utf8.ValidString(text) && !IsASCII(text) && c.decode(text) != text {
		d.warnings = append(d.warnings, "the file seems to be in UTF-8, but is read as "+c.name+" because of --encoding")
	}
}

// Examine chooses the charset, unless it has been chosen or the sample is valid UTF-8. The sample consists of the text
// that has just been read, and the bytes ahead. complete is whether the file ends with those bytes.
func (d *Decoder) Examine(text string, ahead []byte, complete bool) {
	if d.charset != nil {
		return
	}

	sample := text + wholeWords(ahead)
	if complete {
		sample = text + string(ahead)
	}
	if utf8.ValidString(sample) {
		d.seenUTF8 = d.seenUTF8 || !IsASCII(sample)
	} else {
		d.choose(sample)
	}
}

// examineAhead calls Examine with the bytes that have arrived.
func (d *Decoder) examineAhead(text string) {
	if d.charset == nil {
		ahead, complete := d.file.Ahead()
		d.Examine(text, ahead, complete)
	}
}

// trustsUTF8 reports whether all text that is valid UTF-8 needs neither a conversion nor a note.
func (d *Decoder) trustsUTF8() bool { return d.seenUTF8 || d.charset == western && !d.transcoded }

// MayPass reports whether a text needs no call of Convert, provided that it is valid UTF-8.
func (d *Decoder) MayPass(text []byte) bool { return d.trustsUTF8() || IsASCII(text) }

// passes reports whether a text needs no conversion. Japanese bytes can be valid UTF-8 by chance, so only ASCII is always safe.
func (d *Decoder) passes(text string) bool {
	if d.trustsUTF8() {
		return utf8.ValidString(text)
	}
	return IsASCII(text)
}

// wholeWords returns a sample without its last word, which may be cut within a character.
func wholeWords(text []byte) string {
	return string(text[:bytes.LastIndexFunc(text, endsWord)+1])
}

// Convert converts a text that has just been read to UTF-8. line is the number of its line, for notes.
func (d *Decoder) Convert(text string, line int) string {
	if d.passes(text) {
		return text
	}
	if d.file == nil {
		return d.Apply(text)
	}

	d.examineAhead(text + "\n")
	converted := d.Apply(text)
	if (d.transcoded || converted != text) && strings.Contains(converted, replacement) {
		d.file.Notes.Add(rowdata.Undecodable, line, "")
	}
	return converted
}

func (d *Decoder) choose(sample string) {
	chosen := d.file.Encoding.choose(sample, d.file.Parse(sample))
	stray := d.seenUTF8 || chosen.isMinority(sample)
	d.decoding = decoding{charset: chosen.charset, everyLine: !stray && chosen.charset != western}
	d.warnings = append(d.warnings, chosen.describe(sample, stray))
}

// describe returns the warning about a choice for a sample. stray is whether the file is mostly in UTF-8.
func (c choice) describe(sample string, stray bool) string {
	if c.apparent != nil {
		return fmt.Sprintf("the file seems to be in %s, but is read as %s, because the model or an option has text that was garbled in this way. "+
			"For readable text, train a new model%s", c.apparent.name, c.name, c.apparent.lookalikes(sample))
	}

	subject := "the file is not in UTF-8, and is"
	if stray {
		subject = "some lines are not in UTF-8, and are"
	}
	example := ""
	if values := valuesIn(sample, c.charset); len(values) > 0 {
		example = fmt.Sprintf(", as in %q", excerpt(values[0]))
	}
	return fmt.Sprintf("%s read as %s%s. If that is wrong, add --encoding NAME%s", subject, c.name, example, c.lookalikes(sample))
}

// excerpt returns a short part of a value, from the first word that is not in ASCII.
func excerpt(value string) string {
	foreign := strings.IndexFunc(value, func(r rune) bool { return r >= utf8.RuneSelf })
	return rowdata.Short(value[strings.LastIndexByte(value[:max(foreign, 0)], ' ')+1:])
}

// EndsWithTrailByte reports whether the last byte of a text that has just been read is the second one of a character.
// In Shift-JIS, that can be a backslash.
func (d *Decoder) EndsWithTrailByte(text []byte) bool {
	before := text[:len(text)-1]
	start := len(before)
	for start > 0 && before[start-1] >= utf8.RuneSelf {
		start--
	}
	if start == len(before) || d.file == nil || d.keeps(string(text[start:])) {
		return false
	}

	d.examineAhead(string(text))
	awaitsTrail := false
	for _, b := range before[start:] {
		awaitsTrail = !awaitsTrail && isLeadByte(b)
	}
	return awaitsTrail && d.charset == shiftJIS
}

// invalidLines returns the lines of a text that are not in UTF-8.
func invalidLines(text string) string {
	var invalid strings.Builder
	for line := range strings.FieldsFuncSeq(text, isLineEnd) {
		if !utf8.ValidString(line) {
			invalid.WriteString(line + "\n")
		}
	}
	return invalid.String()
}
