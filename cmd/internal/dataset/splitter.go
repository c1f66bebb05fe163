package dataset

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// splitter finds the objects in a JSON text, without reading ahead. It does not check their syntax.
type splitter struct {
	text    *bufio.Reader
	line    int
	inArray bool
	byLine  bool // an object ends with its line, so that reading can continue after a malformed one
	notes   *rowdata.Notes
	value   []byte
}

var (
	errCutOff   = errors.New("not JSON: the file ends too early")
	errNoObject = errors.New("not a JSON object")
)

// isJSONLines reports whether the start of a text has more lines with a whole object than lines that
// look like parts of an array or of an indented object.
func isJSONLines(start []byte) bool {
	whole, parts := 0, 0
	for line := range bytes.Lines(start) {
		switch line = bytes.TrimSpace(line); {
		case len(line) == 0:
		case line[0] == '{' && line[len(line)-1] == '}':
			whole++
		case bytes.ContainsAny(line[:1], `"[]}`) || bytes.ContainsAny(line[len(line)-1:], ",[{"):
			parts++
		}
	}
	return whole > parts
}

// next returns the next object, which is valid until the next call, and the line in which it begins.
// NaN and Infinity, which Python writes, become null.
func (s *splitter) next() (value []byte, line int, err error) {
	switch c, err := s.skip(); {
	case errors.Is(err, io.EOF) && s.inArray:
		return nil, s.line, errCutOff
	case err != nil:
		return nil, s.line, err
	case c != '{' && s.byLine:
		return nil, s.line, s.skipLine()
	case c != '{':
		return nil, s.line, errNoObject
	}
	s.value, line = s.value[:0], s.line
	for depth, quoted, escaped := 0, false, false; ; {
		c, err := s.text.ReadByte()
		switch {
		case s.byLine && (c == '\n' || errors.Is(err, io.EOF)):
			s.line++
			return nil, line, badRow{errCutOff, s.value}
		case errors.Is(err, io.EOF):
			return nil, line, errCutOff
		case err != nil:
			return nil, s.line, err
		case len(s.value) > rowdata.MaxRecord:
			return nil, line, rowdata.ErrLong
		case c == '\n' && quoted:
			return nil, s.line, errors.New("not JSON: a string has no end")
		}
		switch s.value = append(s.value, c); {
		case quoted:
			quoted = escaped || c != '"'
			escaped = !escaped && c == '\\'
		case c == '"':
			quoted = true
		case c == '\n':
			s.line++
		case c == 'N' || c == 'y':
			s.value = withoutNaN(s.value)
		case c == '{':
			depth++
		case c == '}':
			if depth--; depth == 0 {
				return s.value, line, nil
			}
		}
	}
}

// peekLine returns the rest of the next line that is not blank, if it has arrived and may be one object.
func (s *splitter) peekLine() []byte {
	if c, err := s.skip(); err != nil || c != '{' || s.inArray {
		return nil
	}
	text, _ := s.text.Peek(s.text.Buffered())
	line, _, whole := bytes.Cut(text, []byte("\n"))
	if line = bytes.TrimSuffix(line, []byte("\r")); !whole || line[len(line)-1] != '}' {
		return nil
	}
	return line
}

// skipLine reads up to the end of a line that has no object, and returns the error for it.
func (s *splitter) skipLine() error {
	for s.value = s.value[:0]; len(s.value) <= rowdata.MaxRecord; {
		switch next, err := s.text.Peek(1); {
		case errors.Is(err, io.EOF) || err == nil && next[0] == '\n':
			return badRow{errNoObject, s.value}
		case err != nil:
			return err
		}
		c, _ := s.text.ReadByte() // cannot fail, because the byte is buffered
		s.value = append(s.value, c)
	}
	return rowdata.ErrLong
}

// withoutNaN replaces NaN or Infinity at the end of a text by null.
func withoutNaN(text []byte) []byte {
	for _, word := range []string{"NaN", "-Infinity", "Infinity"} {
		if rest, ok := bytes.CutSuffix(text, []byte(word)); ok {
			return append(rest, "null"...)
		}
	}
	return text
}

// ended reports whether there is no further value.
func (s *splitter) ended() bool {
	_, err := s.skip()
	return errors.Is(err, io.EOF)
}

// skip reads what may be between objects, and returns the byte after that without reading it.
func (s *splitter) skip() (byte, error) {
	for {
		c, err := s.text.ReadByte()
		switch {
		case err != nil:
			return 0, err
		case c == '\n':
			s.line++
		case c == ' ' || c == '\t' || c == '\r' || c == ',' || c == '\x1e':
		case c == 0xef || c == 0xbb || c == 0xbf: // a byte order mark where files were joined
		case c == '[' && !s.inArray && !s.byLine, c == ']' && s.inArray:
			s.inArray = !s.inArray
		case c == '#' || c == '/' || c == '`':
			rest, err := s.text.ReadSlice('\n')
			if err != nil && !errors.Is(err, io.EOF) {
				return 0, fmt.Errorf("read a comment: %w", err)
			}
			s.notes.Add(rowdata.Comment, s.line, string(c)+string(bytes.TrimSpace(rest)))
			s.line++
		default:
			return c, s.text.UnreadByte()
		}
	}
}
