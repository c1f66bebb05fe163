// Package learn implements "jubatus learn", which trains a model with the rows of a file and shows how good it is.
package learn

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/internal/inputs"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/cmd/internal/training/report"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
)

// Command returns the command. called returns the command line that runs another command.
func Command(called func(name string) string) *cli.Command {
	return command.New(command.Spec{
		Name:      "learn",
		Usage:     "train a model with the rows of a file, and show how good it is",
		UsageText: "jubatus learn FILE... --label COLUMN [OPTION...]",
		Description: `Reads CSV, TSV, JSON, xlsx, Parquet, LIBSVM or Vowpal Wabbit text from FILE or, if it
is -, from standard input. Several files, or those of a folder or a pattern, are one
table:

   jubatus learn iris.csv --label species

Texts can also be in a file of fastText, or in a folder for each label.

The label decides what is trained: a classifier for texts and a few repeated
integers, and otherwise a regression. Every row is predicted before it is learned, so
that all of them test the model. If the rows have times, the latest fifth is the test.
The result is a model file, its configuration and a picture of the learning curve.
--type anomaly and --type clustering need no label. A recommender needs --user and
--item instead, and --type nearest_neighbor a column of ids.

Ctrl-C ends the input, and keeps what was learned.

FILE can be a Kafka topic of JSON or Avro, which is read to its present end. With
--server, the command runs until it is stopped, and several share the partitions:

   jubatus learn kafka://broker:9092/clicks --label clicked --server localhost:9197 --name ads
If the labels come later or never, --outcomes joins them from another topic or file:
   jubatus learn views.csv --label clicked --outcomes clicks.csv --on id --within 10m --otherwise no`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "label", Aliases: []string{"l"}, Usage: "the `COLUMN` to predict: its name, or its number from 1"},
			&cli.StringFlag{Name: "type", Usage: "classifier, regression, anomaly, clustering, recommender or nearest_neighbor"},
			&cli.StringFlag{Name: "test", Usage: "a `FILE` to test the model with, or a share such as 20%, for the latest rows, which it then learns, too"},
			&cli.StringFlag{Name: "out", Usage: "the `PATH` of the files to write, without extension (default: the name of FILE)"},
			&cli.BoolFlag{Name: "force", Usage: "replace files that are not from an earlier run"},
			&cli.StringFlag{Name: "format", Value: "text", Usage: "text or json, for the result"},
		},
		Sections: []command.Section{
			{Title: "COLUMNS", Flags: []cli.Flag{
				&cli.StringSliceFlag{Name: "text", Usage: "use a `COLUMN` as text; can be repeated, like the next two"},
				&cli.StringSliceFlag{Name: "number", Usage: "use a `COLUMN` as numbers"},
				&cli.StringSliceFlag{Name: "ignore", Usage: "leave out a `COLUMN`"},
				&cli.BoolFlag{Name: "ngrams", Usage: "also learn pairs of words and sequences of characters: slower, but more accurate on most short texts"},
				&cli.StringSliceFlag{Name: "history", Usage: "learn from the earlier rows of each id in a `COLUMN`, such as a card; can be repeated"},
				&cli.StringFlag{Name: "weight", Usage: "the `COLUMN` that says how much each row counts"},
				&cli.StringFlag{Name: "zone", Usage: "the `ZONE` to which the model converts times, such as Europe/Berlin, or none (default: that of the data)"},
			}},
			{Title: "RECOMMENDERS, NEIGHBORS AND CLUSTERS", Flags: []cli.Flag{
				&cli.StringFlag{Name: "user", Usage: "the `COLUMN` with a recommender's users"},
				&cli.StringFlag{Name: "item", Usage: "the `COLUMN` with their items"},
				&cli.StringFlag{Name: "rating", Usage: "the `COLUMN` with their ratings of these (default: all are 1)"},
				&cli.StringFlag{Name: "zero", Usage: "what the rating 0 means: dislike, or unrated"},
				&cli.StringFlag{Name: "id", Usage: "the `COLUMN` with the ids of the rows, for nearest_neighbor (default: id)"},
				&cli.IntFlag{Name: "clusters", Value: 3, Usage: "how many clusters to find"},
			}},
			{Title: "TRAINING", Flags: []cli.Flag{
				&cli.BoolFlag{Name: "keep_order", Usage: "learn the rows in the order of the file, instead of shuffling them"},
				&cli.BoolFlag{Name: "compare", Usage: "train every method, and keep the best one"},
				&cli.BoolFlag{Name: "linear", Usage: "leave out the network of the recommended method: faster, but less accurate on most tables"},
				&cli.StringFlag{Name: "config", Usage: "`FILE` with the configuration to use; with --from, one that the model fits"},
				&cli.StringFlag{Name: "from", Usage: "continue the model in this `FILE` instead of training a new one"},
			}},
			{Title: "READING FILES", Flags: inputs.FileFlags()},
			{Title: "LABELS THAT COME LATER", Flags: outcomeFlags()},
			{Title: "TRAINING A SERVER", Flags: append([]cli.Flag{
				&cli.StringFlag{Name: "server", Usage: "train the server or proxy at `ADDR` instead; separate several gateways by commas"},
				&cli.StringFlag{Name: "name", Usage: "the name of the cluster, if ADDR is a proxy"},
			}, connect.ServerFlags()...)},
			{Title: "KAFKA", Flags: inputs.TopicFlags()},
		},
		Args: "[FILE...]",
		Run:  func(c *cli.Context, args []string) error { return action(c, args, called) },
	})
}

