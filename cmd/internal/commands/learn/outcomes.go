package learn

import (
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// outcomeFlags returns the options that label events with their outcomes.
func outcomeFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "outcomes", Usage: "take the labels from this `TOPIC` or file, such as clicks for views"},
		&cli.StringFlag{Name: "on", Usage: "the `COLUMN` with the id that an event shares with its outcome, or EVENTS=OUTCOMES if its names differ"},
		&cli.StringFlag{Name: "within", Usage: "the `DURATION` after an event in which an outcome counts, such as 10m or 2d"},
		&cli.StringFlag{Name: "otherwise", Usage: "the `LABEL` of an event without an outcome"},
		&cli.StringFlag{Name: "time", Usage: "the `COLUMN` with the times of the events, if it is not recognized; with --outcomes, written like --on (default for a topic: its timestamps)"},
		&cli.BoolFlag{Name: "ignore_silence", Usage: "learn the events of a period without any outcomes, instead of taking it for an outage"},
	}
}

// parseOutcomes reads the options of outcomeFlags. The column that joins events and outcomes is not learned.
func (r *run) parseOutcomes(c *cli.Context, names []string) error {
	o := join.Options{
		Outcomes: c.String("outcomes"), On: join.ParsePair(c.String("on")), Time: join.ParsePair(c.String("time")),
		Label: r.Label, Otherwise: c.String("otherwise"), IgnoreSilence: c.Bool("ignore_silence"), Dates: r.Dates,
	}
	if o.Outcomes == "" {
		for _, f := range outcomeFlags() {
			name := f.Names()[0]
			if c.IsSet(name) && name != "time" {
				return fmt.Errorf("--%s needs --outcomes with the name of a topic or a file", name)
			}
		}
		r.Time = c.String("time")
		return nil
	}
	within, valid := kafka.ParseDuration(c.String("within"))
	switch topic := slices.ContainsFunc(names, kafka.IsURL); {
	case o.Label == "" || o.On.Event == "" || o.Otherwise == "" || topic && !c.IsSet("within"):
		return errors.New("--outcomes needs further options, as in: --label clicked --outcomes clicks --on id --within 10m --otherwise no")
	case c.IsSet("within") && (!valid || within.Milliseconds() == 0):
		return fmt.Errorf("--within is a duration such as 30s, 10m or 2d, not %q", c.String("within"))
	case o.Label == o.On.Event || o.Label == o.On.Outcome:
		return errors.New("--on cannot be the column of --label")
	case !topic && (kafka.IsURL(o.Outcomes) || o.Outcomes == "-"):
		return errors.New("the events are in a file, so --outcomes needs a file, too")
	}
	o.Within = within
	r.join = o
	if o.Time.Outcome != o.Time.Event {
		r.Dates = r.Dates.Without(o.Time.Outcome) // the events need not have that column
	}
	if !slices.Contains(r.Text, o.On.Event) && !slices.Contains(r.Numbers, o.On.Event) {
		r.Ignore = append(r.Ignore, o.On.Event)
	}
	return nil
}

// readOutcomes reads the file with the outcomes, if there is one.
func (r *run) readOutcomes(input dataset.Options) (err error) {
	if r.topic != nil || r.join.Outcomes == "" {
		return nil
	}
	if r.outcomes, err = join.ReadFile(r.reading, r.join.WithNotations(r.reading, r.files, input), input); err != nil {
		return fmt.Errorf("--outcomes: %w", err)
	}
	return nil
}

// explainTooFewLabels adds the cause to an error about too few labels, if a join has left out events.
func (r *run) explainTooFewLabels(err error) error {
	tooFew := errors.Is(err, examples.ErrOneLabel) || errors.Is(err, examples.ErrNoLabels)
	switch {
	case tooFew && r.outcomes != nil:
		return errors.Join(err, r.outcomes.Uncovered())
	case tooFew && r.topic != nil:
		return errors.Join(err, r.topic.Uncovered())
	}
	return err
}

// checkOutcomes returns an error if events from a pipe have got labels that cannot be known.
func (r *run) checkOutcomes() error {
	if r.outcomes == nil {
		return nil
	}
	return r.outcomes.CheckPipes()
}

// reportOutcomes prints how many events have had an outcome.
func (r *run) reportOutcomes() {
	if r.outcomes == nil {
		return
	}
	if summary, warnings := r.outcomes.Report(); summary != "" {
		display.Warn(r.diag, r.file, warnings...)
		fmt.Fprintln(r.diag, summary+".")
	}
}
