// Package learn implements "jubatus learn", which trains a model with the rows of a
// file and shows how good it is, and "jubatus predict", which adds a model's answers to such rows.
package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/files"
)

// Command returns the command. called returns how to call another one.
func Command(called func(name string) string) *cli.Command {
	return &cli.Command{
		Name:      "learn",
		Usage:     "train a model with the rows of a file, and show how good it is",
		UsageText: "jubatus learn FILE --label COLUMN [OPTION...]",
		Description: `Reads CSV, TSV, JSON, xlsx, Parquet, LIBSVM or Vowpal Wabbit text from FILE or, if it
is -, from standard input:

   jubatus learn iris.csv --label species

The label decides what is trained: a classifier for texts and a few integers, and
otherwise a regression. Every row is predicted before it is learned, so that all of
them test the model. The result is a model file, its configuration and a picture of
the learning curve. --type anomaly and --type clustering need no label.

Ctrl-C ends the input, and keeps what was learned.`,
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "label", Aliases: []string{"l"}, Usage: "the `COLUMN` to predict: its name, or its number from 1"},
			&cli.StringFlag{Name: "type", Usage: "classifier, regression, anomaly or clustering"},
			&cli.IntFlag{Name: "clusters", Value: 3, Usage: "how many clusters to find"},
			&cli.StringSliceFlag{Name: "text", Usage: "use a `COLUMN` as text; can be repeated, like the next two"},
			&cli.StringSliceFlag{Name: "number", Usage: "use a `COLUMN` as numbers"},
			&cli.StringSliceFlag{Name: "ignore", Usage: "leave out a `COLUMN`"},
			&cli.StringFlag{Name: "weight", Usage: "the `COLUMN` that says how much each row counts"},
			&cli.BoolFlag{Name: "keep_order", Usage: "learn the rows in the order of the file, instead of shuffling them"},
			&cli.StringFlag{Name: "test", Usage: "a `FILE` to test the model with after it has learned, or a share such as 20%, for the last rows"},
			&cli.BoolFlag{Name: "compare", Usage: "train every method, and keep the best one"},
			&cli.BoolFlag{Name: "linear", Usage: "leave out the network of the recommended method: faster, but less accurate on most tables"},
			&cli.StringFlag{Name: "config", Usage: "`FILE` with the configuration to use"},
			&cli.StringFlag{Name: "server", Usage: "train the server or proxy at `ADDR` instead"},
			&cli.StringFlag{Name: "name", Usage: "the name of the cluster, if ADDR is a proxy"},
			&cli.StringFlag{Name: "out", Usage: "the `PATH` of the files to write, without extension (default: the name of FILE)"},
			&cli.BoolFlag{Name: "force", Usage: "replace files that are not from an earlier run"},
			&cli.StringFlag{Name: "format", Value: "text", Usage: "text or json, for the result"},
		}, inputFlags(), connect.Flags()),
		Action: option.Action(func(c *cli.Context, args []string) error { return action(c, args, called) }),
	}
}

// settings are the options of a run.
type settings struct {
	choices
	file, test, config string
	addr, name         string // of a server or a cluster
	out                string
	compare, force     bool
	linear, keepOrder  bool
	clusters           int
	input              dataset.Options
	called             func(name string) string
}

func action(c *cli.Context, names []string, called func(string) string) error {
	input, decimal, err := inputOptions(c)
	if err != nil {
		return err
	}
	s := settings{
		choices: choices{label: c.String("label"), weight: c.String("weight"), typ: c.String("type"), text: c.StringSlice("text"),
			numbers: c.StringSlice("number"), ignore: c.StringSlice("ignore"), missing: input.Missing, decimal: decimal},
		test: c.String("test"), config: c.String("config"), addr: withPort(c.String("server")), name: c.String("name"),
		out: c.String("out"), compare: c.Bool("compare"), force: c.Bool("force"), linear: c.Bool("linear"),
		keepOrder: c.Bool("keep_order"), clusters: c.Int("clusters"), input: input, called: called,
	}
	format := c.String("format")
	switch {
	case len(names) != 1:
		return errors.New("one FILE is needed, for example: jubatus learn iris.csv --label species")
	case s.typ != "" && !slices.Contains(types, s.typ):
		return fmt.Errorf("--type is one of %s, not %q", strings.Join(types, ", "), s.typ)
	case c.IsSet("clusters") && (s.typ != "clustering" || s.config != "" || s.addr != ""):
		return errors.New("--clusters needs --type clustering, and cannot be combined with --config or --server")
	case s.clusters < 1 || s.clusters > maxClusters:
		return fmt.Errorf("--clusters must be from 1 to %d", maxClusters)
	case format != "text" && format != "json":
		return fmt.Errorf("--format is text or json, not %q; --input-format is for FILE", format)
	case s.addr != "" && (s.config != "" || s.compare):
		return errors.New("--server cannot be combined with --config or --compare: the server has its own configuration")
	case s.addr == "" && s.name != "":
		return errors.New("--name needs --server")
	case s.linear && (s.config != "" || s.addr != "" || s.compare || !supervised(s.typ)):
		return errors.New(`--linear is for the recommended classifier or regression; a configuration can have "parameter": {"linear": true}`)
	case s.compare && s.config != "":
		return errors.New("--compare cannot be combined with --config")
	}
	connection, err := connect.Parse(c, s.addr)
	if err != nil {
		return err
	}
	s.file = names[0]
	r := &run{settings: s, connection: connection, in: c.App.Reader, out: io.Discard, diag: c.App.ErrWriter}
	if format == "text" {
		r.out = c.App.Writer
	}
	var stop func()
	r.reading, stop = interruptible(c.Context)
	defer stop()
	report, err := r.run(c.Context)
	if err == nil && format == "json" {
		err = report.writeJSON(c.App.Writer)
	}
	if err == nil && !errors.Is(r.stopped(), errInterrupted) {
		err = r.stopped()
	}
	return err
}

