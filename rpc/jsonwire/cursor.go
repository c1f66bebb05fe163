package jsonwire

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// cursor reads valid JSON and writes MessagePack.
type cursor struct {
	text  []byte
	pos   int
	out   []byte
	depth int // number of containers that enclose pos

	values datum.Encoder // the values of the datum at pos
	key    []byte        // the key of the value at pos within the datum

	strs, nums []byte // the encoded pairs of a flat datum
	general    bool   // whether flat data are converted like all others, for tests

	settings
	reserved int // the size of out and values for which reserve has been called
}

// settings are the options of a conversion.
type settings struct {
	reserve func(n int) error // nil if memory is not limited
	// integers is whether integers are accepted for strings. A client that tries the methods of several services must
	// not set it, because a numeric label is what distinguishes a regression's train from a classifier's.
	integers bool
}

// reserveStep is how much the output may grow between two calls of reserve.
const reserveStep = 64 << 10

// account reserves memory for the output so far. That is twice its size, because it is copied when
// it grows.
func (c *cursor) account() error {
	more := len(c.out) + c.values.Len() - c.reserved
	if more < reserveStep || c.reserve == nil {
		return nil
	}

	err := c.reserve(2 * more)
	if errors.Is(err, outcome.TooLarge) {
		withMargin := c.pos - c.pos/8
		return fmt.Errorf("%w. The first %s of this JSON would fit", err, budget.Size(int64(withMargin)))
	}
	if err == nil {
		c.reserved += more
	}
	return err
}

// newCursor returns a cursor at the start of a JSON value, which may only be
// followed by white space.
func newCursor(out, text []byte) (*cursor, error) {
	if !json.Valid(text) {
		return nil, &Error{Reason: "not JSON: " + reason(text), Offset: offset(text), text: text}
	}
	if !utf8.Valid(text) {
		return nil, &Error{Reason: `the text is not UTF-8; write bytes as {"$base64": "…"}`, text: text}
	}
	return uncheckedCursor(out, text), nil
}

// uncheckedCursor returns a cursor at the start of a text that may not be JSON.
func uncheckedCursor(out, text []byte) *cursor {
	c := cursors.Get().(*cursor)
	*c = cursor{text: text, out: out, values: c.values, key: c.key, strs: c.strs, nums: c.nums}
	c.values.Reset()
	return c
}

var cursors = sync.Pool{New: func() any { return new(cursor) }}

// release returns the cursor to the pool, unless its buffers may be large.
func (c *cursor) release() {
	if len(c.out) <= reserveStep<<2 && c.values.Len() == 0 {
		c.text, c.out, c.reserve = nil, nil, nil
		cursors.Put(c)
	}
}

// reason returns the reason and the offset of a syntax error.
func reason(text []byte) string { return syntaxError(text).Error() }

func offset(text []byte) int {
	if e, ok := errors.AsType[*json.SyntaxError](syntaxError(text)); ok {
		return max(0, int(e.Offset)-1)
	}
	return len(text)
}

func syntaxError(text []byte) error {
	var v json.RawMessage
	return json.Unmarshal(text, &v)
}

// next skips white space and returns the next byte, or 0 at the end.
func (c *cursor) next() byte {
	for c.pos < len(c.text) {
		switch b := c.text[c.pos]; b {
		case ' ', '\t', '\n', '\r', ',', ':':
			// In valid JSON, commas and colons can be skipped like white space.
			c.pos++
		default:
			return b
		}
	}
	return 0
}

// enter moves past the beginning of a container.
func (c *cursor) enter() error {
	if c.depth++; c.depth > mpack.MaxDepth {
		return c.fail(fmt.Sprintf("there are too many containers within each other: at most %d arrays and objects", mpack.MaxDepth))
	}
	c.pos++
	return nil
}

// more reports whether the container has another element. If not, it moves past
// the end of the container.
func (c *cursor) more() bool {
	if b := c.next(); b == ']' || b == '}' {
		c.pos++
		c.depth--
		return false
	}
	return true
}

// token returns a number or a literal.
func (c *cursor) token() string { return string(c.tokenBytes()) }

func (c *cursor) tokenBytes() []byte {
	c.next()
	rest := c.text[c.pos:]
	for i, b := range rest {
		if b <= ' ' || b == ',' || b == ']' || b == '}' {
			rest = rest[:i]
			break
		}
	}
	c.pos += len(rest)
	return rest
}

// string returns the text of a string.
func (c *cursor) string() []byte {
	c.next()
	text, start, end, escaped := c.text, c.pos, c.pos+1, false
	for ; text[end] != '"'; end++ {
		if text[end] == '\\' {
			escaped = true
			end++
		}
	}
	c.pos = end + 1
	if !escaped {
		return c.text[start+1 : c.pos-1]
	}
	var s string
	json.Unmarshal(c.text[start:c.pos], &s) //nolint:errcheck // it is valid
	return []byte(s)
}

// skip moves past a value.
func (c *cursor) skip() {
	for depth := 0; ; {
		switch c.next() {
		case '"':
			c.string()
		case '[', '{':
			depth++
			c.pos++
		case ']', '}':
			depth--
			c.pos++
		default:
			c.token()
		}
		if depth == 0 {
			return
		}
	}
}

// marked returns the value of a mark such as $base64 and moves past the object
// at the cursor, if it has no other members.
func (c *cursor) marked(marks ...string) (mark string, text []byte, ok bool) {
	start, depth := c.pos, c.depth
	c.pos++
	if c.next() == '"' {
		key := c.string()
		for _, mark := range marks {
			if string(key) != mark || c.next() != '"' {
				continue
			}
			text := c.string()
			if c.next() == '}' {
				c.pos++
				return mark, text, true
			}
			break
		}
	}
	c.pos, c.depth = start, depth
	return "", nil, false
}

// bytes decodes base64.
func (c *cursor) bytes(encoded []byte) ([]byte, error) {
	b, err := base64.StdEncoding.AppendDecode(nil, encoded)
	if err != nil {
		return nil, c.fail("not base64: " + err.Error())
	}
	return b, nil
}

// wrap inserts the header of a container before the bytes appended since start.
func wrap(b []byte, start int, header func([]byte, int) []byte, n int) []byte {
	var room [5]byte
	h := header(room[:0], n)
	b = append(b, h...)
	copy(b[start+len(h):], b[start:])
	copy(b[start:], h)
	return b
}

// only reports whether the rest is only white space.
func only(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }
