package engine

import (
	"sync"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Handle returns the handler of a method whose arguments need memory or preparation, such as data to convert. The
// handler first calls the functions in args in order, which read the arguments into a scratch value of type S, the
// state. It then locks the model in the mode that the service table declares for the method, and calls do, which
// appends the result. Only do runs with the model's lock held. Later calls reuse the state, unless this call's
// arguments and result were large. If S embeds Current, its field Call is set to the call being executed.
func Handle[S any](do func(out []byte, s *S) ([]byte, error), args ...func(r *mpack.Reader, s *S) error) Handler {
	const large = 1 << 18 // a state is not reused if the call's arguments and result have this many bytes
	var pool sync.Pool    // holds unused *S values
	return func(c *Call) error {
		s, ok := pool.Get().(*S)
		if !ok {
			s = new(S)
		}
		current, ok := any(s).(interface{ setCall(c *Call) })
		if ok {
			current.setCall(c)
		}
		before := c.Args.Pos() + len(c.Out)
		err := readArgsAndExecute(c, s, do, args)
		if c.Args.Pos()+len(c.Out)-before < large {
			pool.Put(s)
		}
		return err
	}
}

func readArgsAndExecute[S any](c *Call, s *S, do func(out []byte, s *S) ([]byte, error), args []func(r *mpack.Reader, s *S) error) error {
	for _, read := range args {
		if err := read(&c.Args, s); err != nil {
			return err
		}
	}
	c.Acquire()
	out, err := do(c.Out, s)
	if err == nil {
		// A search that was ended early may have returned an incomplete result, which must not be sent.
		err = c.Ended()
	}
	if err != nil {
		return err
	}
	c.Out = out
	return nil
}
