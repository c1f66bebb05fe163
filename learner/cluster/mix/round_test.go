package mix

import (
	"context"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestVersions(t *testing.T) {
	got := formatVersions([]uint64{0, 1, 2, 3, 4, 10, 11, 12, 13, 21, 22, 23, 101, 111, 112, 113, 1011, 1021})
	want := "[0th, 1st, 2nd, 3rd, 4th, 10th, 11th, 12th, 13th, 21st, 22nd, 23rd, 101st, 111th, 112th, 113th, 1011th, 1021st]"
	if got != want {
		t.Errorf("got %s", got)
	}
}

// A server that is starting knows none of the mixer's methods, and a moment later all of them. Its diff
// or model must not be taken without its version, or its updates would count again when it replays them.
func TestNodeStartsBetweenTwoCalls(t *testing.T) {
	for _, tt := range []struct {
		name   string
		starts bool
		want   string
	}{{"this implementation", true, "described"}, {"the original", false, "plain"}} {
		t.Run(tt.name, func(t *testing.T) {
			l, server, node := nettest.Listen(t, 0), rpc.NewServer(rpc.Options{}), newChunkedTransfers()
			server.HandleUnbounded("get_diff", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
				if tt.starts {
					node.registerChunkedMethods(server, map[string]*chunkedMethod{
						"get_diff": {do: func([]byte, func()) (payload, error) { return payload{bytes: []byte("described")}, nil }},
					})
				}
				return mpack.AppendRaw(out, "plain"), nil
			})
			served, pool := make(chan error, 1), newTestPool()
			go func() { served <- server.Serve(l) }()
			defer func() {
				pool.Close()
				node.close()
				server.Close()
				<-served
			}()
			turn := make(chan struct{})
			close(turn)
			r := roundRunner{transfers: newChunkedTransfers()}
			if got, err := r.getDiffFrom(t.Context(), pool, l.Addr().String(), turn); err != nil || string(got) != tt.want {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}
