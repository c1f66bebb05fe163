package engine

import "github.com/jubatus/jubatus-go/rpc/mpack"

// The functions below turn plain functions into handlers. Such a handler reads
// the arguments, locks the model in the mode that the service table declares
// for the method, calls the function and appends its result. The function
// should only do work that needs the model, not convert data, for example. A
// []byte argument is only valid until the function returns.

// Value lists the types that Do0, Do1 and the related functions accept as arguments and results.
type Value interface {
	[]byte | string | bool | int32 | int64 | uint32 | uint64 | float64
}

// Do0 returns the handler of a method without arguments.
func Do0[R Value](do func() (R, error)) Handler {
	return func(c *Call) error {
		c.Acquire()
		r, err := do()
		return appendResult(c, r, err)
	}
}

// Do1 returns the handler of a method with one argument.
func Do1[A, R Value](do func(A) (R, error)) Handler {
	return func(c *Call) error {
		a, err := readArg[A](c, nil)
		if err != nil {
			return err
		}
		c.Acquire()
		r, err := do(a)
		return appendResult(c, r, err)
	}
}

// Do3 returns the handler of a method with three arguments.
func Do3[A, B, C, R Value](do func(A, B, C) (R, error)) Handler {
	return func(call *Call) error {
		a, err := readArg[A](call, nil)
		b, err := readArg[B](call, err)
		c, err := readArg[C](call, err)
		if err != nil {
			return err
		}
		call.Acquire()
		r, err := do(a, b, c)
		return appendResult(call, r, err)
	}
}

// Do returns the handler of a method whose arguments are decoded by read.
func Do[A any, R Value](read func(r *mpack.Reader) (A, error), do func(A) (R, error)) Handler {
	return func(c *Call) error {
		a, err := read(&c.Args)
		if err != nil {
			return err
		}
		c.Acquire()
		r, err := do(a)
		return appendResult(c, r, err)
	}
}

// Append0 returns the handler of a method without arguments. The function do appends the encoded result to out itself,
// which is necessary if the result is a list or a structure. Its signature may include an error result.
func Append0[F func(out []byte) []byte | func(out []byte) ([]byte, error)](do F) Handler {
	return func(c *Call) (err error) {
		c.Acquire()
		out := c.Out
		switch do := any(do).(type) {
		case func([]byte) []byte:
			out = do(out)
		case func([]byte) ([]byte, error):
			if out, err = do(out); err != nil {
				return err
			}
		}
		c.Out = out
		return nil
	}
}

// Append1 returns the handler of a method with one argument. do appends the encoded result to out itself.
func Append1[A Value](do func(out []byte, a A) ([]byte, error)) Handler {
	return func(c *Call) error {
		a, err := readArg[A](c, nil)
		if err != nil {
			return err
		}
		c.Acquire()
		out, err := do(c.Out, a)
		if err != nil {
			return err
		}
		c.Out = out
		return nil
	}
}

// readArg reads the next argument of c. The parameter before is the error from reading the previous argument. If it is
// not nil, readArg reads nothing and returns it, so that a caller only has to check the last error.
func readArg[A Value](c *Call, before error) (a A, err error) {
	if before != nil {
		return a, before
	}
	r := &c.Args
	switch a := any(&a).(type) {
	case *[]byte:
		*a, err = r.Raw()
	case *string:
		*a, err = r.String()
	case *bool:
		*a, err = r.Bool()
	case *int32:
		*a, err = r.Int32()
	case *int64:
		*a, err = r.Int64()
	case *uint32:
		*a, err = r.Uint32()
	case *uint64:
		*a, err = r.Uint64()
	case *float64:
		*a, err = r.Float64()
	}
	return a, err
}

// appendResult appends r to c.Out, unless err is not nil. It returns err.
func appendResult[R Value](c *Call, r R, err error) error {
	if err != nil {
		return err
	}
	switch r := any(r).(type) {
	case []byte:
		c.Out = mpack.AppendRaw(c.Out, r)
	case string:
		c.Out = mpack.AppendRaw(c.Out, r)
	case bool:
		c.Out = mpack.AppendBool(c.Out, r)
	case int32:
		c.Out = mpack.AppendInt(c.Out, int64(r))
	case int64:
		c.Out = mpack.AppendInt(c.Out, r)
	case uint32:
		c.Out = mpack.AppendUint(c.Out, uint64(r))
	case uint64:
		c.Out = mpack.AppendUint(c.Out, r)
	case float64:
		c.Out = mpack.AppendFloat64(c.Out, r)
	}
	return nil
}
