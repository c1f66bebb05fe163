package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Files joins the rows of files, whose times are in columns. All outcomes are in memory.
type Files struct {
	options  Options
	outcomes *store
	piped    *timeline // Counts the events from pipes in the gaps between the outcomes.
	time     string    // The outcomes' column with times, or "".
	ids      int       // The number of different ids among the outcomes.
	events   int
	joined   int     // The events that had an outcome.
	lacking  int     // The events without an id or a time.
	leftOut  int     // The events whose windows reach into silences.
	silence  period  // The silence of the first such event.
	share    float64 // The highest share of events with an outcome that a survey has found.
	warnings []string
}

// bytesPerOutcome is the memory that one outcome needs in a store and its timeline.
const bytesPerOutcome = 50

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
		return nil, fmt.Errorf("%s: --within needs the times of the outcomes. Name their column with --time, or remove --within. %s", t.Name, columns(t.Reader))
	}

	most := rowdata.Room() / bytesPerOutcome
	for row, err := range t.All {
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
		if f.outcomes.size == most {
			return nil, fmt.Errorf("%s: all outcomes must be in memory, but this container or computer has room for %s. "+
				"Give it more memory, or learn one period after the other with --from", t.Name, display.Count(most))
		}
		if err := f.add(t.Reader, row); err != nil {
			return nil, fmt.Errorf("%s: %s: %w. %s", t.Name, t.Where(row.Line), err, columns(t.Reader))
		}
	}
	f.piped = timelineOf(f.outcomes, o.windowLength())

	for _, note := range t.Notes() {
		f.warnings = append(f.warnings, o.Outcomes+": "+note)
	}
	return f, t.Stopped
}

// outcomesInput returns how to read the file with the outcomes, given how to read the events.
func (o Options) outcomesInput(input dataset.Options) dataset.Options {
	own := dataset.Options{Missing: input.Missing, Encoding: input.Encoding, SkipBadLines: input.SkipBadLines, Names: []string{o.On.Outcome, o.Label}}
	own.OnNA = input.OnNA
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

// eventTable is what is known about one table of events.
type eventTable struct {
	time     string   // The column with times, or "".
	silences []period // The result of survey.
	piped    bool     // Whether there may be silences that no survey could find.
}

// Completer returns the function that labels the rows of one table of events, which is in the given files. input
// is how to read them. With labeled, a table whose first row has a label stays as it is.
func (f *Files) Completer(ctx context.Context, files []string, input dataset.Options, labeled bool) dataset.Completer {
	var events eventTable
	switch {
	case f.options.Within == 0 || f.options.IgnoreSilence:
	case rereadable(files...):
		events.silences = f.survey(ctx, files, input)
	default:
		events.piped = true
	}

	var label dataset.Completer
	return func(rows *dataset.Reader, row *dataset.Row) (err error) {
		if label == nil {
			if label, err = f.begin(rows, *row, events, labeled); err != nil {
				return err
			}
		}
		return label(rows, row)
	}
}

// begin does the work of Completer, given the table's first row.
func (f *Files) begin(rows *dataset.Reader, first dataset.Row, events eventTable, labeled bool) (dataset.Completer, error) {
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
	events.time = column
	return func(rows *dataset.Reader, row *dataset.Row) error { return f.complete(rows, row, events) }, err
}

// complete labels an event. An event without an id or a time gets no label. Neither does an event in a period that
// the outcomes do not cover, even if it has an outcome, because that would inflate the share of events with outcomes.
func (f *Files) complete(rows *dataset.Reader, row *dataset.Row, events eventTable) error {
	o := f.options
	f.events++
	id, hasID := text(rows, *row, o.On.Event)
	at, hasTime := o.EventTime(rows, *row, events.time)
	lacksTime := o.Within > 0 && !hasTime
	if !hasID || lacksTime {
		f.lacking++
		_, err := o.removeLabel(rows, row)
		return err
	}

	window := period{distantPast, distantFuture}
	if o.Within > 0 {
		window.from, window.to = o.Window(at)
		if silence, found := firstOverlap(events.silences, window); found {
			f.silence = cmp.Or(f.silence, silence)
			f.leftOut++
			_, err := o.removeLabel(rows, row)
			return err
		}
		if events.piped {
			if err := f.passPiped(window); err != nil {
				return err
			}
		}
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
	if f.joined == 0 && f.leftOut == 0 {
		warnings = append(warnings, o.Mismatch())
	}
	if err := f.Uncovered(); err != nil {
		warnings = append(warnings, err.Error())
	}

	counts := f.outcomes.all
	for _, doubt := range counts.Doubts() {
		warnings = append(warnings, doubt.Text)
	}
	return fmt.Sprintf("%s.\nOutcomes: %s", o.Summary(f.ids, f.joined), counts), warnings
}
