package columns

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Handler returns the handler of get_columns for a function that appends the columns with their
// optional field. It removes that field unless the call asks for it.
func Handler(appendList func(out []byte) []byte) engine.Handler {
	whole := engine.Append0(appendList)
	short := engine.Append0(func(out []byte) ([]byte, error) {
		r := mpack.NewReader(appendList(nil))
		d := mpack.Decode(&r)
		n := d.Array()
		out = mpack.AppendArrayHeader(out, n)
		for range n {
			fields := d.Array() - 1
			out = mpack.AppendArrayHeader(out, fields)
			for range fields {
				out = append(out, mpack.Read(d, (*mpack.Reader).Object)...)
			}
			d.Skip()
		}
		return out, d.Err()
	})
	return func(call *engine.Call) error {
		if optional.Wanted(call.Args, 0) {
			return whole(call)
		}
		return short(call)
	}
}
