package linear

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// The listing is the same whether or not it is computed after each change.
func TestListingOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		known, fresh := newRegistry(), newRegistry()
		for i := range rapid.IntRange(1, 300).Draw(t, "labels") {
			name := fmt.Sprint(rapid.IntRange(0, 1e6).Draw(t, "name"))
			if l, ok := known.byName[name]; ok {
				known.remove(l)
				fresh.remove(l)
				continue
			}
			known.add(name)
			fresh.add(name)
			if rapid.IntRange(0, 9).Draw(t, "list") > 0 {
				known.list()
			}
			fresh.listing.Store(nil)
			if i%10 == 0 && !slices.Equal(known.list(), fresh.list()) {
				t.Fatalf("after %d changes: %v, want %v", i, known.list(), fresh.list())
			}
		}
	})
}

// Weights stay where they belong when labels are inserted among them.
func TestInsertLabels(t *testing.T) {
	for _, variance := range []bool{false, true} {
		table := NewLinear(Options{Variance: variance})
		var w weights
		want := map[Label]value{}
		for i := range 3 * manyLabels {
			l := Label(i * 7919 % 1009)
			v := value{weight: float64(i)}
			if variance {
				v.variance = float64(-i)
			}
			table.set(&w, l, v)
			want[l] = v
		}
		for l, v := range want {
			if got, ok := w.get(l); !ok || got != v {
				t.Fatalf("label %d: %v, %t, want %v", l, got, ok, v)
			}
		}
		if len(w.labels) != len(want) {
			t.Errorf("%d labels, want %d", len(w.labels), len(want))
		}
	}
}
