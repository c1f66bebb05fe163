package mix

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

type trailingCounts struct{ *shared.Counts }

func (trailingCounts) Trailing() {}

func mixLedBy(t *testing.T, leader int, nodes [][]engine.Mixable) {
	t.Helper()
	all := newDiffAccumulator(nodes[leader])
	for _, mixables := range nodes {
		if _, err := all.addServerDiff(appendDiffs(mixables, nil, true)); err != nil {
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
}

// Servers with and without a trailing mixable can both lead a MIX, and each update counts once.
func TestTrailingMixables(t *testing.T) {
	old, a, b := newModel("x"), newModel("x"), newModel("x")
	nodes := [][]engine.Mixable{{old[0]}, {a[0], trailingCounts{a[1]}}, {b[0], trailingCounts{b[1]}}}

	for leader, want := range []uint64{1, 2, 2} {
		mixLedBy(t, leader, nodes)
		if old[0].Of([]byte("x")) != 3 || a[1].Of([]byte("X")) != want || b.String() != a.String() {
			t.Errorf("after node %d has led, the models are %v, %v and %v", leader, old, a, b)
		}
	}
}

// signedCounts adds the name of its server to its diffs, as their supplement.
type signedCounts struct {
	*shared.Counts
	name   string
	signed string // the supplement of the last result
}

func (c *signedCounts) AppendSupplement(b []byte) []byte { return mpack.AppendRaw(b, c.name) }

func (c *signedCounts) NewFold() engine.Fold { return &signedFold{Fold: c.Counts.NewFold()} }

func (c *signedCounts) PutSupplemented(diff, supplement *mpack.Reader) (bool, error) {
	c.signed = mpack.Decode(supplement).String()
	return c.Put(diff)
}

type signedFold struct {
	engine.Fold
	names string
}

func (f *signedFold) AddSupplemented(diff, supplement *mpack.Reader) error {
	f.names += mpack.Decode(supplement).String()
	return f.Add(diff)
}

func (f *signedFold) AppendSupplement(b []byte) []byte { return mpack.AppendRaw(b, f.names) }

// A result has a supplement only if all diffs had one, whichever server leads.
func TestSupplements(t *testing.T) {
	for names, want := range map[string]string{"ab": "ab", "ab-": "", "a-b": "", "-ab": ""} { // - knows no supplements
		var nodes [][]engine.Mixable
		for _, name := range names {
			m := newModel("x")
			if name == '-' {
				nodes = append(nodes, []engine.Mixable{m[0], trailingCounts{m[1]}})
			} else {
				nodes = append(nodes, []engine.Mixable{&signedCounts{Counts: m[0], name: string(name)}, trailingCounts{m[1]}})
			}
		}

		mixLedBy(t, 0, nodes)
		for i, mixables := range nodes {
			c, ok := mixables[0].(*signedCounts)
			if ok && (c.signed != want || c.Of([]byte("x")) != uint64(len(nodes))) {
				t.Errorf("node %d of %q has the supplement %q and the count %d", i, names, c.signed, c.Of([]byte("x")))
			}
			if got := mixables[1].(trailingCounts).Of([]byte("X")); got != uint64(len(nodes)) {
				t.Errorf("node %d of %q has the count %d in its trailing mixable", i, names, got)
			}
		}
	}
}
