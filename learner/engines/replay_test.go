package engines_test

import (
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	methods "github.com/jubatus/jubatus-go/rpc/service"
)

// clusterOf returns a cluster of three servers, in which a key has two owners, others whenever the
// ring changes.
func clusterOf(t testing.TB, typ, config string) *goldentest.Cluster {
	factory, _ := engines.Lookup(typ)
	c := goldentest.NewCluster(t, factory, typ, config, 3)
	c.RingOrder = func(key string) []int {
		first := int((uint64(crc32.ChecksumIEEE([]byte(key))) + c.Ring.Load()) % 3)
		return []int{first, (first + 1) % 3, (first + 2) % 3}
	}
	return c
}

// route makes a call like a proxy, with a few seconds since the last one.
func route(c *goldentest.Cluster, random *rand.Rand, call calltest.Call) {
	c.Passed.Add(random.Int64N(int64(3 * time.Second)))
	nodes := []int{random.IntN(3)}
	switch {
	case call.Method.Routing == methods.Broadcast:
		nodes = []int{0, 1, 2}
	case call.Method.Routing == methods.Hashed && random.IntN(8) > 0: // else the ring has just changed
		nodes = c.RingOrder(call.Key())[:call.Method.Copies]
	}
	for _, i := range nodes {
		c.Caller(i)(call.Method.Name, call.Args()) //nolint:errcheck // some calls fail, such as those for unknown ids
	}
}

// The recorded changes of each server of a cluster lead to the same model again, without other
// servers, also if calls between servers have failed. They include the results of MIX. The same
// is true for those since a checkpoint, except for rounding.
func TestRepeat(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for _, path := range goldentest.Sample(t, "../../docs/examples/*/*.json") {
		typ := filepath.Base(filepath.Dir(path))
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(path), ".json")
		t.Run(typ+"/"+name, func(t *testing.T) {
			t.Parallel()
			// Only seed 2 makes checkpoints.
			for _, seed := range need.Sample([]uint64{0, 2}, []uint64{0, 1, 2}) {
				random := rand.New(rand.NewPCG(seed, 7))
				c := clusterOf(t, typ, string(text))
				c.Fault = func(goldentest.PeerCall) error {
					if random.IntN(10) == 0 {
						return errors.New("connect failed")
					}
					return nil
				}
				calls := calltest.New(typ, seed)
				for n := range 150 {
					if seed == 2 && n%50 == 49 && name != "lof_euclid_lsh" { // which numbers rows again when it is loaded
						c.Checkpoint()
					}
					route(c, random, calls.Update())
					if random.IntN(20) == 0 {
						c.Ring.Add(1)
					}
					if random.IntN(20) == 0 {
						c.Mix()
					}
				}
				for i, e := range c.Engines {
					again := c.Replay(t, i)
					want, got := goldentest.Listed(t, e.Pack(nil)), goldentest.Listed(t, again.Pack(nil))
					goldentest.SamePrepared(t, "model", want, got, goldentest.AsIs, 1e-7*float64(seed/2), func(v goldentest.Value) goldentest.Value {
						if name == "tails" {
							return v.(goldentest.List)[0].(goldentest.List)[0] // without the next id, which clusters ignore
						}
						return v
					})
					if string(engine.AppendState(nil, e)) != string(engine.AppendState(nil, again)) {
						t.Error("the state differs")
					}
					if t.Failed() {
						t.Fatalf("seed %d, node %d", seed, i)
					}
				}
			}
		})
	}
}
