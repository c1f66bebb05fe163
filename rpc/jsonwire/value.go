package jsonwire

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// value converts the value at the cursor to a type.
func (c *cursor) value(t *service.Type) error {
	if err := c.account(); err != nil {
		return err
	}
	b := c.next()
	switch t.Kind {
	case service.String:
		return c.name(t)
	case service.Bool:
		if b != 't' && b != 'f' {
			return c.mismatch(t)
		}
		c.out = mpack.AppendBool(c.out, c.token() == "true")
		return nil
	case service.Int32, service.Uint32, service.Uint64:
		return c.integer(t)
	case service.Float, service.Double:
		return c.double(t)
	case service.Datum:
		return c.datum(t)
	case service.List:
		return c.list(t)
	case service.Map:
		return c.dict(t)
	default:
		return c.structure(t)
	}
}

// name converts a label, id or key. An integer stands for its digits. Other numbers have several spellings.
func (c *cursor) name(t *service.Type) error {
	if start := c.pos; c.integers && c.number() {
		if text := c.tokenBytes(); !bytes.ContainsAny(text, ".eE") {
			c.out = mpack.AppendRaw(c.out, text)
			return nil
		}
		c.pos = start
	}
	return c.raw(t)
}

// raw converts a string, or marked bytes.
func (c *cursor) raw(t *service.Type) error {
	switch c.next() {
	case '"':
		c.out = mpack.AppendRaw(c.out, c.string())
		return nil
	case '{':
		if _, encoded, ok := c.marked(base64Mark, bytesMark); ok {
			b, err := c.bytes(encoded)
			c.out = mpack.AppendRaw(c.out, b)
			return err
		}
	}
	return c.mismatch(t)
}

func (c *cursor) number() bool {
	b := c.next()
	return b == '-' || '0' <= b && b <= '9'
}

func (c *cursor) integer(t *service.Type) error {
	if !c.number() {
		return c.mismatch(t)
	}
	start := c.pos
	text := c.token()
	if strings.ContainsAny(text, ".eE") {
		c.pos = start
		return c.fail(fmt.Sprintf("got %s instead of an integer", text))
	}
	var err error
	switch t.Kind {
	case service.Int32:
		var n int64
		n, err = strconv.ParseInt(text, 10, 32)
		c.out = mpack.AppendInt(c.out, n)
	default:
		size := 64
		if t.Kind == service.Uint32 {
			size = 32
		}
		var n uint64
		n, err = strconv.ParseUint(text, 10, size)
		c.out = mpack.AppendUint(c.out, n)
	}
	if err != nil {
		c.pos = start
		return c.fail(fmt.Sprintf("%s is out of range for %s", text, t))
	}
	return nil
}

// double converts a number, or the name of one that JSON cannot represent.
func (c *cursor) double(t *service.Type) error {
	var text string
	start := c.pos
	switch b := c.next(); {
	case c.number():
		x, err := c.float()
		c.out = mpack.AppendFloat64(c.out, x)
		return err
	case b == '"':
		text = string(c.string())
	case b == '{':
		_, name, _ := c.marked(floatMark)
		text = string(name)
	}
	x, ok := unusual[text]
	if !ok {
		c.pos = start
		return c.mismatch(t)
	}
	c.out = mpack.AppendFloat64(c.out, x)
	return nil
}

var unusual = map[string]float64{"NaN": math.NaN(), "Infinity": math.Inf(1), "-Infinity": math.Inf(-1)}

// float returns the number at the cursor.
func (c *cursor) float() (float64, error) {
	start := c.pos
	text := c.tokenBytes()
	x, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		c.pos = start
		return 0, c.fail(string(text) + " is out of range")
	}
	return x, nil
}

// list converts an array, or a single element. If the elements are arrays
// themselves, a value that is valid as a list is converted as a list.
func (c *cursor) list(t *service.Type) error {
	at, length, depth := c.pos, len(c.out), c.depth
	if c.next() == '[' {
		err := c.elements(t)
		if _, wrong := err.(*Error); !wrong {
			return err
		}
		c.pos, c.out, c.depth = at, c.out[:length], depth
		if single := c.single(t); single != nil {
			return further(err, single)
		}
		return nil
	}
	if k := t.Elem.Kind; k != service.Datum && k != service.Struct {
		return c.mismatch(t)
	}
	return c.single(t)
}

