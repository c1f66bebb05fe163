package arrival

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// tableCalls returns the arguments of train for some rows, each with ten more numbers and five more categories.
func tableCalls(r *rand.Rand, rows []row) (calls [][]byte) {
	for part := range slices.Chunk(rows, callRows) {
		var examples [][]byte
		for _, x := range part {
			var d datum.Datum
			d.AddString("group", x.group)
			d.AddNum("x", x.x)
			for i := range 10 {
				d.AddNum(fmt.Sprint("n", i), r.NormFloat64())
			}
			for i := range 5 {
				d.AddString(fmt.Sprint("c", i), fmt.Sprint("v", r.IntN(20)))
			}
			examples = append(examples, array(x.head(), d.Append(nil)))
		}
		calls = append(calls, array(array(examples...)))
	}
	return calls
}

// cpuTime returns that of the process in nanoseconds.
func cpuTime(b *testing.B) int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return usage.Utime.Nano() + usage.Stime.Nano()
}

// BenchmarkTrain reports the CPU time in which a new model learns a row, if rows are shuffled or come in bursts.
func BenchmarkTrain(b *testing.B) {
	const n = 100_000
	for _, typ := range []string{classifier, regression} {
		factory, _ := engines.Lookup(typ)
		r := rand.New(rand.NewPCG(1, 1))
		rows := generate(r, n, sources[typ])
		shuffled := tableCalls(r, rows)
		for day := range slices.Chunk(rows, dayRows) {
			slices.SortStableFunc(day, byOutcome)
		}
		for order, calls := range map[string][][]byte{"shuffled": shuffled, "bursts": tableCalls(r, rows)} {
			for _, config := range []string{recommended, linear} {
				b.Run(fmt.Sprintf("%s/%s/linear=%v", order, typ, config == linear), func(b *testing.B) {
					before := cpuTime(b)
					for b.Loop() {
						call := goldentest.InProcess(goldentest.Build(b, factory, config, goldentest.Env(false)))
						for _, args := range calls {
							if _, err := call("train", args); err != nil {
								b.Fatal(err)
							}
						}
					}
					b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N*n), "ns/row")
				})
			}
		}
	}
}
