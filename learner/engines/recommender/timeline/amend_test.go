package timeline

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// The history hovers around the length at which its norm is kept differently, and its first items arrive as a sorted table.
func TestAmendingEqualsReplacing(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	amended, replaced := New(false), New(false)
	row := map[string]float64{}
	for i := range 1200 {
		rating := Rating{fmt.Sprint(i), 1}
		if i >= shortHistory {
			rating = Rating{fmt.Sprint(r.IntN(shortHistory * 5 / 4)), []float64{0, 1, -2, 0.1, 1e7}[r.IntN(5)]}
		}
		row[rating.Item] = rating.Value

		// Every third record counts as a repeated one.
		e := Event{User: "guest", Ratings: []Rating{rating}, Source: "topic", Offset: uint64(i * 2 / 3), Owned: true, Originals: len(row)}
		replaced.Learn(e, maps.All(row))
		if amended.Amends(e) != (i > 0) {
			t.Fatalf("event %d: Amends is %v", i, amended.Amends(e))
		}
		if i == 0 {
			amended.Learn(e, maps.All(row))
		} else {
			amended.Learn(e, nil)
		}
		if !slices.Equal(amended.norms, replaced.norms) {
			t.Fatalf("event %d: the norm is %v, want %v", i, amended.norms, replaced.norms)
		}
	}

	if !bytes.Equal(amended.Pack(nil), replaced.Pack(nil)) || amended.Bytes() != replaced.Bytes() {
		t.Fatal("the timelines differ")
	}
	got, want := amended.find("guest"), replaced.find("guest")
	for i, e := range got.entries {
		if e.step-got.entries[0].step != want.entries[i].step || got.ratingAt(i) != row[amended.Name(e.item)] {
			t.Fatalf("entry %d is %+v, want %+v", i, e, want.entries[i])
		}
	}
}