// run is one execution of the command.
type run struct {
	settings
	connection connect.Options
	reading    context.Context // ends the input, but not the calls of a model

	in   io.Reader // the file -
	out  io.Writer // for the result as text
	diag io.Writer // for progress

	schema   *schema
	train    *converter
	tests    *converter // nil if there are none
	files    outputs
	given    []byte     // the content of --config
	known    *knowledge // of the server, or of that configuration
	shuffles bool       // whether rows are shuffled even if they are not sorted by their label
}

func (r *run) run(ctx context.Context) (*report, error) {
	var server *model
	var err error
	if r.addr != "" {
		if server, err = dial(ctx, r.addr, r.name, r.connection.Apply); err != nil {
			return nil, err
		}
		defer server.Close()
		if r.typ != "" && r.typ != server.typ {
			return nil, fmt.Errorf("%s is a server of type %s", r.addr, server.typ)
		}
		r.choices.server = server.typ
	}
	if r.files, err = r.outputs(); err != nil {
		return nil, err
	}
	if r.known, err = r.knowledge(ctx, server); err != nil {
		return nil, err
	}
	r.kinds, r.guessing, r.shuffles = r.known.kinds, r.known.guessing, r.known.edition >= 3 || r.compare
	r.undeclared = server != nil || r.compare || r.config != "" && !r.declares(r.given)
	if typ := cmp.Or(r.typ, r.server); !supervised(typ) && (r.test != "" || r.compare) {
		return nil, fmt.Errorf("--test and --compare need labels, which the type %s does not have", typ)
	}
	return r.learn(ctx, server)
}

// knowledge returns what is known about the model before it learns.
func (r *run) knowledge(ctx context.Context, server *model) (k *knowledge, err error) {
	switch {
	case server != nil:
		return server.knowledge(ctx)
	case r.config != "":
		if r.given, err = os.ReadFile(r.config); err != nil {
			return nil, err
		}
		if k, err = configured(r.typ, r.given); err != nil {
			return nil, fmt.Errorf("%s: %w", r.config, err)
		}
		return k, nil
	case r.compare || !supervised(r.typ):
		return &knowledge{kinds: true}, nil
	}
	return configured(r.typ, r.configuration(cmp.Or(r.typ, "classifier"))) // a regression has the same edition
}

// configuration returns that of a single classifier or regression in this process.
func (r *run) configuration(typ string) []byte {
	if r.config != "" {
		return r.given
	} else if r.linear {
		return []byte(linearConfig)
	}
	config, _ := docs.Starter(typ)
	return config
}

