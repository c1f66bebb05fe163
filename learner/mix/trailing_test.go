package mix

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/shared"
)

type trailingCounts struct{ *shared.Counts }

func (trailingCounts) Trailing() {}

// Nodes with and without a trailing mixable can both lead a MIX, and each update counts once.
func TestTrailingMixables(t *testing.T) {
	old, a, b := newModel("x"), newModel("x"), newModel("x")
	nodes := [][]engine.Mixable{{old[0]}, {a[0], trailingCounts{a[1]}}, {b[0], trailingCounts{b[1]}}}

	for leader, want := range []uint64{1, 2, 2} {
		all := newDiffAccumulator(nodes[leader])
		for _, mixables := range nodes {
			if _, err := all.addNodeDiff(appendDiffs(mixables, nil, true)); err != nil {
				t.Fatal(err)
			}
		}

		result := all.appendTrailingDiffs(appendDiffOrigin(all.append(nil, true), nil, nil))
		for _, mixables := range nodes {
			parts, err := splitDiffByMixable(result, mixables)
			if err != nil {
				t.Fatal(err)
			}
			if accepted, _, err := applyDiffs(mixables, parts); !accepted {
				t.Fatal("the result is refused:", err)
			}
		}
		if old[0].Of([]byte("x")) != 3 || a[1].Of([]byte("X")) != want || b.String() != a.String() {
			t.Errorf("after node %d has led, the models are %v, %v and %v", leader, old, a, b)
		}
	}
}
