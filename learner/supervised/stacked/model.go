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
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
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
	Linear       bool // whether there is no network
	Shared       bool // whether the model takes part in MIX
	Log          *slog.Logger

	// Count returns the number of learned examples with a label. A classifier needs it.
	Count func(label []byte) uint64

	// Admit, if set, receives the labels in the result of a MIX, and returns a function that reports
	// whether the model may have one of them.
	Admit func(labels []string) func(label []byte) bool
}

// Configure returns the options in a configuration that is wanted. more reads other members of its
// parameter. Errors are those of package config.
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
	options    Options
	regression bool
	frequent   *shared.Table[columns.Frequent]
	state
	rehearsal rehearsal
	replica   linear.Replica // belongs to the goroutine that fills typed batches, which does not lock the model

	// limit is the most bytes that the model may have, or 0 for any. A row is learned with its own limit instead, which a
	// journal records.
	limit uint64
	// evicting is set by the first eviction, so that only that one is logged.
	evicting bool

	version uint64   // the number of results of MIX that the model has received
	waiting bool     // whether the next result of a MIX has the last diff
	deleted []string // the labels that the last diff had, but the model has no longer
}

// state is all that a model has learned, except for the frequent values. Clear and Unpack replace it as a whole.
type state struct {
	totals  totals
	labels  labels
	catalog catalog
	target  shape.Tracker
	linear  *linear.Models
	network *deep.Network // nil if the model is only linear
	stack   stack
	trend   trendExpert // a classifier leaves it empty
	settled uint32      // the highest feature that an earlier row had
	growth  growth
	past    past

	hadNGrams bool // whether it was unpacked from a model with n-grams
	local
}

// totals are sums over all rows. common has them as of the last MIX, and is equal on all servers. all also includes the rows
// that this server has learned since. sent is what all was at the last diff.
type totals struct{ all, common, sent [totalsSize]float64 }

// The indexes of the totals.
const (
	rowsAt    = iota
	numbersAt // the numbers in columns with shapes, except for the first ones if they are strays
	weightsAt // the logarithms of the rows' weights
	clockAt   // the rows again, but a MIX adds only those of the busiest server
	strayAt   // the values for whose columns there was no room
	skippedAt // the values that were not admitted as features
	evictedAt // the features that were evicted
	totalsSize
)

// New returns a model that has learned nothing.
func New(o Options) *Model {
	m := &Model{options: o, regression: o.Regression, frequent: shared.New(columns.Frequents)}
	m.frequent.AssumeIncluded = true // the replay of an earlier release's journal adds rows that its MIX results lack
	m.state = m.empty()
	m.rehearsal.reader = rows.NewReader(o.Declarations)
	return m
}

func (m *Model) empty() state {
	s := state{
		catalog: newCatalog(m.frequent),
		target:  shape.Tracker{Targets: true},
		linear:  linear.New(m.models(), m.options.Shared),
		stack:   newStack(m.regression, !m.options.Linear),
	}
	s.past.Shared = m.options.Shared
	if !m.options.Linear {
		s.network = deep.New(m.options.Shared)
	}
	return s
}

// Clear forgets everything but the version and the number of peers.
func (m *Model) Clear() {
	m.frequent.Clear()
	peers := m.growth.peers
	m.state = m.empty()
	m.waiting = false
	m.growth.peers = peers
}

// models returns the number of linear models. A regression also predicts the logarithm of its target.
func (o *Options) models() int {
	if o.Regression {
		return 2
	}
	return 1
}

func (m *Model) models() int { return m.options.models() }

func (s *state) rows() float64  { return s.totals.all[rowsAt] }
func (s *state) clock() float64 { return s.totals.all[clockAt] + 1 }

// bothTargets are the outputs of a regression's network: the target and its logarithm.
var bothTargets = []int{0, 1}

// context returns what the network needs to know of the columns and the labels or targets.
func (m *Model) context() deep.Context {
	c := deep.Context{Columns: m.catalog.numeric, Labels: m.labels.order, Hidden: m.catalog.hidden}
	if m.regression {
		c.Labels, c.Target = bothTargets, &m.target.Shape
	}
	return c
}

