package classifier

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// clicks makes n calls to train, each with a hundred rows of 13 numbers and 26 categories.
func clicks(n int) (train [][]byte) {
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		call := mpack.AppendArrayHeader(nil, 100)
		for range 100 {
			var d datum.Datum
			for i := range 13 {
				d.AddNum(fmt.Sprint("n", i), math.Round(1000*r.NormFloat64())/1000)
			}
			for i := range 26 {
				d.AddString(fmt.Sprint("c", i), fmt.Sprint("v", int(math.Mod(math.Pow(1-r.Float64(), -2), 10000))))
			}
			call = d.Append(mpack.AppendRaw(mpack.AppendArrayHeader(call, 2), fmt.Sprint(d.Nums[0].Value+r.NormFloat64() > 1)))
		}
		train = append(train, call)
	}
	return train
}

// BenchmarkClicks reports the time in which a new model learns a row of a click log.
func BenchmarkClicks(b *testing.B) {
	train := clicks(1000)
	for _, linear := range []bool{true, false} {
		for edition := 2; edition <= 3; edition++ {
			b.Run(fmt.Sprintf("linear=%v/edition=%d", linear, edition), func(b *testing.B) {
				for b.Loop() {
					trainer(b, fmt.Sprintf(`{"edition":%d,"method":"adaptive","parameter":{"linear":%v}}`, edition, linear), train, len(train))(0)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(100*b.N*len(train)), "ns/row")
			})
		}
	}
}
