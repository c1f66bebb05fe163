package learner

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The model is too large only if a garbage collection does not help.
func TestGrowth(t *testing.T) {
	for _, test := range []struct {
		name          string
		before, after heap
		collections   int
		full          bool
	}{
		{"small", heap{live: 10, all: 90}, heap{}, 0, false},
		{"garbage", heap{live: 10, all: 100}, heap{live: 60, all: 61}, 1, false},
		{"large", heap{live: 10, all: 100}, heap{live: 100, all: 101}, 1, true},
		{"smaller again", heap{live: 120, all: 120}, heap{live: 10, all: 10}, 1, false},
	} {
		g := growth{max: 100}
		now, collections := test.before, 0
		g.check(func() heap { return now }, func() { now = test.after; collections++ })
		if collections != test.collections || (g.refuse() != nil) != test.full {
			t.Errorf("%s: %d collections, %v", test.name, collections, g.refuse())
		}
	}
}

// Garbage collections take only a small part of the time.
func TestGrowthCollections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := growth{max: 100}
		collections := 0
		for range 1000 {
			g.check(func() heap { return heap{live: 100, all: 100} }, func() {
				collections++
				time.Sleep(10 * time.Millisecond)
			})
		}
		if collections > 2 {
			t.Errorf("%d collections", collections)
		}
		// When nothing has changed, there are none at all.
		time.Sleep(collectionShare * g.last.took)
		read := func() heap { return heap{live: 100, all: 100} }
		collections = 0
		if g.check(read, func() { collections++ }); collections != 0 {
			t.Error("a collection although nothing has changed")
		}
		g.shrunk.Store(true)
		if g.check(read, func() { collections++ }); collections != 1 {
			t.Error("no collection after data were deleted")
		}
		if err := g.refuse(); err == nil || !strings.Contains(err.Error(), "--max_model") {
			t.Error(err)
		}
	})
}
