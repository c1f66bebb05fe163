package weight

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// Texts have 30 words, whose frequencies fall with their ranks.
func BenchmarkGoalWeightGrowth(b *testing.B) {
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 1, 1_000_000)
	calls := make([][]byte, 100_000)
	for i := range calls {
		var text strings.Builder
		for range 30 {
			fmt.Fprint(&text, "Word", zipf.Uint64(), " ")
		}
		calls[i] = goldentest.Append(nil, goldentest.List{goldentest.List{goldentest.List{goldentest.List{"text", text.String()}}}})
	}
	run := func(calls [][]byte) func(int) {
		return func(int) {
			call := goldentest.InProcess(goldentest.Build(b, New, `{"edition": 2, "converter": "auto"}`, goldentest.Env(false)))
			for _, params := range calls {
				if _, err := call("update", params); err != nil {
					b.Fatal(err)
				}
			}
		}
	}
	goal.Ratio(b, "weight: time for 100,000 texts / for 10,000", 3, run(calls[:10_000]), run(calls), 15)
}
