package dataset

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
)

// decoding is how the lines of a file become UTF-8. With the zero value, invalid ones are taken for Windows-1252.
type decoding struct {
	charset    *charset // nil until one is chosen
	everyLine  bool     // whether it also applies to lines that are valid UTF-8 by chance
	transcoded bool     // whether the whole stream has been converted, because the user has named the charset
}

// keeps reports whether a text is in UTF-8 already.
func (d decoding) keeps(text string) bool {
	if d.everyLine {
		return d.charset.isStrayUTF8(text)
	}
	return d.transcoded || utf8.ValidString(text)
}

// apply returns a line in UTF-8.
func (d decoding) apply(line string) string {
	switch {
	case d.charset == nil:
		return decode(line)
	case d.keeps(line):
		return line
	}
	return d.charset.decode(line)
}

// decoder converts the lines of a file. It chooses the charset once, from the first sample that is not in UTF-8.
type decoder struct {
	decoding
	reader   *Reader // nil for samples and messages, which cause no choice and no notes
	options  Options
	seenUTF8 bool     // whether the first sample that is not in ASCII was in UTF-8
	warnings []string // about the choice
}

// state records the charset that the user has named, and warns if the start of the file contradicts it.
func (d *decoder) state(c *charset, start []byte) {
	d.decoding = decoding{charset: c, transcoded: true}
	if text := wholeWords(start); utf8.ValidString(text) && !isASCII(text) && c.decode(text) != text {
		d.warnings = append(d.warnings, "the file seems to be in UTF-8, but is read as "+c.name+" because of --encoding")
	}
}

// examine chooses the charset if a sample is the first that is not in UTF-8. The sample consists of the text that has
// just been read, and the bytes ahead. complete is whether the file ends with these.
func (d *decoder) examine(text string, ahead []byte, complete bool) {
	if d.charset != nil {
		return
	}

	sample := text + wholeWords(ahead)
	if complete {
		sample = text + string(ahead)
	}
	if utf8.ValidString(sample) {
		d.seenUTF8 = d.seenUTF8 || !isASCII(sample)
	} else {
		d.choose(sample)
	}
}

// examineAhead calls examine with the bytes that have arrived.
func (d *decoder) examineAhead(text string) {
	if d.charset == nil {
		ahead, complete := d.reader.lines.ahead()
		d.examine(text, ahead, complete)
	}
}

// trustsUTF8 reports whether all text that is valid UTF-8 needs neither a conversion nor a note.
func (d *decoder) trustsUTF8() bool { return d.seenUTF8 || d.charset == western && !d.transcoded }

// mayPass reports whether a text needs no call of convert, provided that it is valid UTF-8.
func (d *decoder) mayPass(text []byte) bool { return d.trustsUTF8() || isASCII(text) }

// passes reports whether a text needs no conversion. Japanese bytes can be valid UTF-8 by chance, so only ASCII is always safe.
func (d *decoder) passes(text string) bool {
	if d.trustsUTF8() {
		return utf8.ValidString(text)
	}
	return isASCII(text)
}

// wholeWords returns a sample without its last word, which may be cut within a character.
func wholeWords(text []byte) string {
	return string(text[:bytes.LastIndexFunc(text, endsWord)+1])
}

// convert returns the text that has just been read from a line in UTF-8.
func (d *decoder) convert(text string, line int) string {
	if d.passes(text) {
		return text
	}
	if d.reader == nil {
		return d.apply(text)
	}

	d.examineAhead(text + "\n")
	converted := d.apply(text)
	if (d.transcoded || converted != text) && strings.Contains(converted, replacement) {
		d.reader.notes.Add(rowdata.Undecodable, line, "")
	}
	return converted
}

func (d *decoder) choose(sample string) {
	chosen := d.options.Encoding.choose(sample, sampleParser{text: sample, file: d.reader, options: d.options})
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

// endsWithTrailByte reports whether the last byte of a text that has just been read is the second one of a character.
// In Shift-JIS, that can be a backslash.
func (d *decoder) endsWithTrailByte(text []byte) bool {
	before := text[:len(text)-1]
	start := len(before)
	for start > 0 && before[start-1] >= utf8.RuneSelf {
		start--
	}
	if start == len(before) || d.reader == nil || d.keeps(string(text[start:])) {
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
