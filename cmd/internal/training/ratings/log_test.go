package ratings

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// calls records each update as its user and its items.
type calls []string

func (c *calls) UpdateRow(_ context.Context, user string, d client.Datum) error {
	*c = append(*c, user+strings.Join(slices.Sorted(maps.Keys(d)), ""))
	return nil
}

// Each row has a letter for its user and for its item, and optionally a digit for its time.
func TestEventsOfATable(t *testing.T) {
	for _, c := range []struct{ rows, events, unordered string }{
		{"Bx By Ax Bz", "Bx By Ax Bz", ""},
		{"Bx1 By1 Bx1 Bx2 Ax2", "Bxy Bx Ax", ""},
		{"Bx By Bx Ax", "Ax Bxy Bx", "grouped by user"},
		{"Bx Ax By Ay", "Axy Bxy", "grouped by item"},
	} {
		var all []Rating
		for row := range strings.FieldsSeq(c.rows) {
			r := Rating{row[:1], row[1:2], 1, math.NaN()}
			if len(row) > 2 {
				r.Time = float64(row[2])
			}
			all = append(all, r)
		}

		var got calls
		l := logOf(all)
		err := l.Teach(t.Context(), &got, func() {})
		if l.Unordered != "" { // its users may come in any order
			slices.SortStableFunc(got, func(a, b string) int { return strings.Compare(a[:1], b[:1]) })
		}
		if err != nil || strings.Join(got, " ") != c.events || l.Unordered != c.unordered {
			t.Errorf("%+v: got %v, %q, %v", c, got, l.Unordered, err)
		}
	}
}

func TestAWithdrawnRatingMakesNoTest(t *testing.T) {
	l := Log{Ratings: []Rating{{"ann", "tea", 1, 1}, {"ann", "pot", 1, 2}, {"ann", "jam", 1, 3}, {"ann", "jam", 0, 4}}}
	if held := l.HoldOut(0.5, false); held.Random == "" {
		t.Errorf("got the last rows, %v, want a random sample", held.Set)
	}
}
