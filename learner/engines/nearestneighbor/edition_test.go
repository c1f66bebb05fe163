package nearestneighbor

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// In edition 2, a row is its own nearest neighbor on every server, and a server that loads its
// model or replays its changes gives the same answers as before.
func TestRowsFindThemselves(t *testing.T) {
	for _, config := range []string{
		`{"edition":2,"method":"euclid"}`,
		`{"edition":2,"method":"cosine"}`,
		`{"edition":2,"method":"euclid","converter":` + numbers + `}`,
		`{"edition":2,"method":"euclid","converter":{"num_rules":[{"key":"*","type":"standard"}]}}`,
	} {
		c := goldentest.NewCluster(t, New, "nearest_neighbor", config, 2)
		r := rand.New(rand.NewPCG(1, 2))
		var data [][]byte
		for i := range 600 { // sorted by latitude
			var d datum.Datum
			d.AddNum("lat", 35.68+float64(i)*5e-5)
			d.AddNum("lon", 139.7+r.Float64()*0.03)
			d.AddNum("floor", float64(i%3))
			d.AddString("kind", []string{"cafe", "book shop"}[i%2])
			data = append(data, d.Append(nil))
			ask(t, c.Caller(i%2), "set_row", append(mpack.AppendRaw([]byte{0x92}, fmt.Sprint(i)), data[i]...))
			if i%100 == 99 {
				c.Mix()
			}
			if i == 349 {
				c.Checkpoint()
			}
		}
		loaded := goldentest.Build(t, New, config, goldentest.Env(true))
		goldentest.Load(t, loaded, c.Engines[0].Pack(nil), engine.FromFile)
		copies := []goldentest.Caller{goldentest.InProcess(loaded), goldentest.InProcess(c.Replay(t, 0))}
		for i := 0; i < len(data); i += 7 {
			params := append(append([]byte{0x92}, data[i]...), 10)
			itself := mpack.AppendFloat64(mpack.AppendRaw([]byte{0x9a, 0x92}, fmt.Sprint(i)), 0)
			want := ask(t, c.Caller(0), "neighbor_row_from_datum", params)
			if other := ask(t, c.Caller(1), "neighbor_row_from_datum", params); !bytes.HasPrefix(want, itself) || !bytes.HasPrefix(other, itself) {
				t.Fatalf("%s: row %d finds %x and %x", config, i, want, other)
			}
			for _, call := range copies {
				if got := ask(t, call, "neighbor_row_from_datum", params); !bytes.Equal(got, want) {
					t.Fatalf("%s: row %d finds %x, but %x before", config, i, got, want)
				}
			}
		}
	}
}

func ask(t *testing.T, call goldentest.Caller, method string, params []byte) []byte {
	t.Helper()
	out, err := call(method, params)
	if err != nil {
		t.Fatal(method, err)
	}
	return bytes.Clone(out)
}
