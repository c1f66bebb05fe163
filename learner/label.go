package learner

import (
	"context"

	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// withDatum returns the handler of a method whose first argument is the id of a prediction. For a proxy that asks
// as issuer.AskDatum does, the result also has the prediction's datum.
func (n *Node) withDatum(handle rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		id, asked := issuer.AsksDatum(req.Params)
		if !asked || n.waiting() == nil {
			return handle(ctx, req, out)
		}
		e, found := n.waiting().Peek(id)
		if !found {
			e.Data = mpack.AppendNil(nil)
		}
		return handle(ctx, req, append(mpack.AppendArrayHeader(out, 2), e.Data...))
	}
}
