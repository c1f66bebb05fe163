package lshindex

import (
	"fmt"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Searching, packing and Diff may be concurrent.
func TestReadersShare(t *testing.T) {
	x := small()
	var s signature.Query
	for i := range 50 {
		x.set(t, fmt.Sprint(i), float64(i), &s)
	}
	x.Remove([]byte("7"))
	x.set(t, "7", 30, &s)
	want := x.ranking(x.Nearest(&s, 5, nil))
	x.Remove([]byte("none"))
	var readers sync.WaitGroup
	readers.Go(func() {
		for range 20 {
			x.Diff(nil)
		}
	})
	for range 3 {
		readers.Go(func() {
			var s signature.Query
			for range 50 {
				x.Hash(vector(30), &s)
				if got := x.ranking(x.Nearest(&s, 5, nil)); got != want {
					t.Errorf("found %s, want %s", got, want)
				}
				x.NearestTo(3, 4, nil)
				x.Pack(nil)
			}
		})
	}
	readers.Wait()
}
