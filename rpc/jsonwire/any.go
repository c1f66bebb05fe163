package jsonwire

import (
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Members that mark an object as a value that JSON cannot represent: bytes if
// types are known, and bytes and doubles if they are not.
const (
	base64Mark = "$base64"
	bytesMark  = "$b64"
	floatMark  = "$f64"
)

// AppendAny appends the MessagePack form of any JSON value.
func AppendAny(out, text []byte) ([]byte, error) {
	c, err := newCursor(out, text)
	if err == nil {
		err = c.any()
	}
	if err != nil {
		return out, err
	}
	return c.out, nil
}

func (c *cursor) any() error {
	switch c.next() {
	case '"':
		c.out = mpack.AppendRaw(c.out, c.string())
	case '[', '{':
		return c.container()
	case 't', 'f':
		c.out = mpack.AppendBool(c.out, c.token() == "true")
	case 'n':
		c.token()
		c.out = mpack.AppendNil(c.out)
	default:
		return c.anyNumber()
	}
	return nil
}

func (c *cursor) anyNumber() error {
	start := c.pos
	text := c.token()
	if !strings.ContainsAny(text, ".eE") {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			c.out = mpack.AppendInt(c.out, n)
			return nil
		}
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			c.pos = start
			return c.fail(text + " is out of range")
		}
		c.out = mpack.AppendUint(c.out, n)
		return nil
	}
	c.pos = start
	x, err := c.float()
	c.out = mpack.AppendFloat64(c.out, x)
	return err
}

// container converts an array or an object, which may be a marked value.
func (c *cursor) container() error {
	object := c.next() == '{'
	if object {
		start := c.pos
		switch mark, text, ok := c.marked(bytesMark, floatMark); {
		case ok && mark == bytesMark:
			b, err := c.bytes(text)
			c.out = mpack.AppendRaw(c.out, b)
			return err
		case ok:
			x, err := strconv.ParseFloat(string(text), 64)
			if err != nil {
				c.pos = start
				return c.fail("not a number: " + string(text))
			}
			c.out = mpack.AppendFloat64(c.out, x)
			return nil
		}
	}
	if err := c.enter(); err != nil {
		return err
	}
	start, n, header := len(c.out), 0, mpack.AppendArrayHeader
	if object {
		header = mpack.AppendMapHeader
	}
	for ; c.more(); n++ {
		if object {
			c.out = mpack.AppendRaw(c.out, c.string())
		}
		if err := c.any(); err != nil {
			return err
		}
	}
	c.out = wrap(c.out, start, header, n)
	return nil
}
