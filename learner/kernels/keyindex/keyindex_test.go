package keyindex

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

func TestEqualsMap(t *testing.T) {
	x := New()
	want := map[string]uint32{}
	r := rand.New(rand.NewPCG(3, 4))
	for i := range uint32(5000) {
		key := fmt.Sprint(r.IntN(10000))
		if _, ok := want[key]; !ok {
			x.Add(x.Print([]byte(key)), i)
			want[key] = i
		}
	}
	var lines prefetch.Lines
	for i := range 10000 {
		key := fmt.Sprint(i)
		n, ok := want[key]
		print := x.Print([]byte(key))
		x.Prefetch(&lines, []Print{print, print})
		if got, found := x.Lookup(print); got != n || found != ok {
			t.Fatalf("%s is %d, %v, want %d, %v", key, got, found, n, ok)
		}
	}
}

func BenchmarkLookup(b *testing.B) {
	x := New()
	keys := make([][]byte, 1000)
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "message$word%d@space#bin/bin", i)
		x.Add(x.Print(keys[i]), uint32(i))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if _, ok := x.Lookup(x.Print(keys[i%len(keys)])); !ok {
			b.Fatal("a key is missing")
		}
	}
}
