package jsonwire

import (
	"bytes"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/service"
)

// Error describes where and why JSON does not fit a method's arguments.
type Error struct {
	Argument string // the name of the argument; empty if it concerns all of them
	Path     string // within the argument, such as [0].label
	Reason   string
	Offset   int    // in the text, in bytes
	Expected string // description and example of the argument; may be empty

	text []byte
}

// Error returns a description in one line.
func (e *Error) Error() string {
	s := e.Reason
	if e.Argument != "" || e.Path != "" {
		s = e.Argument + e.Path + ": " + s
	}
	if len(e.text) > 0 {
		line, column := e.position()
		s += fmt.Sprintf(" at line %d, column %d", line, column)
	}
	if e.Expected != "" {
		s += "; expected " + e.Expected
	}
	return s
}

// position returns the 1-based line and column of the offset.
func (e *Error) position() (line, column int) {
	before := e.text[:min(e.Offset, len(e.text))]
	return 1 + bytes.Count(before, []byte("\n")), len(before) - bytes.LastIndexByte(before, '\n')
}

// fail returns an error at the cursor.
func (c *cursor) fail(reason string) error {
	c.next()
	return &Error{Reason: reason, Offset: c.pos, text: c.text}
}

// mismatch returns the error for a value of another type.
func (c *cursor) mismatch(t *service.Type) error {
	got := "a number"
	switch c.next() {
	case '"':
		got = "a string"
	case '[':
		got = "an array"
	case '{':
		got = "an object"
	case 't', 'f':
		got = "a bool"
	case 'n':
		got = "null"
	}
	return c.fail(fmt.Sprintf("got %s instead of %s", got, t))
}

// within adds the position within a container to the path of err.
func within(err error, format string, args ...any) error {
	if e, ok := err.(*Error); ok {
		e.Path = fmt.Sprintf(format, args...) + e.Path
	}
	return err
}

// inArgument completes an error in the value of an argument.
func inArgument(err error, f *service.Field) error {
	if e, ok := err.(*Error); ok {
		e.Argument = f.Name
		e.Expected = fmt.Sprintf("%s, such as %s", f.Type, Example(f))
	}
	return err
}

// further returns the error at the later position in the text, or the one that is not about the text.
func further(a, b error) error {
	x, first := a.(*Error)
	y, second := b.(*Error)
	if !first || second && x.Offset >= y.Offset {
		return a
	}
	return b
}
