package harness

import (
	"context"
	"errors"
	"os"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// GoldenDir has the calls that were recorded with the original.
var GoldenDir = Path("learner/testdata/golden")

// GoldenCaller lets recordings be replayed over a connection, with the name of a
// cluster if it is to a proxy.
func GoldenCaller(ctx context.Context, c *rpc.Client, cluster string) goldentest.Caller {
	return func(method string, params []byte) ([]byte, error) {
		r := mpack.NewReader(params)
		n, err := r.ArrayHeader()
		if err != nil {
			return nil, err
		}
		named := mpack.AppendRaw(mpack.AppendArrayHeader(nil, n+1), cluster)
		result, err := c.Call(ctx, method, append(named, r.Rest()...))
		if remote, ok := errors.AsType[*rpc.RemoteError](err); ok {
			object, err := goldentest.Decode(remote.Object)
			if err != nil {
				return nil, err
			}
			return nil, &goldentest.CallError{Object: object}
		}
		return result, err
	}
}

// GoldenTolerance is the maximum difference of doubles from the original's, which
// computes logarithms differently and sums in another order.
const GoldenTolerance = 1e-9

// OriginalServices returns the services that the original has, too: those with
// recordings.
func OriginalServices(t *testing.T) []*service.Service {
	t.Helper()
	var all []*service.Service
	for _, s := range service.Services() {
		if _, err := os.Stat(GoldenDir + "/" + s.Type + "-default.json"); err == nil {
			all = append(all, s)
		}
	}
	if len(all) != 11 {
		t.Fatalf("there are recordings of %d services, want 11", len(all))
	}
	return all
}
