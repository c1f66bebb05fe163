package join

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	_ "github.com/jubatus/jubatus-go/internal/testkit/seeded"
)

// An event gets the label of the earliest outcome in its window, whatever the order of their arrival and whatever earlier
// ones have been forgotten.
func TestFirstOutcomeInTheWindowCounts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := New(Options{On: ParsePair("id"), Label: "y", Otherwise: "none", Within: 10 * time.Second})
		rows := dataset.OpenMessages(nil, dataset.Options{})
		parse := func(id int, label int64) dataset.Row {
			row, _, err := rows.Parse(dataset.Message{Text: fmt.Appendf(nil, `{"id": %d, "y": %d}`, id, label)})
			if err != nil {
				t.Fatal(err)
			}
			return row
		}
		event, horizon := rapid.Int64Range(0, 60).Draw(t, "event")*1000, rapid.Int64Range(0, 30).Draw(t, "distance")*1000
		from, to := o.Window(event)
		want, kept := to+1, 0
		for _, at := range rapid.SliceOfN(rapid.Int64Range(0, 60), 0, 8).Draw(t, "outcomes") {
			at *= 1000
			id := rapid.IntRange(1, 2).Draw(t, "id")
			if _, err := o.Add(rows, parse(id, at), at); err != nil {
				t.Fatal(err)
			}
			if id == 1 && at >= from {
				want = min(want, at)
			}
			if at >= from-horizon {
				kept++
			}
		}
		o.Forget(from - horizon)
		row := parse(1, -1)
		joined, err := o.Complete(rows, &row, event)
		label, _ := text(rows, row, "y")
		if err != nil || joined != (want <= to) || label != map[bool]string{true: fmt.Sprint(want), false: "none"}[joined] || o.Len() != kept {
			t.Fatalf("got %s of %d outcomes, %v; want %d of %d", label, o.Len(), err, want, kept)
		}
	})
}
