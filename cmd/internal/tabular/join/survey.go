package join

import (
	"context"
	"os"
	"sort"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
)

// Survey reads the files with the events in advance, to find the silences of the outcomes. Only all events together show whether
// a gap is too long to be chance. Survey does nothing if a file cannot be read twice, and leaves errors to the second reading.
func (f *Files) Survey(ctx context.Context, events []string, input dataset.Options) {
	o := f.options
	if o.Within == 0 || o.IgnoreSilence || !rereadable(events...) || !rereadable(o.Outcomes) {
		return
	}

	gaps := timelineOf(f.outcomes, o.windowLength())
	var column string
	var all, joined int
	input.Complete = func(rows *dataset.Reader, row *dataset.Row) (err error) {
		if column == "" {
			column, err = o.timeColumn(rows, *row, o.Time.Event, f.time, o.eventNotation)
		}
		id, hasID := text(rows, *row, o.On.Event)
		at, hasTime := o.EventTime(rows, *row, column)
		if err != nil || !hasID || !hasTime {
			return err
		}

		from, to := o.Window(at)
		gaps.pass(period{from, to})
		all++
		if first, found := f.outcomes.firstUnused(f.outcomes.key(id), from); found && first <= to {
			joined++
		}
		return nil
	}

	t, err := table.OpenAll(ctx, events, nil, input, table.Ahead{Bytes: 1}, nil)
	if err != nil {
		return
	}
	defer t.Close()
	for _, err := range t.All {
		if err != nil {
			return
		}
	}
	f.silences, _ = gaps.silences(float64(joined) / float64(max(all, 1)))
}

// rereadable reports whether none of some names is that of a pipe.
func rereadable(names ...string) bool {
	for _, name := range names {
		info, err := os.Stat(name)
		special := err == nil && !info.Mode().IsRegular() && !info.IsDir()
		if special || name == "-" {
			return false
		}
	}
	return true
}

// uncovered reports whether a window reaches into a silence.
func (f *Files) uncovered(window period) bool {
	i := sort.Search(len(f.silences), func(i int) bool { return f.silences[i].to >= window.from })
	return i < len(f.silences) && f.silences[i].overlaps(window)
}

// LeftOut returns how many events have got no label because of a silence.
func (f *Files) LeftOut() int { return f.leftOut }