// run is one execution of the command.
type run struct {
	examples.Choices
	files              []string
	file               string       // the name of the input in messages
	topic              *kafka.Topic // the input if it is a topic; otherwise nil
	test, config, from string
	addr, name         string // the address of the server or cluster, and the model's name there
	prefix             string // the start of the names of the output files
	compare, force     bool
	linear, keepOrder  bool
	clusters           int
	input              dataset.Options
	ratings            ratings.Columns
	join               join.Options
	outcomes           *join.Files // nil unless files are joined
	withNA             columnSet   // the columns in which NA was read as a missing value
	called             func(name string) string

	reading context.Context // ends the input, but not the calls of a model
	in      io.Reader       // standard input, for the file name "-"
	out     io.Writer       // for the result as text
	diag    io.Writer       // for progress and warnings

	training.Trainer
	given []byte              // the content of --config
	known *examples.Knowledge // what the server, the model file or the configuration says about the model
}

func action(c *cli.Context, names []string, called func(string) string) error {
	input, decimal, err := inputs.ParseFile(c)
	if err != nil {
		return err
	}
	r := &run{
		Choices: examples.Choices{Label: c.String("label"), Weight: c.String("weight"), Type: c.String("type"), Text: c.StringSlice("text"),
			Numbers: c.StringSlice("number"), Ignore: c.StringSlice("ignore"), Missing: input.Missing, Decimal: decimal, Zone: c.String("zone")},
		test: c.String("test"), config: c.String("config"), from: c.String("from"), addr: c.String("server"), name: c.String("name"),
		prefix: c.String("out"), compare: c.Bool("compare"), force: c.Bool("force"), linear: c.Bool("linear"),
		keepOrder: c.Bool("keep_order"), clusters: c.Int("clusters"), input: input, called: called,
		in: c.App.Reader, out: io.Discard, diag: c.App.ErrWriter,
	}
	r.NGrams = c.Bool("ngrams")
	r.History = c.StringSlice("history")
	if r.Dates, err = dates.ParseOption(c.StringSlice("dates")); err != nil {
		return err
	}
	if r.Zone == examples.NoZone {
		r.Dates.None = true // --zone none implies --dates none.
	}
	if err := r.parseRatings(c); err != nil {
		return err
	}
	if err := r.parseID(c); err != nil {
		return err
	}
	if err := r.parseOutcomes(c, names); err != nil {
		return err
	}
	if r.topic, err = inputs.ParseTopic(c, names, "server", r.join); err != nil {
		return err
	}
	format := c.String("format")
	choosesModel := r.addr != "" || r.compare || r.linear || c.IsSet("clusters")
	switch {
	case len(names) == 0:
		return errors.New("a FILE is needed, for example: jubatus learn iris.csv --label species")
	case kafka.IsURL(r.test):
		return errors.New("--test needs a FILE or a share such as 20%, not a topic")
	case r.Type != "" && !slices.Contains(estimator.Types, r.Type):
		return fmt.Errorf("--type is one of %s, not %q", strings.Join(estimator.Types, ", "), r.Type)
	case r.from != "" && choosesModel:
		return errors.New("--from cannot be combined with --server, --compare, --linear or --clusters: the model has its own configuration")
	case c.IsSet("clusters") && (r.Type != "clustering" || r.config != "" || r.addr != ""):
		return errors.New("--clusters needs --type clustering, and cannot be combined with --config or --server")
	case r.clusters < 1 || r.clusters > maxClusters:
		return fmt.Errorf("--clusters must be from 1 to %d", maxClusters)
	case format != "text" && format != "json":
		return fmt.Errorf("--format is text or json, not %q; --input-format is for FILE", format)
	case r.addr != "" && (r.config != "" || r.compare):
		return errors.New("--server cannot be combined with --config or --compare: the server has its own configuration")
	case r.Zone != "" && (r.addr != "" || r.from != ""):
		return errors.New("--zone cannot be combined with --server or --from: the model has its own configuration")
	case r.addr == "" && r.name != "":
		return errors.New("--name needs --server")
	case r.linear && (r.config != "" || r.addr != "" || r.compare || !examples.Supervised(r.Type)):
		return errors.New(`--linear is for the recommended classifier or regression; a configuration can have "parameter": {"linear": true}`)
	case r.compare && r.config != "":
		return errors.New("--compare cannot be combined with --config")
	}
	var server connect.Server
	if r.addr != "" {
		if server, err = connect.FindServer(c, r.addr); err != nil {
			return err
		}
		r.addr = server.Addr
	}
	r.files, r.file = names, table.NameOf(names)
	if r.topic != nil {
		r.prefix = cmp.Or(r.prefix, r.topic.Name)
	}
	if strings.HasSuffix(r.prefix, modelFile) {
		command.Warn(c, fmt.Sprintf("the model is written to %s, because --out takes a path without extension", r.prefix+modelFile))
	}
	r.prefix = cmp.Or(r.prefix, prefix(names[0]))
	if format == "text" {
		r.out = c.App.Writer
	}
	var stop func()
	r.reading, stop = inputs.Interruptible(c.Context)
	defer stop()
	if r.topic != nil && r.addr != "" {
		return r.consume(c, server)
	}
	p, err := r.run(c.Context, server)
	unchanged := errors.Is(err, kafka.ErrNothingNew)
	if unchanged {
		p, err = r.keepUnchanged()
	}
	if err == nil && format == "json" {
		e := json.NewEncoder(c.App.Writer)
		e.SetIndent("", "  ")
		err = e.Encode(p)
	}
	if err == nil && !p.Interrupted && !unchanged {
		err = r.Stopped()
	}
	return err
}

