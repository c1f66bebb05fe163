package fv

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Each of these benchmarks compares an optimization with the straightforward
// implementation.

func randomWords(n int) [][]byte {
	list := make([][]byte, n)
	for i := range list {
		list[i] = fmt.Appendf(nil, "word%d", i*7919%(n*2/3)) // a third occurs twice
	}
	return list
}

func BenchmarkNumCache(b *testing.B) {
	c := mustCompile(b, `{"num_rules": [{"key": "*", "type": "num"}]}`)
	var d datum.Datum
	for i := range 64 {
		d.AddNum(fmt.Sprintf("pixel%d", i), float64(i)+0.5)
	}
	for _, cached := range []bool{true, false} {
		b.Run(fmt.Sprint("cached=", cached), func(b *testing.B) {
			var v Vector
			var s scratch
			for b.Loop() {
				if !cached {
					s.numCache.nums = nil
				}
				v.Reset()
				if err := c.addNums(&d, &v, &s); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkScratch(b *testing.B) {
	c := mustCompile(b, `{"string_rules": [{"key": "*", "type": "space", "sample_weight": "tf", "global_weight": "bin"}]}`)
	var d datum.Datum
	d.AddString("text", string(slices.Concat(randomWords(30)...)))
	for _, reused := range []bool{true, false} {
		b.Run(fmt.Sprint("reused=", reused), func(b *testing.B) {
			var v Vector
			b.ReportAllocs()
			for b.Loop() {
				if !reused {
					c.scratch.Get()
				}
				if err := c.Convert(&d, &v); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkSortMerge compares the order of the last vector with sorting again,
// and that with the standard library.
func BenchmarkSortMerge(b *testing.B) {
	for _, kind := range []struct{ name, prefix string }{{"numbers", "pixel"}, {"strings", "profile/attribute/number"}} {
		var features Vector
		for i := range 64 {
			features.Append(fmt.Appendf(nil, "%s%d@num", kind.prefix, i*7%64), 1)
		}
		v := Vector{keys: features.keys}
		run := func(name string, sort func()) {
			b.Run(kind.name+"/"+name, func(b *testing.B) {
				for b.Loop() {
					v.features = append(v.features[:0], features.features...)
					sort()
				}
			})
		}
		run("as-before", v.SortMerge)
		run("sort", func() { v.order = v.order[:0]; v.SortMerge() })
		run("slices", func() {
			slices.SortStableFunc(v.features, func(a, b feature) int { return slices.Compare(v.key(a), v.key(b)) })
		})
	}
}

// BenchmarkKeyTable is one garbage collection while there are a million keys.
func BenchmarkKeyTable(b *testing.B) {
	const keys = 1e6
	b.Run("keyTable", func(b *testing.B) {
		var t keyTable
		for i := range int(keys) {
			key := fmt.Append(nil, "word", i)
			t.intern(key, hashKey(key))
		}
		for b.Loop() {
			runtime.GC()
		}
		runtime.KeepAlive(&t)
	})
	b.Run("map", func(b *testing.B) {
		t := map[string]uint32{}
		for i := range uint32(keys) {
			t[fmt.Sprint("word", i)] = i
		}
		for b.Loop() {
			runtime.GC()
		}
		runtime.KeepAlive(t)
	})
}

func BenchmarkTokenCounter(b *testing.B) {
	list := randomWords(80)
	b.Run("tokenCounter", func(b *testing.B) {
		var t tokenCounter
		for b.Loop() {
			t.reset()
			for _, w := range list {
				t.add(w)
			}
		}
	})
	b.Run("map", func(b *testing.B) {
		t := map[string]float64{}
		for b.Loop() {
			clear(t)
			for _, w := range list {
				t[string(w)]++
			}
		}
	})
}

func BenchmarkResolver(b *testing.B) {
	c := mustCompile(b, `{"string_rules": [{"key": "profile/*", "type": "str", "sample_weight": "bin", "global_weight": "bin", "except": "/[0-9]3$/"}]}`)
	key := []byte("profile/" + strings.Repeat("x", 20))
	b.Run("cached", func(b *testing.B) {
		for b.Loop() {
			c.strings.resolve(key, nil)
		}
	})
	b.Run("match", func(b *testing.B) {
		for b.Loop() {
			c.strings.match(key, nil)
		}
	})
}