// Labels returns the number of labels. They have places from 0, in the order of their names.
func (m *Model) Labels() int { return len(m.labels.order) }

// Label returns the label at a place.
func (m *Model) Label(place int) string { return m.labels.names[m.labels.order[place]] }

// Find returns the place of a label, or -1.
func (m *Model) Find(label []byte) int {
	if place, ok := m.labels.find(label); ok {
		return place
	}
	return -1
}

// AddLabel returns the place of a label, and adds it if necessary.
func (m *Model) AddLabel(label []byte) int {
	place := m.labels.add(label)
	m.linear.AddLabel(m.labels.order[place])
	return place
}

// DeleteLabel removes a label with its weights, and reports whether it existed.
func (m *Model) DeleteLabel(label []byte) bool {
	place, ok := m.labels.find(label)
	if !ok {
		return false
	}

	number := m.labels.order[place]
	m.local.deleteLabel(number)
	m.linear.DeleteLabel(number)
	if m.network != nil {
		m.network.DeleteLabel(number)
	}
	m.labels.remove(place)
	m.past.labels = slices.DeleteFunc(m.past.labels, func(name string) bool { return name == string(label) })

	// The result of a running MIX still has the label, and must not bring it back.
	if m.waiting {
		m.deleted = append(m.deleted, string(label))
	}
	return true
}

// Settle lets the network learn its latest rows some more times, because no others will come. One that has
// not proved better than the linear model would only learn their noise.
func (m *Model) Settle() {
	if m.network != nil && m.stack.networkShare() > 0.5 {
		m.network.Settle(new(m.context()))
	}
}

// AppendColumns appends the answer of get_columns.
func (m *Model) AppendColumns(b []byte) []byte {
	return m.catalog.appendList(b, *m.options.Declarations.Load())
}

// Declare implements declarations.Reader.
func (m *Model) Declare(cfg *config.Value) (use func(), err error) {
	d, err := rows.Declare(cfg)
	return func() {
		before := *m.options.Declarations.Swap(&d)

		// Unlike the reservoir, the network keeps rows as it has read them, and would continue to learn the column from them.
		ends := func(key string) bool { return d.Ignores(key) && !before.Ignores(key) }
		if m.network != nil && slices.ContainsFunc(m.catalog.keys, ends) {
			m.network.Forget(0)
		}
	}, err
}

// Empty implements declarations.Reader.
func (m *Model) Empty() bool { return m.rows() == 0 }

// HasLearned reports whether a row had a key. By this method, a server knows that declarations may be guessed.
func (m *Model) HasLearned(key string) bool {
	_, ok := m.catalog.numbers[key]
	return ok
}

// Examples returns the number of learned rows.
func (m *Model) Examples() uint64 { return uint64(m.rows()) }

// Status reports the keys of get_status.
func (m *Model) Status(set func(key, value string)) {
	set("storage", "adaptive")
	set("num_features", strconv.Itoa(m.linear.Index().Len()))
	set("num_weights", strconv.Itoa(m.linear.Size()))
	classes := m.Labels()
	if m.regression && m.rows() > 0 {
		classes = 1 // as with the other linear methods
	}
	set("num_classes", strconv.Itoa(classes))
	set("num_columns", strconv.Itoa(len(m.catalog.columns)))
	set("max_columns", strconv.Itoa(cell.MaxColumns))
	m.memoryStatus(set)
	if keys := m.catalog.hiddenDates(); len(keys) > 0 {
		set("hidden_dates", strings.Join(keys, ", "))
	}

	if m.options.Shared {
		set("num_features_diff", strconv.Itoa(m.linear.Unshared()))
		set("model_version", strconv.FormatUint(m.version, 10))
	}
	if m.network != nil {
		m.network.Status(set)
		set("network_share", strconv.FormatFloat(m.stack.networkShare(), 'f', 3, 64))
	}
}
