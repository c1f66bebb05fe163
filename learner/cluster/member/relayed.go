package member

import (
	"context"

	"github.com/jubatus/jubatus-go/rpc"
)

type relayedKey struct{}

// MarkRelayed wraps the handler of load. Its context then tells Protocol.LoadSaved whether a proxy has sent the call to all servers.
func MarkRelayed(handle rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		return handle(context.WithValue(ctx, relayedKey{}, req.Relayed()), req, out)
	}
}

func isRelayed(ctx context.Context) bool {
	relayed, _ := ctx.Value(relayedKey{}).(bool)
	return relayed
}
