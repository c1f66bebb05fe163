package classifier

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/service"
)

// Each method learns 10,000 labels that share a feature within five seconds.
func BenchmarkGoalManyLabels(b *testing.B) {
	for _, m := range []string{"perceptron", "PA", "PA1", "PA2", "CW", "AROW", "NHERD", "adaptive"} {
		began := time.Now()
		trainLabels(b, m, 10_000)
		goal.Time(b, m+" learns 10,000 labels", time.Since(began), 5*time.Second)
	}
}

// trainLabels trains a classifier with one datum under n labels.
func trainLabels(t testing.TB, method string, n int) {
	parameter := `{"regularization_weight": 1}`
	if method == "perceptron" || method == "PA" || method == "adaptive" {
		parameter = `{}`
	}
	c := newBare(build(t, fmt.Sprintf(`{"method":%q,"parameter":%s,"converter":%s}`, method, parameter, plainConverter), false))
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
		b.Run(m, func(b *testing.B) {
			for b.Loop() {
				trainLabels(b, m, 2000)
			}
		})
	}
}
