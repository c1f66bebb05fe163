package linear

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// large makes a table of n features, each with up to ten labels, and vectors
// of 150 of them.
func large(o Options, n int) (*Linear, []fv.Vector) {
	r := rand.New(rand.NewPCG(1, 2))
	table := NewLinear(o)
	key := func(i int) string { return fmt.Sprintf("message-detagged$word%d@space#bin/bin", i) }
	for l := range 10 {
		table.Register(fmt.Append(nil, "label", l))
	}
	var s Scores
	for i := range n {
		v := vector(key(i), 1.0)
		for range 1 + r.IntN(3) {
			table.Score(v, &s)
			table.Move(v, &s, Label(r.IntN(10)), NoLabel, 1)
		}
	}
	vectors := make([]fv.Vector, 200)
	for i := range vectors {
		for range 150 {
			vectors[i].Append([]byte(key(r.IntN(n))), 1)
		}
	}
	return table, vectors
}

func BenchmarkScore(b *testing.B) {
	for _, n := range []int{2000, 200000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			table, vectors := large(Options{}, n)
			var s Scores
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				table.Score(&vectors[i%len(vectors)], &s)
			}
		})
	}
}

func BenchmarkIntern(b *testing.B) {
	b.ReportAllocs()
	t := newFeatures()
	var key []byte
	for i := 0; b.Loop(); i++ {
		key = fmt.Appendf(key[:0], "message$word%d@space#bin/bin", i)
		t.intern(t.index.Print(key), key)
	}
}

func BenchmarkDiff(b *testing.B) {
	table, vectors := large(Options{Shared: true}, 200000)
	put(b, table, table.Diff(nil))
	var s Scores
	table.Score(&vectors[0], &s)
	table.Move(&vectors[0], &s, 0, NoLabel, 1)
	b.ReportAllocs()
	var out []byte
	for b.Loop() {
		out = table.Diff(out[:0])
	}
}

// Each of the following benchmarks compares an optimization with the
// straightforward implementation.

// BenchmarkPrefetch looks up features in a table that is larger than the caches.
func BenchmarkPrefetch(b *testing.B) {
	table, vectors := large(Options{}, 200000)
	var s Scores
	table.Score(&vectors[0], &s)
	b.Run("prefetched=true", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			table.Score(&vectors[i%len(vectors)], &s)
		}
	})
	b.Run("prefetched=false", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			v := &vectors[i%len(vectors)]
			clear(s.sums)
			for j := range v.Len() {
				s.features[j] = table.find(v.Key(j))
			}
			table.score(v, &s, 0, v.Len())
		}
	})
}

// BenchmarkIndex looks up keys by their fingerprints, and in a map.
func BenchmarkIndex(b *testing.B) {
	table, vectors := large(Options{}, 200000)
	numbers := map[string]number{}
	for n, f := range table.features.all() {
		numbers[f.key] = n
	}
	run := func(name string, find func(key []byte) number) {
		b.Run(name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				v := &vectors[i/150%len(vectors)]
				if find(v.Key(i%150)) == unknown {
					b.Fatal("a key is missing")
				}
			}
		})
	}
	run("fingerprints", table.find)
	run("map", func(key []byte) number { return numbers[string(key)] })
}

// BenchmarkSameKeys scores vectors that have the same keys as the one before,
// as data of numbers do.
func BenchmarkSameKeys(b *testing.B) {
	table := NewLinear(Options{})
	var v fv.Vector
	for i := range 64 {
		v.Append(fmt.Appendf(nil, "pixel%d@num", i), float64(i))
	}
	var s Scores
	table.Score(&v, &s)
	y, _ := table.Register([]byte("y"))
	table.Move(&v, &s, y, NoLabel, 1)
	for _, remembered := range []bool{true, false} {
		b.Run(fmt.Sprint("remembered=", remembered), func(b *testing.B) {
			for b.Loop() {
				if !remembered {
					s.epoch = nil
				}
				table.Score(&v, &s)
			}
		})
	}
}

// BenchmarkSharedLabels scores with features that share their list of labels,
// and with lists of their own.
func BenchmarkSharedLabels(b *testing.B) {
	table, vectors := large(Options{}, 200000)
	for _, shared := range []bool{true, false} {
		for _, f := range table.features.all() {
			for l := range Label(10) {
				table.entry(f, l)
			}
			if !shared {
				f.labels = slices.Clone(f.labels)
			}
		}
		b.Run(fmt.Sprint("shared=", shared), func(b *testing.B) {
			var s Scores
			for i := 0; b.Loop(); i++ {
				table.Score(&vectors[i%len(vectors)], &s)
			}
		})
	}
}
