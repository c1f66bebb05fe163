package mix

import (
	"context"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// BenchmarkRound measures a MIX of five servers with small diffs.
func BenchmarkRound(b *testing.B) {
	service := coordtest.NewFake()
	var nodes []brittleNode
	for range 5 {
		e := &brittle{Counts: shared.NewCounts()}
		nodes = append(nodes, brittleNode{startServing(b, service, LinearMixer, e, partSize, direct), e})
	}
	m := nodes[0].mixer.(*linearMixer)
	for b.Loop() {
		nodes[1].learn(b, "label")
		if err := m.mixOnRequest(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
}
