package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/cmd/internal/progress"
)

// PredictCommand returns the command that adds the answers of a model to the rows of a file.
func PredictCommand() *cli.Command {
	return &cli.Command{
		Name:      "predict",
		Usage:     "add the answers of a model to the rows of a file",
		UsageText: "jubatus predict MODEL FILE [OPTION...]",
		Description: `MODEL is a model file or the address of a server. FILE is read as by "jubatus learn",
and - is standard input:

   jubatus predict iris.jubatus flowers.csv > answers.csv

Each row is written with its answer as soon as it has arrived. If the file has the
label, standard error shows how good the answers were.`,
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "label", Aliases: []string{"l"}, Usage: "the `COLUMN` with the right answers, if the model does not name it"},
			&cli.StringSliceFlag{Name: "text", Usage: "use a `COLUMN` as text: the label, or any for a model of edition 1; can be repeated"},
			&cli.StringSliceFlag{Name: "ignore", Usage: "leave out a `COLUMN`, for a model of edition 1; can be repeated"},
			&cli.StringFlag{Name: "name", Usage: "the name of the cluster, if MODEL is a proxy"},
			&cli.StringFlag{Name: "format", Value: "csv", Usage: "csv, or json for an object in each line"},
		}, inputFlags(), connect.Flags()),
		Action: option.Action(predict),
	}
}

// firstToPredict are the rows from which predict takes the columns of its output.
var firstToPredict = ahead{bytes: 4 << 20, pause: 100 * time.Millisecond, fields: true}

func predict(c *cli.Context, args []string) error {
	input, decimal, err := inputOptions(c)
	switch format := c.String("format"); {
	case err != nil:
		return err
	case len(args) != 2:
		return errors.New("a MODEL and a FILE are needed, for example: jubatus predict iris.jubatus flowers.csv")
	case format != "csv" && format != "json":
		return fmt.Errorf("--format is csv or json, not %q; --input-format is for FILE", format)
	}
	m, err := locate(c, args[0])
	if err != nil {
		return err
	}
	defer m.Close()
	known, err := m.knowledge(c.Context)
	if err != nil {
		return err
	}
	if m.typ == "classifier" && len(known.labels) == 0 || known.kinds && known.examples() == 0 {
		return errors.New("the model has not learned anything yet")
	}
	if input.Names = append(known.names(), c.String("label")); input.Missing == nil {
		input.Missing = known.missing()
	}
	reading, stop := interruptible(c.Context)
	defer stop()
	t, err := open(reading, args[1], c.App.Reader, input, firstToPredict, io.Discard)
	if err != nil {
		return err
	}
	defer t.file.Close()
	s, warnings, err := known.schema(t, choices{label: c.String("label"), text: c.StringSlice("text"), ignore: c.StringSlice("ignore"), decimal: decimal, typ: m.typ})
	if err != nil {
		return fmt.Errorf("%s: %w", args[1], errors.Join(err, t.notes()))
	}
	p := &prediction{model: m, known: known, rows: &converter{schema: s, table: t, known: newKnownLabels(known.labels)}, score: newScore(m.typ), diag: c.App.ErrWriter, file: args[1]}
	p.out = newOutput(c.App.Writer, c.String("format"), p.rows, known.answerNames(m.typ))
	p.warn(append(s.guesses(), warnings...))
	if err := p.run(c.Context, progressOf(c)); err != nil {
		return fmt.Errorf("%s: %w", args[1], err)
	}
	if t.stopped != nil && !errors.Is(t.stopped, errInterrupted) {
		return fmt.Errorf("%s: %w", args[1], t.stopped)
	}
	return nil
}

// locate opens a model file, or connects to a server.
func locate(c *cli.Context, where string) (*model, error) {
	_, err := os.Stat(where)
	if isAddress := strings.Contains(where, ":") || where == "localhost"; !errors.Is(err, fs.ErrNotExist) || !isAddress {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("there is no file %s; the address of a server has a port, as in localhost:9199", where)
		}
		return openFile(where)
	}
	connection, err := connect.Parse(c, withPort(where))
	if err != nil {
		return nil, err
	}
	return dial(c.Context, withPort(where), c.String("name"), connection.Apply)
}

// progressOf returns where to show progress: not between the rows in a terminal.
func progressOf(c *cli.Context) io.Writer {
	if f, ok := c.App.Writer.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return io.Discard
	}
	return c.App.ErrWriter
}

// prediction is one execution of the command.
type prediction struct {
	model *model
	known *knowledge
	rows  *converter
	file  string
	out   *output
	diag  io.Writer

	score  *score // of the rows with a label
	blank  problem
	factor factor
}

func (p *prediction) warn(warnings []string) {
	for _, text := range warnings {
		showWarning(p.diag, p.file, text)
	}
}

func (p *prediction) run(ctx context.Context, status io.Writer) error {
	var bad problems
	done, bar := 0, progress.New(status, "predicting", p.rows.estimate())
	err := p.rows.batches(maxBatch, &bad, func(batch []example) error {
		done += len(batch)
		bar.Set(done)
		if p.model.typ == "classifier" && p.known.logOdds && !p.known.guessing {
			warnings, err := p.factor.update(ctx, p.model)
			if p.warn(warnings); err != nil {
				return err
			}
		}
		return cmp.Or(p.answer(ctx, batch), p.out.flush())
	})
	bar.Clear()
	p.warn(slices.Concat(p.rows.Notes(), bad.warnings(), p.out.warnings()))
	if p.blank.count > 0 {
		p.warn([]string{fmt.Sprintf("line %d: the model can use no value of the row, so its answer means little%s", p.blank.line, likewise(p.blank.count-1))})
	}
	if err != nil || p.score.rows == 0 {
		return err
	}
	p.warn(unlearned(p.score.labels, p.known.labels))
	p.score.writeFigures(p.diag, false)
	fmt.Fprintf(p.diag, "This is for %s rows with a label.\n", count(p.score.rows))
	p.score.writeLabels(p.diag)
	return nil
}

// answer writes rows with their answers. If the model refuses one, it writes those before it.
func (p *prediction) answer(ctx context.Context, batch []example) error {
	answers, err := p.model.answers(ctx, batch)
	if err != nil && len(batch) > 1 && !errors.Is(err, context.DeadlineExceeded) {
		if err := p.answer(ctx, batch[:len(batch)/2]); err != nil {
			return err
		}
		return p.answer(ctx, batch[len(batch)/2:])
	}
	if err != nil {
		return fmt.Errorf("line %d: %w", batch[0].row.Line, err)
	}
	for i := range batch {
		x := &batch[i]
		if x.labeled {
			p.score.add(x.truth, answers[i])
		}
		if len(x.data) == 0 {
			p.blank.line, p.blank.count = cmp.Or(p.blank.line, x.row.Line), p.blank.count+1
		}
		p.out.write(x.row, p.known.answerValues(p.model.typ, answers[i]))
	}
	return nil
}