// run checks the files and the model, and then learns.
func (r *run) run(ctx context.Context, server connect.Server) (_ *report.Report, err error) {
	var existing *estimator.Model
	if r.addr != "" {
		existing, err = estimator.Dial(ctx, r.addr, r.name, inputs.Patience(r.reading, r.diag), server.Apply)
	} else if r.from != "" {
		existing, err = r.openFrom()
	}
	if err != nil {
		return nil, err
	}
	if existing != nil {
		defer existing.Close()
		defer func(m *estimator.Model) { err = m.WithTally(err) }(existing)
		if err := r.adopt(existing); err != nil {
			return nil, err
		}
	}
	if r.Type == examples.NearestNeighbor && r.topic != nil {
		return nil, errNeighborsOfTopic
	}
	if existing != nil && r.topic != nil {
		state, err := r.positionsOf(ctx, existing)
		if err != nil {
			return nil, err
		}
		r.topic.Continue(state.Positions)
	}
	if err := r.checkFiles(); err != nil {
		return nil, err
	}
	if r.known, err = r.knowledge(ctx, existing); err != nil {
		return nil, err
	}
	if existing != nil {
		if existing, err = r.ignoreLearned(ctx, existing); err != nil {
			return nil, err
		}
		r.input.Encoding = r.input.Encoding.ForStoredModel()
	}
	if r.input.Missing == nil && existing != nil {
		r.input.Missing = r.known.Missing()
	}
	r.input.Record.Forms = r.known.Forms()
	// If the output would overwrite the user's configuration, the inferred kinds of the columns are not added to it.
	r.Trainer = training.Trainer{Verbatim: filepath.Clean(r.config) == filepath.Clean(r.prefix+configFile),
		KeepOrder: r.keepOrder || r.hasHistory(), Progress: progress.Bars(r.diag)}
	r.Undeclared = existing != nil || r.config != "" && (!r.known.Declarable || r.Verbatim)
	if err := r.checkZone(); err != nil {
		return nil, err
	}
	if err := cmp.Or(r.checkNGrams(), r.checkHistory()); err != nil {
		return nil, err
	}
	if typ := cmp.Or(r.Type, r.Server); typ == recommender {
		return r.learnRatings(ctx, existing)
	} else if !examples.Supervised(typ) && (r.test != "" || r.compare) {
		return nil, fmt.Errorf("--test and --compare need labels, which the type %s does not have", typ)
	}

	p, err := r.learn(ctx, existing)
	return p, r.explainTooFewLabels(err)
}

