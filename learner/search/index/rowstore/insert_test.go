package rowstore

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// Each value is the time at which it was set.
func TestALongRowKeepsItsValuesAndTimes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	s := New()
	want := map[string]float64{}
	merge := func(id string, now, features int) {
		var v fv.Vector
		for range features {
			name := fmt.Sprint(r.IntN(300))
			v.AppendString(name, float64(now))
			want[name] = float64(now)
		}
		s.SetTime(uint64(now))
		s.Merge([]byte(id), &v)
	}

	merge("other", 1, 300)
	clear(want)
	merge("long", 2, 100)
	for now := 3; now < 100; now++ {
		merge("long", now, 2)
	}

	row, _ := s.Row([]byte("long"))
	times, _ := s.Times([]byte("long"))
	if len(row) != len(want) {
		t.Fatalf("got %d features, want %d", len(row), len(want))
	}
	for i, e := range row {
		if x := want[s.Name(e.Feature)]; e.Value != x || times.At(i) != uint64(x) {
			t.Errorf("got %v at the time %d, want %v", e.Value, times.At(i), x)
		}
	}
}
