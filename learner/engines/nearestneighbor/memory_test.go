package nearestneighbor

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// A row takes at most twice the bytes of its signature, norm and id, however
// many there are.
func TestMemory(t *testing.T) {
	need.NoRace(t, "the detector takes memory, too")
	need.CI(t)
	var d datum.Datum
	d.AddNum("x", 1)
	body := d.Append(nil)
	const idBytes = 7
	for _, m := range []struct {
		method string
		row    int // bytes of a signature and a norm
	}{{"lsh", 8}, {"minhash", 8}, {"euclid_lsh", 16}} {
		c := &bare{handlers: build(t, m.method, `{"hash_num":64}`).Handlers()}
		set := func(i int) {
			c.do(t, "set_row", service.Update, append(mpack.AppendRaw(nil, fmt.Sprintf("r%0*d", idBytes-1, i)), body...), 2)
		}
		set(0)
		before := heap()
		n := 1
		for _, upTo := range []int{65_000, 80_000, 100_000, 135_000, 200_000} {
			for ; n < upTo; n++ {
				set(n)
			}
			got, limit := float64(heap()-before)/float64(n), float64(2*(m.row+idBytes))
			t.Logf("%s: %.1f bytes for each of %d rows", m.method, got, n)
			if got > limit {
				t.Errorf("%s: %.1f bytes for each of %d rows, want %.0f at most", m.method, got, n, limit)
			}
		}
		runtime.KeepAlive(c)
	}
}

// A million rows of 128 numbers fit into 1 GB, half of which the garbage collector needs.
func TestMemoryOfVectors(t *testing.T) {
	need.NoRace(t, "the detector takes memory, too")
	need.CI(t)
	for edition := 1; edition <= 2; edition++ {
		config := fmt.Sprintf(`{"edition":%d,"method":"euclid","converter":%s}`, edition, numbers)
		got := bytesPerVector(t, &bare{handlers: goldentest.Build(t, New, config, goldentest.Env(true)).Handlers()})
		t.Logf("edition %d: %d bytes for each row", edition, got)
		if got > 500 {
			t.Errorf("edition %d: %d bytes for each row, want 500 at most", edition, got)
		}
	}
}

func bytesPerVector(t *testing.T, c *bare) uint64 {
	r := rand.New(rand.NewPCG(1, 2))
	before := heap()
	const n = 20_000
	for i := range n {
		var d datum.Datum
		for j := range 128 {
			d.AddNum(fmt.Sprint("num", j), r.NormFloat64())
		}
		c.do(t, "set_row", service.Update, d.Append(mpack.AppendRaw(nil, fmt.Sprintf("r%06d", i))), 2)
	}
	defer runtime.KeepAlive(c)
	return (heap() - before) / n
}

func heap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // what pools held
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
