package join

import (
	"context"
	"fmt"
	"os"
	"sort"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// survey reads the files with the events in advance, and returns the silences of the outcomes in order. Only all events together
// show whether a gap is too long to be chance. survey leaves errors to the second reading.
func (f *Files) survey(ctx context.Context, events []string, input dataset.Options) []period {
	o := f.options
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
		return nil
	}
	defer t.Close()
	for _, err := range t.All {
		if err != nil {
			break
		}
	}

	// A test file may lie wholly in a silence, so the share from the training files applies to it, too.
	f.share = max(f.share, float64(joined)/float64(max(all, 1)))
	silences, _ := gaps.silences(f.share)
	return silences
}

// rereadable reports whether all named files can be read twice, which pipes cannot.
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

// firstOverlap returns the first of some ordered silences that a window reaches into.
func firstOverlap(silences []period, window period) (_ period, found bool) {
	i := sort.Search(len(silences), func(i int) bool { return silences[i].to >= window.from })
	if i == len(silences) {
		return period{}, false
	}
	return silences[i], silences[i].overlaps(window)
}

// Uncovered returns why events have been left out because their outcomes could not be seen, or nil if none have.
func (f *Files) Uncovered() error {
	if f.leftOut == 0 {
		return nil
	}
	return fmt.Errorf("%s has no outcomes %s. %s events of such periods are left out; --ignore-silence learns them",
		f.options.Outcomes, f.silence, display.Count(f.leftOut))
}

// CheckPipes returns an error if the events that have come from a pipe so far show a silence. A pipe cannot be surveyed, so
// these events have got the label Otherwise.
func (f *Files) CheckPipes() error {
	silences, _ := f.piped.silences(f.shareSoFar())
	if len(silences) == 0 {
		return nil
	}
	return fmt.Errorf("%s has no outcomes %s, so the labels of that period's events are unknown. To leave them out, read the events "+
		"from a file instead of a pipe. If they really had no outcomes, add --ignore-silence", f.options.Outcomes, silences[0])
}

// passPiped counts an event from a pipe. It fails as soon as its gap is a silence, because a server learns such events at once.
func (f *Files) passPiped(window period) error {
	f.piped.pass(window)
	if !f.piped.runs[f.piped.find(window.from)].endsInSilence(f.shareSoFar()) {
		return nil
	}
	return f.CheckPipes()
}

// shareSoFar returns the share of events that are expected to have an outcome.
func (f *Files) shareSoFar() float64 {
	return max(f.share, float64(f.joined)/float64(max(f.events, 1)))
}
