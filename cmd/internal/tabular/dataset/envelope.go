package dataset

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// ErrNoRow is the error for an envelope that has null in place of its row, as for a deletion in a database's changes.
var ErrNoRow = errors.New("the envelope has no row")

// Span is a part of a text.
type Span struct{ Start, End int }

// Select returns where a valid JSON object has the value at a path such as payload/after, or a null on the way there.
func Select(object []byte, path string) (at Span, found bool) {
	text := string(object)
	at = Span{End: len(text)}
	for name := range strings.SplitSeq(path, "/") {
		if text[at.Start] != '{' {
			return at, text[at.Start] == 'n'
		}
		if at, found = memberOf(text, at.Start, name); !found {
			return at, false
		}
	}
	return at, true
}

// memberOf returns where the object at an index of a text has the value of a member.
func memberOf(text string, start int, name string) (Span, bool) {
	s := literalScanner{rest: text[start:]}
	s.token()
	for s.peek() != '}' {
		key := Unquote(s.token())
		s.peek()
		from := len(text) - len(s.rest)
		s.skipValue()
		if key == name {
			return Span{from, len(text) - len(s.rest)}, true
		}
	}
	return Span{}, false
}

// skipValue reads a literal, an object or an array.
func (s *literalScanner) skipValue() {
	for depth := 0; ; {
		switch s.token() {
		case "{", "[":
			depth++
		case "}", "]":
			depth--
		}
		if depth == 0 {
			return
		}
	}
}

// unwrap returns the row in an object, as Options.Record says.
func (o *objects) unwrap(object []byte) ([]byte, error) {
	if o.record.Path == "" {
		return object, nil
	}
	if !json.Valid(object) {
		return nil, errNoObject
	}
	at, found := Select(object, o.record.Path)
	switch {
	case !found && o.record.Optional:
		return object, nil
	case !found:
		return nil, fmt.Errorf("the record has no member %q, which --record names", short(o.record.Path))
	case object[at.Start] == 'n':
		return nil, ErrNoRow
	case object[at.Start] != '{':
		return nil, fmt.Errorf("the member %q, which --record names, is not an object", short(o.record.Path))
	}
	return object[at.Start:at.End], nil
}

// Record says where JSON objects have their rows. With the zero value, they are the rows.
type Record struct {
	Path     string // as for Select
	Optional bool   // whether an object without that member is a row itself
}
