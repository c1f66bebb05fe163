package evaluation

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

func BenchmarkAnswers(b *testing.B) {
	a := NewAnswers(engine.Env{Now: time.Now})
	scores := []float64{0.1, -0.3, 0.25, -0.7, -0.2, 1.1, -0.13, -0.5, 0.01, -0.33}
	var labels [10][]byte
	for i := range labels {
		labels[i] = fmt.Append(nil, "label", i)
	}
	for _, share := range []int{0, 50, 100} {
		b.Run(fmt.Sprint("wrong=", share), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				label := i % 10
				right := i%100 >= share
				x := Answer{Right: right, Loss: Loss(scores, 1.1, scores[label], true)}
				if !right {
					x.Label = a.names[(label+i)%len(a.names)]
				}
				a.Add(labels[label], x)
			}
		})
	}
	b.Run("loss", func(b *testing.B) {
		for b.Loop() {
			Loss(scores, 1.1, 0.25, true)
		}
	})
}
