package proxy

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// In a cluster with a manifest, several servers share their updates before a save, and all get its number.
func TestSaveIsNumbered(t *testing.T) {
	for name, test := range map[string]struct {
		servers          int
		legacy           bool
		shares, numbered int32
	}{
		"two servers": {servers: 2, shares: 1, numbered: 2},
		"one server":  {servers: 1, numbered: 1},
		"no manifest": {servers: 2, legacy: true},
	} {
		nettest.Simulate(t, func(t *testing.T) {
			c := coordtest.NewFake().Open()
			t.Cleanup(func() { c.Close() })
			if err := coord.Prepare(t.Context(), c, "classifier", "c"); err != nil {
				t.Fatal(err)
			}
			text := manifest.Manifest{Legacy: test.legacy}.Text()
			if _, err := c.Create(t.Context(), coord.LowWaterMarkPath("classifier", "c"), text, coord.Persistent); err != nil {
				t.Fatal(err)
			}

			_, client, servers, _ := setup(t, "classifier", test.servers, func(o *Options) { o.Coordinator = c })
			var shares, numbered atomic.Int32
			for _, s := range servers {
				s.srv.Handle(optional.MethodShare, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
					shares.Add(1)
					return mpack.AppendNil(out), nil
				})
				s.does(func(_ string, params []byte) ([]byte, error) {
					if saveNumber(params) != 0 {
						numbered.Add(1)
					}
					return []byte{0x80}, nil
				})
			}

			_, err := client.CallArgs(t.Context(), "save", "c", "today")
			if err != nil || shares.Load() != test.shares || numbered.Load() != test.numbered {
				t.Errorf("%s: %d MIXes and %d numbered files: %v", name, shares.Load(), numbered.Load(), err)
			}
		})
	}
}

func saveNumber(params []byte) uint64 {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip()
	d.Skip()
	return optional.SaveNumber(r)
}
