package jsonwire

import (
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// The maximum size of encoded arguments is small bytes plus expansion times the
// size of their text.
const (
	expansion = 16
	small     = 1 << 20
)

// datum converts an object with any values, or the wire's three lists of pairs.
func (c *cursor) datum(t *service.Type) error {
	switch c.next() {
	case '{':
	case '[':
		return c.pairLists(t)
	default:
		return c.mismatch(t)
	}
	c.values.Reset()
	if c.depth < mpack.MaxDepth && !c.general {
		if end := c.flatDatum(c.pos); end >= 0 {
			c.pos = end
			return nil
		}
	}
	c.key = c.key[:0]
	if err := c.flatten(true); err != nil {
		return err
	}
	c.out = c.values.Append(c.out)
	c.values.Reset() // so that account does not count them twice
	return nil
}

// flatten adds the values in the container at the cursor, whose key is c.key
// unless it is the datum itself.
func (c *cursor) flatten(whole bool) error {
	if err := c.enter(); err != nil {
		return err
	}
	object, outer := c.text[c.pos-1] == '{', len(c.key)
	for i := int64(0); c.more(); i++ {
		switch {
		case !object:
			c.key = append(strconv.AppendInt(append(c.key, '['), i, 10), ']')
		case whole:
			c.key = append(c.key, c.string()...)
		default:
			c.key = append(append(c.key, '/'), c.string()...)
		}
		if err := c.leaf(); err != nil {
			return err
		}
		c.key = c.key[:outer]
	}
	return nil
}

// leaf adds the value at the cursor under c.key.
func (c *cursor) leaf() error {
	// Values in an array have a key each, which may be long.
	if c.values.Len()+len(c.out) > expansion*len(c.text)+small {
		return c.fail("the datum gets too large: it repeats long keys")
	}
	if err := c.account(); err != nil {
		return err
	}
	switch b := c.next(); b {
	case '"':
		datum.AddString(&c.values, c.key, c.string())
	case '{':
		if _, encoded, ok := c.marked(base64Mark); ok {
			b, err := c.bytes(encoded)
			c.values.AddBinary(c.key, b)
			return err
		}
		return c.flatten(false)
	case '[':
		return c.flatten(false)
	case 't', 'f':
		x := 0.0
		if c.token() == "true" {
			x = 1
		}
		c.values.AddNum(c.key, x)
	case 'n':
		c.token()
	default:
		start := c.pos
		x, err := c.float()
		if err != nil {
			return within(err, ".%s", c.key)
		}
		c.values.AddNumeral(c.key, x, c.text[start:c.pos])
	}
	return nil
}

// partTypes are the types of the values in the wire's three lists.
var partTypes = [3]*service.Type{textType, {Kind: service.Double, Name: "double"}, textType}

var textType = &service.Type{Kind: service.String, Name: "string"}

// pairLists converts the wire's form of a datum.
func (c *cursor) pairLists(t *service.Type) error {
	if err := c.enter(); err != nil {
		return err
	}
	start, n := len(c.out), 0
	for c.more() {
		if n == len(partTypes) {
			c.skip() // surplus elements are ignored, as on the wire
			continue
		}
		if c.next() == '{' && n == 0 {
			return c.fail("got a list of objects instead of one datum")
		}
		if c.next() != '[' {
			return c.mismatch(t)
		}
		if err := c.pairList(partTypes[n]); err != nil {
			return within(err, "[%d]", n)
		}
		n++
	}
	c.out = wrap(c.out, start, mpack.AppendArrayHeader, n)
	return nil
}

func (c *cursor) pairList(value *service.Type) error {
	if err := c.enter(); err != nil {
		return err
	}
	start, n := len(c.out), 0
	for ; c.more(); n++ {
		if c.next() != '[' {
			return c.fail("got no pair [key, value]")
		}
		if err := c.enter(); err != nil {
			return err
		}
		c.out = mpack.AppendArrayHeader(c.out, 2)
		for i, t := range []*service.Type{textType, value} {
			if !c.more() {
				return c.fail("a pair has two elements")
			}
			if err := c.pairElement(t); err != nil {
				return within(err, "[%d][%d]", n, i)
			}
		}
		if c.more() {
			return c.fail("a pair has two elements")
		}
	}
	c.out = wrap(c.out, start, mpack.AppendArrayHeader, n)
	return nil
}

// pairElement converts a key or a value of the wire's form.
func (c *cursor) pairElement(t *service.Type) error {
	if c.number() && t.Kind == service.String { // it belongs into another list
		return c.mismatch(t)
	}
	if t.Kind != service.Double || !c.number() {
		return c.value(t)
	}
	start := c.pos
	x, err := c.float()
	c.out = datum.AppendLongID(c.out, x, c.text[start:c.pos])
	return err
}
