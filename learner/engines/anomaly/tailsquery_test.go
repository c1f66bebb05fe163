package anomaly

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

const thirdTailsConfig = `{"edition":3,"method":"tails"}`

// Without any MIX, each server answers a query with the score that add gives next.
func TestQueriesGoToTheOwner(t *testing.T) {
	cluster, nodes := cluster(t, thirdTailsConfig, 3)
	cluster.RingOrder = func(string) []int { return []int{1, 2, 0} }
	for i, value := range series(500) {
		asked := nodes[i%3].score(value)
		explained := nodes[(i+1)%3].must("explain", x(value)).(goldentest.List)[0]
		if _, added := nodes[(i+2)%3].add(value); asked != added || explained != added {
			t.Fatalf("point %d scores %v with calc_score, %v with explain, and %v with add", i, asked, explained, added)
		}
	}
}
