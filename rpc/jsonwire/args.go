package jsonwire

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// AppendArgs converts a method's arguments from JSON and appends one
// MessagePack object for each. body is empty if the method has no arguments,
// the argument itself if it has one, and otherwise an object with a member for
// each argument or an array of them. Errors are of type *Error.
func AppendArgs(out []byte, m *service.Method, body []byte) ([]byte, error) {
	return appendArgs(out, m, body, settings{})
}

// AppendArgsWithin is like AppendArgs for a server, which also accepts integers for strings. As large
// arguments grow, it calls reserve with twice the number of their further bytes, unless that is nil, and
// fails with its error.
func AppendArgsWithin(out []byte, m *service.Method, body []byte, reserve func(n int) error) ([]byte, error) {
	return appendArgs(out, m, body, settings{reserve: reserve, integers: true})
}

func appendArgs(out []byte, m *service.Method, body []byte, s settings) ([]byte, error) {
	if only(body) {
		if len(m.Args) == 0 {
			return out, nil
		}
		return out, missing(m, nil)
	}
	if len(m.Args) == 1 {
		return appendArg(out, &m.Args[0], body, s)
	}
	c, err := newCursor(out, body)
	if err != nil {
		return out, withArgs(err, m)
	}
	defer c.release()
	c.settings = s
	switch b := c.next(); {
	case len(m.Args) == 0:
		if b = body[c.pos]; (b == '{' || b == '[') && c.enter() == nil && !c.more() || b == 'n' {
			return out, nil
		}
		err = c.fail("the method has no arguments")
	case b == '{':
		err = c.members(m.Args, inArgument)
	case b == '[':
		err = c.positional(m.Args, true, inArgument)
	default:
		err = c.fail(fmt.Sprintf("the method has %d arguments", len(m.Args)))
	}
	if err != nil {
		return out, withArgs(err, m)
	}
	return c.out, nil
}

// AppendArg converts one argument from JSON and appends it.
func AppendArg(out []byte, f *service.Field, text []byte) ([]byte, error) {
	return appendArg(out, f, text, settings{})
}

func appendArg(out []byte, f *service.Field, text []byte, s settings) ([]byte, error) {
	if flat, ok := appendFlat(out, f.Type, text); ok {
		return flat, nil
	}
	c, err := newCursor(out, text)
	if err == nil {
		defer c.release()
		c.settings = s
		err = c.value(f.Type)
	}
	if err != nil {
		return out, inArgument(err, f)
	}
	return c.out, nil
}

// AppendQuery converts a method's arguments from the parameters of a URL and
// appends them. Strings are not quoted there; everything else is JSON.
func AppendQuery(out []byte, m *service.Method, query url.Values) ([]byte, error) {
	for name := range query {
		if !slices.ContainsFunc(m.Args, func(f service.Field) bool { return f.Name == name }) {
			return out, withArgs(&Error{Reason: fmt.Sprintf("there is no argument %q", name)}, m)
		}
	}
	for i := range m.Args {
		f := &m.Args[i]
		switch {
		case !query.Has(f.Name) && Optional(f.Type):
			out = appendEmpty(out, f.Type)
		case !query.Has(f.Name):
			return out, missing(m, f)
		case f.Type.Kind == service.String:
			out = mpack.AppendRaw(out, query.Get(f.Name))
		default:
			var err error
			if out, err = appendArg(out, f, []byte(query.Get(f.Name)), settings{integers: true}); err != nil {
				return out, err
			}
		}
	}
	return out, nil
}

// missing returns the error for a missing argument, or for all of them.
func missing(m *service.Method, f *service.Field) error {
	if f == nil {
		return withArgs(&Error{Reason: "there are no arguments"}, m)
	}
	return inArgument(&Error{Reason: "the argument is missing"}, f)
}

// withArgs completes an error that does not concern a single argument.
func withArgs(err error, m *service.Method) error {
	e, ok := err.(*Error)
	if !ok || e.Expected != "" || len(m.Args) == 0 {
		return err
	}
	var names []string
	for i := range m.Args {
		names = append(names, m.Args[i].Name+" "+m.Args[i].Type.String())
	}
	e.Expected = fmt.Sprintf("%s, such as %s", strings.Join(names, ", "), ExampleBody(m))
	return e
}

// Example returns a value of a field's type as JSON.
func Example(f *service.Field) string { return example(f.Name, f.Type) }

// ExampleBody returns an example of a body for AppendArgs, or nothing if the
// method has no arguments.
func ExampleBody(m *service.Method) string {
	switch len(m.Args) {
	case 0:
		return ""
	case 1:
		return Example(&m.Args[0])
	default:
		return exampleMembers(m.Args)
	}
}

func exampleMembers(fields []service.Field) string {
	var members []string
	for i := range fields {
		members = append(members, fmt.Sprintf("%q: %s", fields[i].Name, Example(&fields[i])))
	}
	return "{" + strings.Join(members, ", ") + "}"
}

// usualNumbers are the examples for fields in which 0.5 is refused or unusual.
var usualNumbers = map[string]string{"scaling_param": "2", "gamma": "1"}

func example(name string, t *service.Type) string {
	switch t.Kind {
	case service.String:
		return fmt.Sprintf("%q", name)
	case service.Bool:
		return "true"
	case service.Int32, service.Uint32, service.Uint64:
		return "1"
	case service.Float, service.Double:
		return cmp.Or(usualNumbers[name], "0.5")
	case service.Datum:
		return `{"text": "cheap pills", "price": 9.5}`
	case service.List:
		return "[" + example(name, t.Elem) + "]"
	case service.Map:
		return `{"key": ` + example("value", t.Elem) + "}"
	default:
		return exampleMembers(t.Fields())
	}
}
