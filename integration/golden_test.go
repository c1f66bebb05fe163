package integration

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/race"
	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	tables "github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const golden = "../learner/testdata/golden"

// caller lets recordings be replayed over a connection, with the name of a
// cluster if it is to a proxy.
func caller(ctx context.Context, c *rpc.Client, cluster string) goldentest.Caller {
	return func(method string, params []byte) ([]byte, error) {
		r := mpack.NewReader(params)
		n, err := r.ArrayHeader()
		if err != nil {
			return nil, err
		}
		named := mpack.AppendRaw(mpack.AppendArrayHeader(nil, n+1), cluster)
		result, err := c.Call(ctx, method, append(named, r.Rest()...))
		var remote *rpc.RemoteError
		if errors.As(err, &remote) {
			object, err := goldentest.Decode(remote.Object)
			if err != nil {
				return nil, err
			}
			return nil, &goldentest.CallError{Object: object}
		}
		return result, err
	}
}

// tolerance is the maximum difference of doubles from the original's, which
// computes logarithms differently and sums in another order.
const tolerance = 1e-9

// Every recorded conversation has the original's results over the network.
func TestGolden(t *testing.T) {
	t.Parallel()
	for _, path := range goldentest.Glob(t, golden+"/*-*.json") {
		if strings.HasPrefix(filepath.Base(path), "vectors-") {
			continue // not conversations
		}
		recorded := goldentest.Read(t, path)
		if race.Enabled && !strings.HasSuffix(recorded.Name, "-default") {
			continue // the engines' own tests replay it with the detector, in process
		}
		recorded.Calls = recorded.Comparable()
		t.Run(recorded.Name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, "juba"+recorded.Engine, string(recorded.Config))
			goldentest.Replay(t, recorded.Calls, caller(t.Context(), s.dial(t), ""), goldentest.Options{Tolerance: tolerance})
			s.stop(t)
		})
	}
}

// originals returns the services that the original has, too: those with
// recordings.
func originals(t *testing.T) []*tables.Service {
	t.Helper()
	var all []*tables.Service
	for _, s := range tables.Services() {
		if _, err := os.Stat(golden + "/" + s.Type + "-default.json"); err == nil {
			all = append(all, s)
		}
	}
	if len(all) != 11 {
		t.Fatalf("there are recordings of %d services, want 11", len(all))
	}
	return all
}

// Every model saved by the original can be loaded and gives the same results.
func TestGoldenModels(t *testing.T) {
	t.Parallel()
	for _, path := range goldentest.Glob(t, golden+"/models/*.model.json") {
		recorded := goldentest.ReadModel(t, path)
		t.Run(recorded.Name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, "juba"+recorded.Engine, string(recorded.ConfigText))
			text, err := os.ReadFile(recorded.File)
			if err != nil {
				t.Fatal(err)
			}
			name := strings.ReplaceAll(s.addr, ":", "_") + "_" + recorded.Engine + "_golden.jubatus"
			if err := os.WriteFile(filepath.Join(s.dir, name), text, 0o600); err != nil {
				t.Fatal(err)
			}
			c := s.dial(t)
			if _, err := c.CallArgs(t.Context(), "load", "", "golden"); err != nil {
				t.Fatal(err)
			}
			goldentest.Replay(t, recorded.AskedAfterLoad, caller(t.Context(), c, ""), goldentest.Options{Tolerance: tolerance})
			s.stop(t)
		})
		if race.Enabled {
			continue
		}
		t.Run(recorded.Name+"/model_file", func(t *testing.T) {
			t.Parallel()
			file, err := filepath.Abs(recorded.File)
			if err != nil {
				t.Fatal(err)
			}
			s := serve(t, "juba"+recorded.Engine, string(recorded.ConfigText), "-m", file)
			goldentest.Replay(t, recorded.AskedAfterLoad, caller(t.Context(), s.dial(t), ""), goldentest.Options{Tolerance: tolerance})
			s.stop(t)
		})
	}
}
