package classifier

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Each method learns 10,000 labels that share a feature within five seconds.
func BenchmarkGoalManyLabels(b *testing.B) {
	for _, m := range []string{"perceptron", "PA", "PA1", "PA2", "CW", "AROW", "NHERD", "adaptive"} {
		for edition := 1; edition <= 2; edition++ {
			began := time.Now()
			trainLabels(b, edition, m, 10_000)
			goal.Time(b, fmt.Sprint(m, " learns 10,000 labels in edition ", edition), time.Since(began), 5*time.Second)
		}
	}
}

// trainLabels trains a classifier of an edition with one datum under n labels.
func trainLabels(t testing.TB, edition int, method string, n int) {
	parameter := `{"regularization_weight": 1}`
	if method == "perceptron" || method == "PA" || method == "adaptive" {
		parameter = `{}`
	}
	c := newBare(build(t, fmt.Sprintf(`{"edition":%d,"method":%q,"parameter":%s,"converter":%s}`, edition, method, parameter, plainConverter), false))
	var d datum.Datum
	d.AddString("key", "value")
	for i := range n {
		if err := c.do(c.handlers["train"], service.Update, labeled(fmt.Sprint("label", i), &d), 1); err != nil {
			t.Fatal(err)
		}
	}
}

// BenchmarkLabels is per 2,000 labels that share a feature.
func BenchmarkLabels(b *testing.B) {
	for _, m := range []string{"PA", "AROW", "adaptive"} {
		for edition := 1; edition <= 2; edition++ {
			b.Run(fmt.Sprint(m, "/edition=", edition), func(b *testing.B) {
				for b.Loop() {
					trainLabels(b, edition, m, 2000)
				}
			})
		}
	}
}
