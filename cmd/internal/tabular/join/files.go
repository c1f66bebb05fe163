package join

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Files joins the rows of files, whose times are in columns. All outcomes are in memory.
type Files struct {
	options  Options
	outcomes *store
	timeline *timeline
	time     string // The outcomes' column with times, or "".
	ids      int    // The number of different ids among the outcomes.
	events   int
	joined   int      // The events that had an outcome.
	lacking  int      // The events without an id or a time.
	leftOut  int      // The events whose windows reach into the silences.
	silences []period // In order. Survey finds them.
	warnings []string
}

// ReadFile reads the file with the outcomes. input is how to read the file with the events.
func ReadFile(ctx context.Context, o Options, input dataset.Options) (*Files, error) {
	t, err := table.Open(ctx, o.Outcomes, nil, o.outcomesInput(input), table.Ahead{Bytes: 1}, nil)
	if err != nil {
		return nil, err
	}
	defer t.Close()

	f := &Files{options: o, outcomes: newStore()}
	if f.time, err = o.timeColumn(t.Reader, t.First.At(0), o.Time.Outcome, "", o.outcomeNotation); err != nil {
		return nil, fmt.Errorf("%s: %w", t.Name, err)
	}
	if f.time == "" && o.Within > 0 {
		f.warnings = append(f.warnings, o.Outcomes+" has no column of times, so --within has no effect. --time names one that is not in ISO 8601")
		f.options.Within = 0
	}

	for row, err := range t.All {
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
		if err := f.add(t.Reader, row); err != nil {
			return nil, fmt.Errorf("%s: %s: %w. %s", t.Name, t.Where(row.Line), err, columns(t.Reader))
		}
	}
	f.timeline = timelineOf(f.outcomes, o.windowLength())

	for _, note := range t.Notes() {
		f.warnings = append(f.warnings, o.Outcomes+": "+note)
	}
	return f, t.Stopped
}

// outcomesInput returns how to read the file with the outcomes, given how to read the events.
func (o Options) outcomesInput(input dataset.Options) dataset.Options {
	own := dataset.Options{Missing: input.Missing, Encoding: input.Encoding, SkipBadLines: input.SkipBadLines, Names: []string{o.On.Outcome, o.Label}}
	own.Record = dataset.Record{Path: input.Record.Path, Optional: true, Raw: input.Record.Raw}
	return own
}

func columns(rows *dataset.Reader) string { return "The columns are " + display.Some(rows.Names()) }

func (f *Files) add(rows *dataset.Reader, row dataset.Row) error {
	at, found := f.options.OutcomeTime(rows, row, f.time)
	if !found && f.time != "" {
		return fmt.Errorf("the outcome has no time in the column %q", f.time)
	}
	x, err := f.options.ParseOutcome(rows, row, at)
	if err != nil {
		return err
	}
	if f.outcomes.add(x, Unmatched) {
		f.ids++
	}
	return nil
}

// timeColumn returns the name of a table's column with times, given its first row, or "" if there is none. chosen is the
// column of --time, and other the other table's column. Both may be empty.
func (o Options) timeColumn(rows *dataset.Reader, first dataset.Row, chosen, other string, notation cell.DateNotation) (string, error) {
	if _, found := o.timeIn(rows, first, chosen, notation); chosen != "" && !found {
		return "", fmt.Errorf("the first row has no time in the column %q of --time%s. %s", chosen, TimeAdvice(rows, first, chosen), columns(rows))
	}
	if chosen != "" || o.Within == 0 {
		return chosen, nil
	}

	var candidates []string
	for i, v := range first.Values {
		name := rows.Names()[v.Column]
		_, isTime := cell.ParseTime([]byte(v.Text))
		if x, number := numberIn(&first.Values[i]); number {
			isTime = cell.LikeUnixTime(x) && (cell.NamesTime(name) || name == other)
		}
		if isTime && name != o.On.Event && name != o.On.Outcome {
			candidates = append(candidates, name)
		}
	}

	switch {
	case slices.Contains(candidates, other):
		return other, nil
	case len(candidates) > 1:
		return "", fmt.Errorf("several columns have times: %s. --time COLUMN chooses one, and --time EVENTS=OUTCOMES one for each file", display.Some(candidates))
	case len(candidates) == 0:
		return "", nil
	}
	return candidates[0], nil
}

