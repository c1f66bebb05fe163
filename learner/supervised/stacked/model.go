// Package stacked is edition 3 of the method adaptive, for classifiers and regressions. Linear models
// and a network learn the same typed rows, and a stack blends and calibrates their answers.
package stacked

import (
	"log/slog"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
)

// Wanted reports whether the configuration of a classifier or regression is for this package: it has the
// method adaptive in edition 3 or later, and the converter "auto".
func Wanted(cfg *config.Value) bool {
	e, _, _ := edition.Read(cfg) // the other methods report what is wrong
	method, ok := cfg.Member("method")
	converter, own := cfg.Member("converter")
	return e >= edition.Third && ok && method.Str == "adaptive" && (!own || converter.Kind == config.Null || converter.Str == "auto")
}

// Options are what a model is built from.
type Options struct {
	Declarations *rows.Source
	Regression   bool
	Linear       bool // whether the model has no network
	Shared       bool // whether the model takes part in MIX
	Log          *slog.Logger

	// Count returns the number of learned examples with a label. A classifier needs it.
	Count func(label []byte) uint64

	// Admit, if set, receives the labels in the result of a MIX, and returns a function that reports
	// whether the model may have one of them.
	Admit func(labels []string) func(label []byte) bool
}

// Configure returns the options in a configuration for which Wanted is true. more reads other
// members of its parameter. Errors are those of package config.
func Configure(cfg *config.Value, env engine.Env, more func(parameter *config.Reader)) (o Options, err error) {
	o.Shared, o.Log = env.Cluster, env.Log
	declarations, err := rows.Declare(cfg)
	if err != nil {
		return o, err
	}
	o.Declarations = rows.NewSource(declarations)

	top := config.Read(cfg.Without("edition").Without("columns").Without("converter").Without("method"), "")
	given := top.OptAny("parameter")
	if err := top.Err(); err != nil || given == nil {
		return o, err
	}

	parameter := config.Read(given, ".parameter")
	o.Linear, _ = parameter.OptBool("linear")
	more(parameter)
	return o, parameter.Err()
}

// Model is a classifier or a regression. Methods that change it need exclusive access; the others may be
// called concurrently, each with its own scratch and rows.
type Model struct {
	options  Options
	frequent *shared.Table[columns.Frequent]
	state
	budget  budget
	kept    []byte         // reusable memory for the row that is being learned, with its past
	replica linear.Replica // belongs to the goroutine that fills typed batches, which does not lock the model

	version uint64   // the number of MIX results that the model has received
	waiting bool     // whether the next result of a MIX has the last diff
	deleted []string // the labels that the last diff had, but the model has no longer
}

// state is all that a model has learned, except for the frequent values. Clear and Unpack replace it as a whole.
type state struct {
	ensemble  ensemble
	past      past
	hadNGrams bool // whether the state was unpacked from a model with n-grams
	local
}

// New returns a model that has learned nothing.
func New(o Options) *Model {
	m := &Model{options: o, frequent: shared.New(columns.Frequents), budget: budget{log: o.Log}}
	m.frequent.AssumeIncluded = true // replaying an earlier release's journal adds rows that the journaled MIX results lack
	m.state = m.empty()
	return m
}

func (m *Model) empty() state {
	s := state{ensemble: newEnsemble(&m.options, m.frequent), local: newLocal(&m.options)}
	s.past.Shared = m.options.Shared
	return s
}

// Clear forgets everything but the version and the number of peers.
func (m *Model) Clear() {
	m.frequent.Clear()
	m.state = m.empty()
	m.waiting = false
	m.budget.growth.mixed = 0
}

// Labels returns the number of labels. They have places from 0, in the order of their names.
func (m *Model) Labels() int { return len(m.ensemble.labels.order) }

// Label returns the label at a place.
func (m *Model) Label(place int) string {
	return m.ensemble.labels.names[m.ensemble.labels.order[place]]
}