// learn reads the file, and trains a server, or a model in this process if that is nil.
func (r *run) learn(ctx context.Context, server *model) (*report, error) {
	input, first := r.input, ahead{bytes: memory, sampled: r.guessing}
	input.Names = []string{r.choices.label}
	if server != nil && !strings.HasSuffix(r.test, "%") {
		first.pause = time.Second
	}
	t, err := open(r.reading, r.file, r.in, input, first, r.diag)
	if err != nil {
		return nil, err
	}
	defer t.file.Close()
	if r.weight, err = r.known.weightOf(t, r.weight, r.undeclared); err != nil {
		return nil, err
	}
	if r.schema, err = newSchema(t, r.choices); err != nil {
		return nil, fmt.Errorf("%s: %w", r.file, errors.Join(err, t.notes()))
	}
	r.train = &converter{schema: r.schema, table: t}
	if err := r.agree(); err != nil {
		return nil, err
	}
	if err := r.train.checkWeights(); err != nil {
		return nil, fmt.Errorf("%s: %w", r.file, err)
	}
	p := &report{File: r.file, Type: r.schema.typ, Columns: r.schema.columns, diag: r.diag}
	if n := examined(t, r.choices); n < len(t.ahead) {
		p.Sampled = n
	}
	request := r.train.request(t.ahead.at(0))
	r.train.learns = true
	r.train.reset()
	if supervised(p.Type) {
		p.Label = p.Columns[r.schema.label].Name
	}
	if p.order, err = r.arrange(); err != nil {
		return nil, err
	}
	if r.tests != nil {
		defer r.tests.file.Close()
	}
	p.describe(r.out, r)
	p.explain(r.out, r, p.Label)
	switch {
	case !supervised(p.Type):
		err = r.observe(ctx, server, p)
	case server != nil:
		err = r.teach(ctx, server, p)
	default:
		err = r.build(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	p.next(r.out, r, request)
	return p, nil
}

// agree makes the rows agree with what the model declares, and with what a server has learned before.
func (r *run) agree() error {
	if r.guessing {
		r.known.continueWith(r.schema, r.train.Separator())
	}
	if r.addr == "" {
		return nil
	}
	if r.known.examples() > 0 {
		r.schema.zeros = r.known.zeros()
	}
	r.train.known = newKnownLabels(r.known.labels)
	return r.known.checkLabel(r.schema)
}

// stopped returns why the rows have ended before their file, or nil.
func (r *run) stopped() error {
	if r.train.stopped == nil && r.tests != nil {
		return r.tests.stopped
	}
	return r.train.stopped
}

// openTests opens the file with the test, or takes the last rows.
func (r *run) openTests() error {
	t := r.train.table
	if text, ok := strings.CutSuffix(r.test, "%"); ok {
		percent, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		switch {
		case err != nil || !(percent > 0 && percent < 100):
			return fmt.Errorf("--test %s: the share must be above 0%% and below 100%%", r.test)
		case !t.whole:
			return fmt.Errorf("--test %s: %s is larger than the memory for it, so the test needs a FILE of its own", r.test, r.file)
		case len(t.ahead) < 2:
			return errors.New("a single row cannot be divided")
		}
		r.tests = &converter{schema: r.schema, table: t.split(percent / 100)}
		return nil
	}
	input := r.input
	if t.Named() {
		input.Names = t.Names()
	}
	tests, err := open(r.reading, r.test, r.in, input, ahead{bytes: memory}, r.diag)
	if _, number := strconv.ParseFloat(r.test, 64); errors.Is(err, fs.ErrNotExist) && number == nil {
		return fmt.Errorf("--test: there is no file %s; for a share, write %s%%", r.test, r.test)
	} else if err != nil {
		return fmt.Errorf("--test: %w", err)
	}
	if t.Format().Sparse() && !tests.Named() {
		tests.file.Close()
		return fmt.Errorf("--test: %s: %w", r.test, errUnnamed)
	}
	r.tests = r.schema.forTable(tests, r.decimal)
	return nil
}

// teach trains a server.
func (r *run) teach(ctx context.Context, server *model, p *report) error {
	one, err := r.measure(ctx, server, "", 1, 0)
	if err != nil {
		return err
	}
	p.add(one)
	known, err := server.labels(ctx)
	if err != nil {
		return err
	}
	p.conclude(r, one, known)
	return r.draw(p, one)
}

// build trains a model in this process, or one with each method, and saves the best.
func (r *run) build(ctx context.Context, p *report) error {
	best, err := r.choose(ctx, p)
	if err != nil {
		return err
	}
	defer best.model.Close()
	p.conclude(r, best, slices.Collect(maps.Keys(best.learned.labels)))
	if options := r.schema.options(); !hasColumns(best.config) && options != "" {
		p.warn(r.file, "the model has edition 1, which does not record how columns are used. For the same answers, predict needs"+options)
	}
	if err := r.files.save(ctx, best.model, best.id(), best.config); err != nil {
		return err
	}
	p.Files = append(p.Files, r.files.prefix+modelFile, r.files.prefix+configFile)
	return r.draw(p, best)
}

// draw writes the learning curve.
func (r *run) draw(p *report, t *trial) error {
	path := r.files.prefix + curveFile
	title := filepath.Base(r.file) + ": " + p.Label
	if t.method != "" {
		title += ", " + t.method
	}
	p.Files = append(p.Files, path)
	return files.Replace(path, []byte(t.learned.svg(title)))
}

// choose returns the trained model, the best one of several.
func (r *run) choose(ctx context.Context, p *report) (*trial, error) {
	if r.compare {
		return r.tryAll(ctx, p)
	}
	one, err := r.try(ctx, "", r.configuration(r.schema.typ), 0)
	if err != nil {
		return nil, err
	}
	p.add(one)
	return one, nil
}
