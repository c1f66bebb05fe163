// Package charset converts text to UTF-8. The encoding is that of a byte order mark, or else the one that the user has named,
// or else UTF-8. Nothing is guessed, and bytes that are invalid in the encoding are an error.
package charset

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

var (
	// ErrUnknown is the error of Named.
	ErrUnknown = errors.New("unknown encoding")
	// ErrInvalid is the kind of error for bytes that are not valid text in the encoding.
	ErrInvalid = errors.New("the text is not valid")
)

// Encoding is a character encoding. The zero value is UTF-8.
type Encoding struct {
	name     string
	codec    encoding.Encoding // nil for UTF-8
	mark     string            // the byte order mark with which the text begins, if any
	replaces bool              // whether invalid bytes become U+FFFD instead of an error
}

// Named returns the encoding with the given WHATWG or IANA name, or UTF-8 if the name is empty.
func Named(name string) (Encoding, error) {
	if name == "" {
		return Encoding{}, nil
	}

	hyphenated := strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(name))
	for _, spelling := range []string{name, hyphenated, strings.ReplaceAll(hyphenated, "-", "")} {
		web, _ := htmlindex.Get(spelling) // Both are nil after an error.
		registered, _ := ianaindex.IANA.Encoding(spelling)
		for _, codec := range []encoding.Encoding{aliases[strings.ToLower(spelling)], web, registered} {
			if codec == unicode.UTF8 {
				return Encoding{}, nil
			}
			if codec != nil && codec != encoding.Replacement {
				return Encoding{name: name, codec: codec}, nil
			}
		}
	}
	return Encoding{}, fmt.Errorf("%w %q; examples are utf-8, shift_jis, euc-jp, gbk and windows-1252", ErrUnknown, rowdata.Short(name))
}

// ForStoredModel returns the encoding in which to read the input of an existing model.
//
// A model may have learned Japanese text as Windows-1252, with U+FFFD for the five bytes that this encoding leaves undefined.
// It recognizes only the same garbled text, so these bytes are no error for it.
func (e Encoding) ForStoredModel() Encoding {
	e.replaces = e.codec == charmap.Windows1252
	return e
}

// OrMarked returns the encoding of the byte order mark at the start of a text, or e if there is none.
func (e Encoding) OrMarked(start []byte) Encoding {
	for _, m := range marked {
		if bytes.HasPrefix(start, []byte(m.mark)) {
			return m
		}
	}
	return e
}

// Wide reports whether ordinary text has zero bytes, as in UTF-16.
func (e Encoding) Wide() bool { return bytes.IndexByte(e.encode("a"), 0) >= 0 }

// NewReader returns a text in UTF-8, without the byte order mark that OrMarked has found. The reader returns all characters
// before an invalid byte, and then an error of the kind ErrInvalid.
func (e Encoding) NewReader(text *bufio.Reader) io.Reader {
	_, _ = text.Discard(len(e.mark)) // Cannot fail, because these bytes are already buffered.
	return transform.NewReader(text, stream{e.decoder(), e})
}

// decoder returns a transformer to UTF-8 that reports invalid bytes as encoding.ErrInvalidUTF8.
func (e Encoding) decoder() transform.Transformer {
	switch {
	case e.codec == nil:
		return validator{}
	case e.replaces:
		return e.codec.NewDecoder()
	}
	return strict{Transformer: e.codec.NewDecoder(), genuine: e.encode(replacement)}
}

// encode returns the bytes of a text, or nil if the encoding lacks one of its characters.
func (e Encoding) encode(text string) []byte {
	if e.codec == nil {
		return []byte(text)
	}
	encoded, _ := e.codec.NewEncoder().Bytes([]byte(text)) // nil after an error
	return encoded
}

// invalid returns the error for bytes that are invalid in the encoding.
func (e Encoding) invalid() error {
	const option = "name that with --encoding, such as shift_jis or windows-1252"
	name := cmp.Or(e.name, "UTF-8")
	if e.mark != "" {
		return fmt.Errorf("%w %s, which its byte order mark declares. If it has another encoding, remove the mark and %s", ErrInvalid, name, option)
	}
	return fmt.Errorf("%w %s. If it has another encoding, %s", ErrInvalid, name, option)
}

var (
	utf16LE = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	utf16BE = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	utf32LE = utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	utf32BE = utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
)

// marked are the encodings with a byte order mark. The mark of UTF-32LE begins with the mark of UTF-16LE, so it comes first.
//
// unicode.BOMOverride does not serve here: it replaces invalid UTF-16 silently, and holds back a first line of two
// bytes in a pipe.
var marked = []Encoding{
	{mark: "\xef\xbb\xbf"},
	{mark: "\xff\xfe\x00\x00", name: "UTF-32", codec: utf32LE},
	{mark: "\x00\x00\xfe\xff", name: "UTF-32", codec: utf32BE},
	{mark: "\xff\xfe", name: "UTF-16", codec: utf16LE},
	{mark: "\xfe\xff", name: "UTF-16", codec: utf16BE},
}

// aliases are common names that the registries of x/text lack. The WHATWG takes ASCII for Windows-1252, which would garble other text.
var aliases = map[string]encoding.Encoding{
	"ascii":     unicode.UTF8,
	"us-ascii":  unicode.UTF8,
	"cp932":     japanese.ShiftJIS,
	"cp949":     korean.EUCKR,
	"cp950":     traditionalchinese.Big5,
	"eucjp":     japanese.EUCJP,
	"shiftjis":  japanese.ShiftJIS,
	"utf-8-sig": unicode.UTF8,
	"utf-32":    utf32LE,
	"utf-32le":  utf32LE,
	"utf-32be":  utf32BE,
}