// Find returns the place of a label, or -1.
func (m *Model) Find(label []byte) int {
	if place, ok := m.ensemble.labels.find(label); ok {
		return place
	}
	return -1
}

// AddLabel returns the place of a label, and adds it if necessary.
func (m *Model) AddLabel(label []byte) int {
	place := m.ensemble.labels.add(label)
	m.ensemble.linear.AddLabel(m.ensemble.labels.order[place])
	return place
}

// DeleteLabel removes a label with its weights, and reports whether it existed.
func (m *Model) DeleteLabel(label []byte) bool {
	e := &m.ensemble
	place, ok := e.labels.find(label)
	if !ok {
		return false
	}

	number := e.labels.order[place]
	m.local.deleteLabel(number)
	e.linear.DeleteLabel(number)
	if e.network != nil {
		e.network.DeleteLabel(number)
	}
	e.labels.remove(place)
	m.past.labels = slices.DeleteFunc(m.past.labels, func(name string) bool { return name == string(label) })

	// The result of a running MIX still has the label, and must not bring it back.
	if m.waiting {
		m.deleted = append(m.deleted, string(label))
	}
	return true
}

// Settle lets the network learn its latest rows a few more times, because no further rows will
// come. A network that has not proved better than the linear model would only learn their noise.
func (m *Model) Settle() {
	e := &m.ensemble
	if e.network == nil || e.stack.networkShare() <= 0.5 {
		return
	}

	e.network.Settle(new(e.context()))
	if e.isSteady() {
		m.rehearsal.measureNetwork(e)
	}
}

// AppendColumns appends the answer of get_columns.
func (m *Model) AppendColumns(b []byte) []byte {
	return m.ensemble.catalog.appendList(b, *m.options.Declarations.Load())
}

// Declare implements declarations.Reader.
func (m *Model) Declare(cfg *config.Value) (use func(), err error) {
	d, err := rows.Declare(cfg)
	return func() {
		before := *m.options.Declarations.Swap(&d)

		// Unlike the reservoir, the network keeps rows as it has read them, and would continue to learn the column from them.
		ends := func(key string) bool { return d.Ignores(key) && !before.Ignores(key) }
		if m.ensemble.network != nil && slices.ContainsFunc(m.ensemble.catalog.keys, ends) {
			m.ensemble.network.Forget(0)
		}
	}, err
}

// Empty implements declarations.Reader.
func (m *Model) Empty() bool { return m.ensemble.rows() == 0 }

// HasLearned reports whether a row had a key. The presence of this method signals to the server that declarations may be guessed.
func (m *Model) HasLearned(key string) bool {
	_, ok := m.ensemble.catalog.numbers[key]
	return ok
}

// Examples returns the number of learned rows.
func (m *Model) Examples() uint64 { return uint64(m.ensemble.rows()) }

// Status reports the keys of get_status.
func (m *Model) Status(set func(key, value string)) {
	e := &m.ensemble
	set("storage", "adaptive")
	set("num_features", strconv.Itoa(e.linear.Index().Len()))
	set("num_weights", strconv.Itoa(e.linear.Size()))
	classes := m.Labels()
	if e.regression && e.rows() > 0 {
		classes = 1 // as with the other linear methods
	}
	set("num_classes", strconv.Itoa(classes))
	set("num_columns", strconv.Itoa(len(e.catalog.columns)))
	set("max_columns", strconv.Itoa(cell.MaxColumns))
	m.budget.status(&m.state, set)
	if keys := e.catalog.hiddenDates(); len(keys) > 0 {
		set("hidden_dates", strings.Join(keys, ", "))
	}

	if m.options.Shared {
		set("num_features_diff", strconv.Itoa(e.linear.Unshared()))
		set("model_version", strconv.FormatUint(m.version, 10))
	}
	if e.network != nil {
		e.network.Status(set)
		set("network_share", strconv.FormatFloat(e.stack.networkShare(), 'f', 3, 64))
	}
}
