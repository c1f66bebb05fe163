package linear

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Both formats contain the same entries.
func TestCompactDiff(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		variance := rapid.Bool().Draw(rt, "variance")
		var tables []*Linear
		for range rapid.IntRange(1, 3).Draw(rt, "tables") {
			table := NewLinear(Options{Shared: true, Variance: variance})
			for range rapid.IntRange(0, 20).Draw(rt, "entries") {
				key := rapid.StringOfN(rapid.RuneFrom([]rune("ab")), 0, 6, -1).Draw(rt, "key")
				label := rapid.SampledFrom([]string{"", "a", "b"}).Draw(rt, "label")
				addTo(table, label, key, rapid.Float64Range(-1e50, 1e50).Draw(rt, "weight"))
			}
			tables = append(tables, table)
		}
		folds := [2]engine.Fold{tables[0].NewFold(), tables[0].NewFold()}
		for _, table := range tables {
			original, compact := table.Diff(nil), table.AppendCompact(nil)
			if got, want := show(rt, compact), show(rt, original); got != want {
				rt.Fatalf("the compact diff is\n%s, want\n%s", got, want)
			}
			for i, diff := range [2][]byte{original, compact} {
				r := mpack.NewReader(diff)
				if err := folds[i].Add(&r); err != nil {
					rt.Fatal(err)
				}
			}
		}
		original, compact := folds[0].Append(nil), folds[1].(engine.Compact).AppendCompact(nil)
		if got, want := folds[1].Append(nil), original; !slices.Equal(got, want) {
			rt.Fatalf("the result of compact diffs is\n%s, want\n%s", show(rt, got), show(rt, want))
		}
		for _, mixed := range [2][]byte{original, compact} {
			table := NewLinear(Options{Shared: true, Variance: variance})
			if !put(rt, table, mixed) {
				rt.Fatal("refused")
			}
			for key, entries := range parsed(rt, original).all {
				for _, e := range entries {
					l := table.Find([]byte(parsed(rt, original).labels[e.label]))
					if w, _, _ := table.Value(key, l); w != e.value[0] {
						rt.Fatalf("%s has weight %v, want %v", key, w, e.value[0])
					}
				}
			}
		}
	})
}

func parsed(t fataler, diff []byte) *linearDiff {
	r := mpack.NewReader(diff)
	d, err := parseDiff(&r)
	if err != nil {
		t.Fatalf("parsing: %v", err)
	}
	return &d
}

// Large diffs are rounded. Servers that receive the result in different formats have the same
// model, and no variance becomes smaller, or even 0.
func TestRounding(t *testing.T) {
	const n = exactEntries + 1
	r := rand.New(rand.NewPCG(1, 2))
	key := func(i int) string { return fmt.Sprint("word", i) }
	tables := make([]*Linear, 3)
	for i := range tables {
		tables[i] = NewLinear(Options{Shared: true, Variance: true})
	}
	learner := tables[0]
	for round := range 3 {
		for i := range n {
			assign(learner, "a", key(i), r.NormFloat64()*math.Exp(10*r.NormFloat64()), math.Pow(0.01*r.Float64(), float64(round+1)))
		}
		want := make([]value, n)
		for i := range want {
			want[i], _ = learner.features.at(learner.find([]byte(key(i)))).get(0)
		}
		fold := learner.NewFold()
		reader := mpack.NewReader(learner.AppendCompact(nil))
		if err := fold.Add(&reader); err != nil {
			t.Fatal(err)
		}
		compact := fold.(engine.Compact).AppendCompact(nil)
		for i, mixed := range [][]byte{compact, compact, fold.Append(nil)} {
			if !put(t, tables[i], mixed) {
				t.Fatal("refused")
			}
		}
		for i, w := range want {
			weight, variance, _ := learner.Value([]byte(key(i)), 0)
			if variance < w.variance || variance > 1.01*w.variance {
				t.Fatalf("round %d: variance %v became %v", round, w.variance, variance)
			}
			if round == 0 && math.Abs(weight-w.weight) > 0.0025*math.Abs(w.weight) {
				t.Fatalf("weight %v became %v", w.weight, weight)
			}
			for _, other := range tables[1:] {
				if a, b, _ := other.Value([]byte(key(i)), 0); a != weight || b != variance {
					t.Fatalf("round %d: one node has %v, %v, another one %v, %v", round, weight, variance, a, b)
				}
			}
		}
	}
}

// BenchmarkFormats compares the formats of diffs: their size, and the time to write and read
// them.
func BenchmarkFormats(b *testing.B) {
	table, _ := large(Options{Shared: true, Variance: true}, 100000)
	for name, write := range map[string]func([]byte) []byte{"original": table.Diff, "compact": table.AppendCompact} {
		b.Run(name, func(b *testing.B) {
			var diff []byte
			for b.Loop() {
				diff = write(diff[:0])
				parsed(b, diff)
			}
			b.ReportMetric(float64(len(diff)), "bytes")
		})
	}
}