// checkZone checks --zone, and turns zones off if the model cannot get declarations.
func (r *run) checkZone() error {
	declares := !r.Undeclared && r.Type != recommender
	chosen := r.Zone != "" && r.Zone != examples.NoZone
	switch _, known := cell.ZoneNamed(r.Zone); {
	case chosen && !known:
		return fmt.Errorf("--zone is a zone such as America/New_York, UTC or +09:00, or none, not %q", r.Zone)
	case chosen && !declares:
		return errors.New("--zone is for a new model whose columns learn declares; this one has the zones of its own configuration")
	case !declares:
		r.Zone = examples.NoZone
	}
	return nil
}

// adopt sets the type to that of an existing model, or fails if the user has chosen another one.
func (r *run) adopt(m *estimator.Model) error {
	r.Server = m.Type
	if r.Type != "" && r.Type != m.Type && m.Remote {
		return fmt.Errorf("%s is a server of type %s", r.addr, m.Type)
	} else if r.Type != "" && r.Type != m.Type {
		return fmt.Errorf("%s is a model of type %s", r.from, m.Type)
	} else if !m.Remote {
		r.Type = m.Type
	}
	return nil
}

// open opens the table to learn from.
func (r *run) open(input dataset.Options, first table.Ahead) (*table.Table, error) {
	return r.openAccepted(input, first, func(*table.Table) error { return nil })
}

// openAccepted is like open, with the check of table.OpenAccepted.
func (r *run) openAccepted(input dataset.Options, first table.Ahead, accept func(*table.Table) error) (*table.Table, error) {
	if r.topic != nil {
		t, err := r.topic.Open(r.reading, input, first, progress.Bars(r.diag), r.diag)
		if err != nil {
			return nil, err
		}
		return t.Checked(accept)
	}

	if r.outcomes != nil {
		input.Complete = r.outcomes.Completer(r.reading, r.files, input, false)
	}
	return table.OpenAccepted(r.reading, r.files, r.in, input, first, progress.Bars(r.diag), accept)
}

// knowledge returns what is known about the model before it learns.
func (r *run) knowledge(ctx context.Context, existing *estimator.Model) (k *examples.Knowledge, err error) {
	switch {
	case existing != nil:
		return existing.Knowledge(ctx)
	case r.config != "":
		if r.given, err = os.ReadFile(r.config); err != nil {
			return nil, err
		}
		r.given = []byte(newmodel.Config(r.Type, string(r.given), ""))
		if k, err = examples.Configured(r.Type, r.given); err != nil {
			return nil, fmt.Errorf("%s: %w", r.config, err)
		}
		return k, nil
	case r.compare || !examples.Supervised(r.Type):
		return &examples.Knowledge{Kinds: true}, nil
	}
	return examples.Configured(r.Type, r.configuration(cmp.Or(r.Type, "classifier"))) // a regression has the same edition
}

// linearConfig is the configuration for --linear.
const linearConfig = `{
  "edition": 3,
  "method": "adaptive",
  "parameter": {"linear": true}
}
`

const maxClusters = 100

// configuration returns the configuration for a single local model.
func (r *run) configuration(typ string) []byte {
	config, _ := docs.Starter(typ)
	switch {
	case r.config != "":
		return r.given
	case r.linear:
		return []byte(linearConfig)
	case typ == "clustering": // the last rows of a file are no more important than the first, so the model does not forget
		return bytes.Replace(config, []byte(`"k": 3`), fmt.Appendf(nil, `"k": %d, "forget": false`, r.clusters), 1)
	}
	return config
}

