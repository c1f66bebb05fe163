// Package charset recognizes the character encoding of a text file, and converts its lines to UTF-8. An Encoding chooses
// the charset from a sample and from the text that a model has learned. A Decoder applies that choice to one file.
package charset

import (
	"encoding/binary"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
)

// charset is an encoding with a name.
type charset struct {
	name string
	encoding.Encoding
}

// The charsets that are recognized. Windows-1252 includes Latin-1, and Shift-JIS the extensions of Windows.
var (
	western  = &charset{"Windows-1252", charmap.Windows1252}
	shiftJIS = &charset{"Shift-JIS", japanese.ShiftJIS}
	eucJP    = &charset{"EUC-JP", japanese.EUCJP}
)

// replacement is what decoders return for bytes that are no character.
const replacement = "\ufffd"

// decode converts a text to UTF-8.
func (c *charset) decode(text string) string {
	decoded, _ := c.NewDecoder().String(text) // Invalid bytes are replaced.
	return decoded
}

// accentInWord matches an accented Western letter beside a lowercase letter of ASCII.
var accentInWord = regexp.MustCompile(`[a-z][À-ÿ]|[À-ÿ][a-z]`)

// isStrayUTF8 reports whether a text is in UTF-8 although its file has the charset c. In a Japanese file, valid UTF-8 is
// no proof: the bytes of 店 in EUC-JP are those of Ź in UTF-8.
func (c *charset) isStrayUTF8(text string) bool {
	switch {
	case !utf8.ValidString(text):
		return false
	case c == western || IsASCII(text):
		return true
	}
	return strings.ContainsFunc(text, isJapanese) || accentInWord.MatchString(text) || strings.Contains(c.decode(text), replacement)
}

// isMinority reports whether a sample has at least as many lines that are certainly in UTF-8 as lines that are not.
func (c *charset) isMinority(sample string) bool {
	lead := 0
	for line := range strings.FieldsFuncSeq(sample, isLineEnd) {
		if !utf8.ValidString(line) {
			lead--
		} else if !IsASCII(line) && c.isStrayUTF8(line) {
			lead++
		}
	}
	return lead >= 0
}

// ToUTF8 returns a text unchanged if it is valid UTF-8, and otherwise decodes it as Windows-1252.
func ToUTF8(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return western.decode(text)
}

// IsASCII reports whether a text has only ASCII. It examines eight bytes at once, because it runs for each line of most
// files.
func IsASCII[T string | []byte](text T) bool {
	var bits uint64
	for ; len(text) >= 8; text = text[8:] {
		bits |= binary.LittleEndian.Uint64([]byte(text[:8]))
	}
	for i := range len(text) {
		bits |= uint64(text[i])
	}
	return bits&0x8080808080808080 == 0
}

func isJapanese(r rune) bool { return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana) }

func isLineEnd(r rune) bool { return r == '\n' || r == '\r' }

// isLeadByte reports whether a byte can begin a character of two bytes in Shift-JIS.
func isLeadByte(b byte) bool {
	// The bytes between these ranges are half-width katakana, which stand alone.
	belowKatakana := 0x81 <= b && b <= 0x9f
	aboveKatakana := 0xe0 <= b && b <= 0xfc
	return belowKatakana || aboveKatakana
}