func (c *cursor) elements(t *service.Type) error {
	if err := c.enter(); err != nil {
		return err
	}
	start, n := len(c.out), 0
	for ; c.more(); n++ {
		if err := c.value(t.Elem); err != nil {
			return within(err, "[%d]", n)
		}
	}
	c.out = wrap(c.out, start, mpack.AppendArrayHeader, n)
	return nil
}

func (c *cursor) single(t *service.Type) error {
	c.out = mpack.AppendArrayHeader(c.out, 1)
	return c.value(t.Elem)
}

func (c *cursor) dict(t *service.Type) error {
	if c.next() != '{' {
		return c.mismatch(t)
	}
	if err := c.enter(); err != nil {
		return err
	}
	start, n := len(c.out), 0
	for ; c.more(); n++ {
		key := c.string()
		c.out = mpack.AppendRaw(c.out, key)
		if err := c.value(t.Elem); err != nil {
			return within(err, "[%q]", key)
		}
	}
	c.out = wrap(c.out, start, mpack.AppendMapHeader, n)
	return nil
}

// structure converts an object with a struct's members, or an array of them.
func (c *cursor) structure(t *service.Type) error {
	member := func(err error, f *service.Field) error { return within(err, ".%s", f.Name) }
	fields := t.Fields()
	switch c.next() {
	case '{':
		c.out = mpack.AppendArrayHeader(c.out, len(fields))
		return c.members(fields, member)
	case '[':
		return c.positional(fields, false, member)
	default:
		return c.mismatch(t)
	}
}

// members appends the values of fields from an object, in the fields' order.
func (c *cursor) members(fields []service.Field, in func(error, *service.Field) error) error {
	if err := c.enter(); err != nil {
		return err
	}
	at := make([]int, len(fields))
next:
	for c.more() {
		start := c.pos
		key := c.string()
		for i := range fields {
			if string(key) == fields[i].Name {
				c.next()
				at[i] = c.pos
				c.skip()
				continue next
			}
		}
		c.pos = start
		return c.fail(fmt.Sprintf("there is no member %q", key))
	}
	end := c.pos
	for i := range fields {
		f := &fields[i]
		if at[i] == 0 {
			if !Optional(f.Type) {
				return c.fail(fmt.Sprintf("the member %q is missing", f.Name))
			}
			c.out = appendEmpty(c.out, f.Type)
			continue
		}
		c.pos = at[i]
		if err := c.value(f.Type); err != nil {
			return in(err, f)
		}
	}
	c.pos = end
	return nil
}

// positional appends the values of fields from an array. As on the wire,
// surplus elements are ignored, and a struct's last ones may be missing.
func (c *cursor) positional(fields []service.Field, arguments bool, in func(error, *service.Field) error) error {
	if err := c.enter(); err != nil {
		return err
	}
	start, n := len(c.out), 0
	for c.more() {
		if n == len(fields) {
			c.skip()
			continue
		}
		if err := c.value(fields[n].Type); err != nil {
			return in(err, &fields[n])
		}
		n++
	}
	for ; n < len(fields) && Optional(fields[n].Type); n++ {
		c.out = appendEmpty(c.out, fields[n].Type)
	}
	switch {
	case !arguments:
		c.out = wrap(c.out, start, mpack.AppendArrayHeader, n)
	case n < len(fields):
		return in(c.fail("the argument is missing"), &fields[n])
	}
	return nil
}

// Optional reports whether a member of a type may be missing in an object. This
// is the case for types with an empty value, which means no condition or no
// property.
func Optional(t *service.Type) bool {
	if t.Kind != service.Struct {
		return t.Kind == service.List || t.Kind == service.Map
	}
	for _, f := range t.Fields() {
		if !Optional(f.Type) {
			return false
		}
	}
	return true
}

// appendEmpty appends the empty value of a missing optional member.
func appendEmpty(b []byte, t *service.Type) []byte {
	if t.Kind == service.Map {
		return mpack.AppendMapHeader(b, 0)
	}
	fields := t.Fields() // empty for a list
	b = mpack.AppendArrayHeader(b, len(fields))
	for i := range fields {
		b = appendEmpty(b, fields[i].Type)
	}
	return b
}