// learn reads the file, and trains an existing model, or a new one if that is nil.
func (r *run) learn(ctx context.Context, existing *estimator.Model) (*report.Report, error) {
	input, first := r.input, table.Ahead{Bytes: table.Memory, Sampled: r.known.Guessing}
	input.Names, input.Learned = append(r.known.Names(), r.Label), r.known.Learned()
	input.Keys, input.OnNA = r.keysInUse(), r.withNA.add
	input.Learns = r.known.Kinds // a model of edition 1 cannot tell predict which features are numbers
	first.Beside = r.test != "" && !strings.HasSuffix(r.test, "%")
	if r.addr != "" && !strings.HasSuffix(r.test, "%") {
		first.Pause = time.Second
	}
	if err := r.readOutcomes(input); err != nil {
		return nil, err
	}
	defer r.reportOutcomes()
	t, err := r.openAccepted(r.withTexts(input), first, func(t *table.Table) (err error) {
		r.Rows, err = r.examplesOf(t)
		return err
	})
	if err != nil {
		return nil, err
	}
	defer t.Close()

	if err := r.checkLabelNA(); err != nil {
		if !r.canKeepLabelNA() {
			return nil, err
		}
		r.input.Missing, r.Missing = marksWithoutNA, marksWithoutNA
		return r.learn(ctx, existing)
	}

	if existing != nil && len(r.Ignore) > 0 {
		if existing, err = r.ignore(ctx, existing, r.Rows.NewlyIgnored(r.known)); err != nil {
			return nil, err
		}
	}

	if err := r.arrange(); err != nil {
		return nil, err
	}
	if r.Tests != nil {
		defer r.Tests.Close()
	}
	if err := r.checkOutcomes(); err != nil {
		return nil, err
	}
	p := report.Begin(&r.Trainer, r.out, r.diag)
	candidates, err := r.candidates(ctx, existing)
	if err != nil {
		return nil, err
	}
	best := candidates[0]
	if r.addr == "" {
		defer best.Model.Close()
	}
	if err := cmp.Or(r.checkOutcomes(), r.checkLabelNA()); err != nil { // checked again, for the rows after those that were read ahead
		return nil, err
	}
	if p.Type == "anomaly" {
		p.Warn(r.file, droppedPoints(ctx, best.Model)...)
	}
	p.Conclude(candidates)
	if r.addr == "" {
		err = r.keep(ctx, p, best)
	}
	if r.addr != "" && examples.Supervised(p.Type) {
		err = r.write(p, r.curve(p, best))
	}
	if err == nil {
		p.ShowGroup(ctx, best)
		r.suggestNGrams()
		r.next(r.out, p, best)
	}
	return p, err
}

// keysInUse returns the names by which the options and the model's configuration refer to columns.
func (r *run) keysInUse() []string {
	return slices.Concat(r.Text, r.Numbers, r.Ignore, r.History, r.Dates.Columns(), []string{r.Weight, r.ID, r.Time}, r.known.DeclaredKeys())
}

// candidates trains the existing model, a new one, or one with each method. The best one comes first.
func (r *run) candidates(ctx context.Context, existing *estimator.Model) (_ []*training.Candidate, err error) {
	var one *training.Candidate
	switch {
	case r.compare:
		return r.Compare(ctx)
	case existing != nil:
		one, err = r.Teach(ctx, existing, r.known)
	case r.Type == "clustering" && r.config == "" && r.Rows.Whole && len(r.Rows.First) <= r.clusters:
		err = fmt.Errorf("%d clusters need more than %d rows; --clusters sets their number", r.clusters, len(r.Rows.First))
	default:
		one, err = r.Train(ctx, r.configuration(r.Rows.Type))
	}
	return []*training.Candidate{one}, err
}

// keep saves a local model.
func (r *run) keep(ctx context.Context, p *report.Report, t *training.Candidate) error {
	mayNeedOptions := examples.Supervised(p.Type) || p.Type == examples.NearestNeighbor
	if options := r.Rows.PredictOptions(); mayNeedOptions && !t.Kinds && options != "" {
		p.Warn(r.file, "the model has edition 1, which does not record how columns are used. For the same answers, predict needs"+options)
	}
	if err := r.save(ctx, p, t); err != nil || p.Type != "clustering" {
		return err
	}
	return r.showClusters(ctx, p, t)
}
