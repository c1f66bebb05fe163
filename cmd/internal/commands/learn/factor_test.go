package learn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// predict prints the probabilities that the same weights give with "probabilities": true.
func TestPredictAppliesFactor(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	table := repeat("text,y", 600, func(int) string {
		k := r.IntN(20)
		return fmt.Sprintf("k%dx%d w%d w%d,q%d", k, r.IntN(4), r.IntN(30), r.IntN(30), k)
	})
	const converter = `"converter": {"string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]}`
	for _, start := range []string{`"edition": 2`, `"edition": 3, ` + converter} {
		folder(t, map[string]string{"t.csv": table, "odds.conf": `{` + start + `, "method": "adaptive", "parameter": {"probabilities": false}}`,
			"shares.conf": `{` + start + `, "method": "adaptive", "parameter": {"probabilities": true}}`})
		resultOf(t, "", "t.csv", "--label", "y", "--config", "odds.conf", "--out", "odds")
		resultOf(t, "", "t.csv", "--label", "y", "--config", "shares.conf", "--out", "shares")
		got, stderr := predicted(t, "", "odds.jubatus", "t.csv")
		want, _ := predicted(t, "", "shares.jubatus", "t.csv")
		for i := 1; i < len(want); i++ {
			a, _ := strconv.ParseFloat(got[i][3], 64)
			if b, err := strconv.ParseFloat(want[i][3], 64); err != nil || math.Abs(a-b) > 1e-5 || strings.Contains(stderr, "warning") {
				t.Fatalf("%s: %q, want %q\n%s", start, got[i], want[i], stderr)
			}
		}
	}
}
