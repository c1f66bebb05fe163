package call

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// params encodes the params of a call.
func (r request) params(args [][]byte) ([]byte, error) {
	encoded, n, err := encode(r.signatures(), args)
	if err != nil {
		return nil, err
	}
	return r.envelope(encoded, n), nil
}

// envelope wraps n encoded arguments in the params array of a call.
func (r request) envelope(encoded []byte, n int) []byte {
	if !r.named {
		return append(mpack.AppendArrayHeader(nil, n), encoded...)
	}
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, n+1), r.name), encoded...)
}

// lineParams encodes the params for a line, which is an array of the arguments or the body of an HTTP request. Only if nothing
// else fits is the line taken to have surplus arguments: servers ignore those, but the user may mean further examples.
func (r request) lineParams(line []byte) (params []byte, err error) {
	methods := r.signatures()
	if args := elements(line); args != nil && slices.ContainsFunc(methods, func(m *service.Method) bool { return len(m.Args) == len(args) }) {
		if params, err := r.params(args); err == nil {
			return params, nil
		}
	}
	var asBody error
	for _, m := range methods {
		params, err := jsonwire.AppendArgs(slices.Grow(r.envelope(nil, len(m.Args)), len(line)), m, line)
		if err == nil {
			return params, nil
		}
		asBody = cmp.Or(asBody, err)
	}
	args, err := split(line)
	if err == nil {
		params, err = r.params(args)
	}
	if err != nil && asBody != nil && len(args) != len(methods[0].Args) {
		err = asBody
	}
	return params, err
}

// elements splits a JSON array into its elements, without validating them. If there are more than any method
// takes, the last element holds the rest. The result is nil if the text is certainly not a non-empty array.
func elements(text []byte) (all [][]byte) {
	const most = 8
	text = bytes.Trim(text, blanks)
	if len(text) < 3 || text[0] != '[' || text[len(text)-1] != ']' {
		return nil
	}
	text = text[1 : len(text)-1]
	start, depth := 0, 0
	for i := 0; i < len(text) && len(all) < most; i++ {
		switch text[i] {
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			depth++
		case ']', '}':
			depth--
		case ',':
			if depth == 0 {
				all = append(all, bytes.Trim(text[start:i], blanks))
				start = i + 1
			}
		}
	}
	return append(all, bytes.Trim(text[start:], blanks))
}

const blanks = " \t\r\n"

// spreads reports whether the method is known, and a proxy sends each call to any one of its servers.
func (r request) spreads() bool {
	return r.always(func(m *service.Method) bool { return m.Routing == service.Random })
}

// readsOnly reports whether the method is known, and changes nothing.
func (r request) readsOnly() bool {
	return r.always(func(m *service.Method) bool { return m.Role == service.Read })
}

// always reports whether the method is known, and has is true for it in every service that defines it.
func (r request) always(has func(*service.Method) bool) bool {
	known := false
	for _, s := range service.Services() {
		if m, ok := s.Method(r.method); ok && r.named {
			if !has(m) {
				return false
			}
			known = true
		}
	}
	return known
}

// split returns the arguments in a line, which is a JSON array.
func split(line []byte) ([][]byte, error) {
	var values []json.RawMessage
	if err := json.Unmarshal(line, &values); err != nil {
		if _, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, fmt.Errorf("not JSON: %w", err)
		}
		return nil, errors.New("not a JSON array")
	}
	args := make([][]byte, len(values))
	for i, v := range values {
		args[i] = v
	}
	return args, nil
}

// signatures returns the methods that the call may refer to, because the
// server's service is unknown. The result is empty for methods that are not in
// the tables.
func (r request) signatures() []*service.Method {
	var found []*service.Method
	if !r.named {
		return nil
	}
	for _, s := range service.Services() {
		m, ok := s.Method(r.method)
		if ok && !slices.ContainsFunc(found, func(f *service.Method) bool { return sameTypes(f.Args, m.Args) }) {
			found = append(found, m)
		}
	}
	if r.method == "train" { // the bandit's train comes first in the tables, but is the least likely
		found = append(found[1:], found[0])
	}
	return found
}

func sameTypes(a, b []service.Field) bool {
	return slices.EqualFunc(a, b, func(a, b service.Field) bool { return a.Type.String() == b.Type.String() })
}

// encode encodes arguments for the first method whose types they match, and
// returns their number. Methods with the same number of arguments are tried
// first. Without methods, any JSON is accepted.
func encode(methods []*service.Method, args [][]byte) (encoded []byte, n int, err error) {
	if len(methods) == 0 {
		encoded, err = appendAny(nil, 0, args)
		return encoded, len(args), err
	}
	differs := func(m *service.Method) int {
		if len(m.Args) == len(args) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(methods, func(a, b *service.Method) int { return differs(a) - differs(b) })
	var failed *jsonwire.Error
	for _, m := range methods {
		encoded, n, err = encodeFor(m, args)
		var e *jsonwire.Error
		switch {
		case err == nil:
			return encoded, n, nil
		case !errors.As(err, &e):
			return nil, 0, err
		case failed == nil || e.Offset > failed.Offset:
			failed = e
		case e.Offset == failed.Offset && e.Expected != failed.Expected:
			failed.Expected += "; or " + e.Expected
		}
	}
	return nil, 0, failed
}

func encodeFor(m *service.Method, args [][]byte) (encoded []byte, n int, err error) {
	if want := len(m.Args); len(args) < want {
		// A single text may contain all arguments, as in an HTTP request.
		var body []byte
		if len(args) == 1 {
			body = args[0]
		} else if len(args) > 1 {
			body = slices.Concat([]byte("["), join(args), []byte("]"))
		}
		encoded, err = jsonwire.AppendArgs(nil, m, body)
		return encoded, want, err
	}
	for i := range m.Args {
		if encoded, err = jsonwire.AppendArg(encoded, &m.Args[i], args[i]); err != nil {
			return nil, 0, err
		}
	}
	// Servers ignore surplus arguments.
	encoded, err = appendAny(encoded, len(m.Args), args[len(m.Args):])
	return encoded, len(args), err
}

func join(args [][]byte) []byte {
	var all []byte
	for i, a := range args {
		if i > 0 {
			all = append(all, ',')
		}
		all = append(all, a...)
	}
	return all
}

// appendAny appends arguments without types. before is the number of arguments
// before them.
func appendAny(b []byte, before int, args [][]byte) ([]byte, error) {
	var err error
	for i, text := range args {
		if b, err = jsonwire.AppendAny(b, text); err != nil {
			return nil, fmt.Errorf("argument %d: %w", before+i+1, err)
		}
	}
	return b, nil
}