// Completer returns the function that labels the rows of one table of events. With labeled, a table whose first row has
// a label stays as it is.
func (f *Files) Completer(labeled bool) dataset.Completer {
	var label dataset.Completer
	return func(rows *dataset.Reader, row *dataset.Row) (err error) {
		if label == nil {
			if label, err = f.begin(rows, *row, labeled); err != nil {
				return err
			}
		}
		return label(rows, row)
	}
}

// begin is Completer, given the table's first row.
func (f *Files) begin(rows *dataset.Reader, first dataset.Row, labeled bool) (dataset.Completer, error) {
	o := f.options
	if labeled && valueIn(rows, first, o.Label) != nil {
		return func(*dataset.Reader, *dataset.Row) error { return nil }, nil
	}
	if _, named := rows.Index(o.On.Event); !named {
		return nil, fmt.Errorf("there is no column %q, which --on names. %s", o.On.Event, columns(rows))
	}
	if rows.Format().Sparse() {
		return nil, errors.New("the rows of this format have labels, so they need no --outcomes")
	}

	column, err := o.timeColumn(rows, first, o.Time.Event, f.time, o.eventNotation)
	if err == nil && column == "" && o.Within > 0 {
		err = fmt.Errorf("--within needs the times of the events, too; --time COLUMN names them. %s", columns(rows))
	}
	return func(rows *dataset.Reader, row *dataset.Row) error { return f.complete(rows, row, column, !labeled) }, err
}

// complete labels an event whose time is in a column. One without an id or a time gets no label. Neither does a
// surveyed one that the outcomes do not cover, even if it has an outcome, which would inflate their share.
func (f *Files) complete(rows *dataset.Reader, row *dataset.Row, column string, surveyed bool) error {
	o := f.options
	f.events++
	id, hasID := text(rows, *row, o.On.Event)
	at, hasTime := o.EventTime(rows, *row, column)
	lacksTime := o.Within > 0 && !hasTime
	if !hasID || lacksTime {
		f.lacking++
		_, err := o.removeLabel(rows, row)
		return err
	}

	window := period{distantPast, distantFuture}
	if o.Within > 0 {
		window.from, window.to = o.Window(at)
		if surveyed && f.uncovered(window) {
			f.leftOut++
			_, err := o.removeLabel(rows, row)
			return err
		}
		f.timeline.pass(window)
	}
	label, joined := f.outcomes.match(f.outcomes.key(id), window)
	if !joined {
		return o.SetLabel(rows, row, o.Otherwise)
	}
	f.joined++
	return o.SetLabel(rows, row, label)
}

// Report describes the events so far in two sentences, without the last period. The summary is empty if there were none.
func (f *Files) Report() (summary string, warnings []string) {
	if f.events == 0 {
		return "", nil
	}

	o := f.options
	warnings = slices.Clone(f.warnings)
	if f.lacking > 0 {
		warnings = append(warnings, fmt.Sprintf("events without an id or a time, which get no label: %s", display.Count(f.lacking)))
	}
	if f.joined == 0 {
		warnings = append(warnings, o.Mismatch())
	}
	if f.leftOut > 0 {
		warnings = append(warnings, fmt.Sprintf("%s has no outcomes %s. %s events of such periods are left out; --ignore_silence learns them",
			o.Outcomes, f.silences[0], display.Count(f.leftOut)))
	}
	if silences, events := f.timeline.silences(float64(f.joined) / float64(f.events)); events > 0 && !o.IgnoreSilence {
		warnings = append(warnings, fmt.Sprintf("%s has no outcomes %s. %s events of such periods got the label %q, which may be wrong; remove them from the file",
			o.Outcomes, silences[0], display.Count(events), o.Otherwise))
	}

	counts := f.outcomes.all
	for _, doubt := range counts.Doubts() {
		warnings = append(warnings, doubt.Text)
	}
	return fmt.Sprintf("%s.\nOutcomes: %s", o.Summary(f.ids, f.joined), counts), warnings
}
