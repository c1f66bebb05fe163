package join

import (
	"cmp"
	"context"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// EventTime returns the time that the row of an event has in a column.
func (o Options) EventTime(rows *dataset.Reader, row dataset.Row, column string) (at int64, found bool) {
	return o.timeIn(rows, row, column, o.eventNotation)
}

// OutcomeTime is like EventTime for an outcome.
func (o Options) OutcomeTime(rows *dataset.Reader, row dataset.Row, column string) (at int64, found bool) {
	return o.timeIn(rows, row, column, o.outcomeNotation)
}

func (o Options) timeIn(rows *dataset.Reader, row dataset.Row, column string, inferred cell.DateNotation) (at int64, found bool) {
	v := valueIn(rows, row, column)
	if v == nil {
		return 0, false
	}

	t, found := dates.Time(v, cmp.Or(o.Dates.For(column, int(v.Column)), inferred))
	if x, number := numberIn(v); number && !found {
		t, found = cell.UnixTime(x)
	}
	return t.UnixMilli(), found
}

func numberIn(v *dataset.Value) (float64, bool) {
	if v.Kind == dataset.Number {
		return v.Number, true
	}
	return cell.Point.Parse(v.Text)
}

// TimeAdvice returns a further sentence for the error that a row has no time in a column, or "".
func TimeAdvice(rows *dataset.Reader, row dataset.Row, column string) string {
	if value, _ := text(rows, row, column); dates.Is(value) {
		return ". " + dates.Advice
	}
	return ""
}

// WithNotations returns the options with the notations that the files prove for the columns of --time. input is how to read the events.
func (o Options) WithNotations(ctx context.Context, events []string, input dataset.Options) Options {
	notations := dates.Notations([]*dates.Evidence{
		examine(ctx, events, input, o.Time.Event),
		examine(ctx, []string{o.Outcomes}, o.outcomesInput(input), o.Time.Outcome),
	})
	o.eventNotation, o.outcomeNotation = notations[0], notations[1]
	return o
}

// examine returns the evidence in a column of some files, if they can be read twice. It leaves errors to the second reading.
func examine(ctx context.Context, files []string, input dataset.Options, column string) *dates.Evidence {
	e := new(dates.Evidence)
	if column == "" || !rereadable(files...) {
		return e
	}
	t, err := table.OpenAll(ctx, files, nil, input, table.Ahead{Bytes: 1}, nil)
	if err != nil {
		return e
	}
	defer t.Close()

	const enough = 10000 // rows that suffice to show that no notation is needed
	rows := 0
	for row, err := range t.All {
		if err != nil || rows == enough && !e.NeedsOrder() {
			break
		}
		rows++
		if v := valueIn(t.Reader, row, column); v != nil {
			e.Add(v.Text)
		}
	}
	return e
}
