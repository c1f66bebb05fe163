package examples

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// Knowledge is what a model or its configuration says about its data and its answers.
type Knowledge struct {
	Config   []byte
	declared []declared.Column
	Columns  []client.Column
	Edition  int64
	Kinds    bool // whether the model knows the kinds of its columns, as in edition 2
	Guessing bool // whether it takes guessed kinds and weights
	Gaps     bool // whether a gap in a series is an anomaly to it
	Reasons  bool // whether it gives reasons for anomalies
	Labels   []string

	Declarable  bool // whether its configuration can get the kinds of the columns: not with edition 1 or columns of its own
	Recommended bool // whether the configuration has only the recommended method, in any edition, with any columns, with or without its network

	Probabilities bool // whether a classifier's scores are probabilities
	LogOdds       bool // whether the softmax of the scores is a probability, after scaling by the model's factor unless it is Guessing
}

// Configured returns what the configuration of a type of model says.
func Configured(typ string, text []byte) (*Knowledge, error) {
	cfg, err := config.Parse(text)
	if err != nil {
		return nil, err
	}
	k := &Knowledge{Config: text, Edition: 1}
	if edition, ok := cfg.Member("edition"); ok {
		k.Edition = edition.Int
	}
	_, listed := cfg.Member("columns")
	k.Kinds, k.Declarable = k.Edition >= 2, k.Edition >= 2 && !listed
	method, named := cfg.Member("method")
	k.Reasons = named && method.Str == "tails" && k.Edition >= 2
	k.Gaps = k.Reasons && k.Edition >= 3
	if named && method.Str == "adaptive" {
		parameter, tuned := cfg.Member("parameter")
		probabilities, ok := parameter.Member("probabilities")
		k.Probabilities = ok && probabilities.Bool
		k.LogOdds = !k.Probabilities
		k.Guessing = declared.AcceptsGuesses(cmp.Or(typ, "classifier"), cfg) // without a type, the label decides
		k.Recommended = Supervised(typ) && (!tuned || len(parameter.Without("linear").Members) == 0) &&
			len(cfg.Without("parameter").Without("edition").Without("columns").Without("label_timeout").Without("default_label").Members) == 1
	}
	k.declared, err = declared.All(cfg)
	return k, err
}

// Examples returns how often the most frequent column was learned.
func (k *Knowledge) Examples() (most uint64) {
	for _, c := range k.Columns {
		most = max(most, c.Count)
	}
	return most
}

// Names returns the keys of the columns.
func (k *Knowledge) Names() (all []string) {
	for _, c := range k.Columns {
		all = append(all, c.Key)
	}
	return all
}

// Inputs returns the keys, among the given ones, whose values the model has learned and uses.
func (k *Knowledge) Inputs(keys []string) (inputs []string) {
	for _, c := range k.Columns {
		if isInput(c) && slices.Contains(keys, c.Key) {
			inputs = append(inputs, c.Key)
		}
	}
	return inputs
}

func isInput(c client.Column) bool {
	return c.Count > 0 && c.Kind != cell.Weight.String() && c.Kind != cell.Ignored.String()
}

// DeclaredKeys returns the keys of the columns that the configuration declares.
func (k *Knowledge) DeclaredKeys() (all []string) {
	for _, d := range k.declared {
		all = append(all, d.Key)
	}
	return all
}

// Given returns the columns that the configuration declares as the label and as the weight. Either may be empty.
func (k *Knowledge) Given() (label, weight string) {
	for _, d := range k.declared {
		if d.Target {
			label = d.Key
		} else if d.Kind == cell.Weight {
			weight = d.Key
		}
	}
	return label, weight
}

// target returns the index of the declared label, or -1.
func (k *Knowledge) target() int {
	return slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Target })
}

// checkLabel returns an error if training with a schema would teach the model to predict something else.
func (k *Knowledge) checkLabel(s *schema) error {
	if s.Label == noLabel || k.target() < 0 {
		return nil
	}
	label, target := s.Columns[s.Label].Name, k.declared[k.target()].Key
	_, hasTarget := s.byName[target]
	isInput := slices.ContainsFunc(k.Columns, func(c client.Column) bool { return c.Key == label && c.Count > 0 })
	if label != target && (hasTarget || isInput) {
		return fmt.Errorf("the model predicts %q, not %q. Use --label %s, or another model", target, label, shell.Quote(target))
	}
	return nil
}

// Forms describes the values that the model has learned. A model of edition 1 would take a converted date for a word.
func (k *Knowledge) Forms() *dataset.Forms {
	forms := &dataset.Forms{RawTimes: k.Edition == 1, Numbers: map[string]float64{}, Texts: map[string]string{}}
	for _, c := range k.Columns {
		switch {
		case c.Kind == cell.Number.String():
			forms.Numbers[c.Key] = c.Max
		case c.Kind != cell.Time.String() && len(c.Values) > 0:
			forms.Texts[c.Key] = c.Values[0].Value
		}
	}
	return forms
}

// Missing returns the marks for missing values that learn has declared, or nil.
func (k *Knowledge) Missing() []string {
	if i := slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Missing != nil && !omitsZeros(d) }); i >= 0 {
		return k.declared[i].Missing
	}
	return nil
}

var errUnnamed = errors.New("the columns need names, because the features of a sparse format have no order. If the first line has them, add --header yes")

// indexed reports whether the model's columns are the numbered features of LIBSVM text.
func (k *Knowledge) indexed() bool {
	return k.target() == 0 && k.declared[0].Key == "label" && len(k.declared) > 1 &&
		!slices.ContainsFunc(k.declared[1:], func(d declared.Column) bool { return strings.Trim(d.Key, "0123456789") != "" })
}

// keys returns the key of each column of a table. Columns without names are taken in the order of the
// declarations, with or without the label.
func (k *Knowledge) keys(t *table.Table) ([]string, error) {
	keys := slices.Clone(t.Names())
	switch {
	case !t.Named() && k.indexed():
		return nil, errUnnamed
	case !t.Named() && len(k.declared) > 0 && len(k.declared) == len(k.Columns):
		return k.keysByPosition(t)
	case len(k.Columns) <= manyColumns && !t.Format().Sparse():
		names := k.Names()
		for i, name := range keys {
			if j, ok := similar(name, names); ok && !slices.Contains(keys, names[j]) {
				keys[i] = names[j]
			}
		}
	}
	return keys, nil
}

// schema returns how to read a table for the model, and warnings about columns that only the table or only the model has.
func (k *Knowledge) schema(t *table.Table, want Choices) (s *schema, warnings []string, err error) {
	keys, err := k.keys(t)
	if err != nil {
		return nil, nil, err
	}
	want.guessing = k.Guessing
	s = emptySchema(t, want)
	switch s.Type = want.Type; {
	case want.Label != "" || !Supervised(s.Type):
		_, err = s.findLabel(t, want.Label, Supervised(s.Type))
	case t.Format().Sparse():
		s.Label = 0
	case t.Format().Labeled():
		s.Label = dataset.LabelIndex
	case k.target() >= 0:
		s.Label = slices.Index(keys, k.declared[k.target()].Key)
	}
	if err != nil {
		return nil, nil, err
	}
	uses, err := s.chosenUses(t, want)
	if err != nil {
		return nil, nil, err
	}
	want.Undeclared = !k.Kinds
	s.stats = gather(t, s.Label, want)
	for i, key := range keys {
		c := newColumn(key, uses[i], &s.stats[i], true)
		if t.Endless && c.Why != "" {
			c.Use, c.Why = asItComes, ""
		}
		s.Columns = append(s.Columns, c)
	}
	if k.Kinds {
		warnings, err = k.apply(s, t, want.Strict)
	} else {
		s.listZeros(t.Format().Sparse())
	}
	return s, warnings, err
}

// modelColumn is what a model declares and has learned about a column. Either may be empty.
type modelColumn struct {
	client.Column
	declaration declared.Column
}

// byKey returns a function that finds the model's column for a column of a file, which may be an element of an array.
func (k *Knowledge) byKey() func(name string) (modelColumn, bool) {
	all := map[string]modelColumn{}
	for _, c := range k.Columns {
		all[c.Key] = modelColumn{Column: c}
	}
	for _, d := range k.declared {
		all[d.Key] = modelColumn{all[d.Key].Column, d}
	}
	return func(name string) (modelColumn, bool) {
		own, ok := all[name]
		if !ok {
			own, ok = all[name[:cell.Base(name)]]
		}
		return own, ok
	}
}

// kind returns the kind by which the model reads the column. A column that was guessed to be useless has the kind
// of its values, once it has any.
func (m modelColumn) kind() cell.Kind {
	if d := m.declaration; d.Kind != cell.Unknown && (!d.Guessed || d.Kind != cell.Ignored || m.Count == 0) {
		return d.Kind
	}
	if kind, _ := cell.KindNamed(m.Kind); kind != cell.Ignored || !m.declaration.Guessed {
		return kind
	}
	return cell.Unknown
}

// adopt makes a file's column be read in the same way as the model's column.
func (c *Column) adopt(own modelColumn, s *stats, separator byte) {
	d := own.declaration
	c.rare = c.rare && own.Count == 0
	c.History = d.History
	c.Use, c.forced, c.guessed = useOf(own.kind()), own.kind() != cell.Time, d.Kind == cell.Unknown || d.Guessed
	if c.keepsZeros = d.Kind == own.kind() && d.Kind != cell.Unknown; c.keepsZeros {
		c.spelling = s.reread(d.Spelling, separator)
		if s.spelling.Unit == "%" && d.Unit == "" && likePercentagePoints(own.Max) {
			c.spelling.Unit = "%"
		}
	} else if s.dates.stated {
		c.spelling.Dates = s.dates.notation
	}
}

// continueWith makes a training schema read the columns that the model knows in the model's way, whatever they
// look like in this file, unless the user has chosen their use.
func (k *Knowledge) continueWith(s *schema, separator byte) {
	find := k.byKey()
	for i := range s.Columns {
		c := &s.Columns[i]
		own, _ := find(c.Name)
		switch kind := own.kind(); {
		case i == s.weight && kind == cell.Weight:
			c.Name, c.spelling = own.declaration.Key, s.stats[i].reread(own.declaration.Spelling, separator)
		case i == s.Label || c.forced || kind == cell.Unknown || kind == cell.Ignored && own.declaration.Guessed:
		default:
			c.adopt(own, &s.stats[i], separator)
			c.Why = ""
			if c.Use == asItComes && s.stats[i].present > 0 {
				c.Use, c.forced = asText, false
			}
		}
	}
	k.dropZeros(s)
}

// apply makes a schema read the columns as the model has learned them.
func (k *Knowledge) apply(s *schema, t *table.Table, strict bool) ([]string, error) {
	find, present, sparse, separator := k.byKey(), map[string]bool{}, t.Format().Sparse(), t.Separator()
	if t.Endless && len(k.Columns) < cell.MaxColumns {
		s.unlearned = func(name string) bool { _, ok := find(name); return !ok }
		s.renames = newRenames(k, s)
	}
	var extra, lacking, zeros []string
	most := k.Examples()
	for i := range s.Columns {
		c := &s.Columns[i]
		own, ok := find(c.Name)
		if i == s.Label || c.forced && c.Use == leftOut || sparse && i == 0 {
			continue
		}
		if !ok && len(k.Columns) < cell.MaxColumns {
			c.Use, c.forced, extra = leftOut, true, append(extra, c.Name)
			continue
		}
		c.adopt(own, &s.stats[i], separator)
		present[own.Key] = c.Use != leftOut
	}
	k.dropZeros(s)
	for i, c := range s.Columns {
		if own, _ := find(c.Name); !c.rare && c.Use != leftOut && hasUnlearnedZeros(&s.stats[i], own.Column, own.declaration.Spelling, most) {
			zeros = append(zeros, c.Name)
		}
	}
	used := false
	for _, c := range k.Columns {
		used = used || present[c.Key]
		if isInput(c) && !present[c.Key] {
			lacking = append(lacking, c.Key)
		}
	}
	switch s.zeros = k.zeros(); {
	case sparse && !used && len(extra) > 0:
		return []string{"no feature of the first rows occurred in training, so the answers mean little: " + display.Some(extra)}, nil
	case sparse:
		return nil, nil
	case t.Endless && (used || !strict):
		return columnWarnings(nil, extra), nil
	case !used:
		return nil, fmt.Errorf("the file has none of the model's columns, which are %s. It has %s", display.Some(lacking), display.Some(s.names()))
	}
	if err := renamed(k.absent(s, usual), extra); err != nil {
		return nil, err
	}
	warnings := columnWarnings(lacking, extra)
	if len(zeros) > 0 {
		warnings = append(warnings, "the model has learned these columns rarely, and never as 0: "+display.Some(zeros)+
			". If it was trained with LIBSVM or Vowpal Wabbit text, predict in that format, too")
	}
	return warnings, nil
}

// useOf returns how to use the column of a file for a model's column of a kind.
func useOf(kind cell.Kind) string {
	switch kind {
	case cell.Number, cell.Vector:
		return AsNumber
	case cell.Time:
		return AsTime
	case cell.Ignored, cell.Weight:
		return leftOut
	}
	return asItComes
}

// Learned returns the columns that the model has learned, in the form of dataset.Options. It is empty but not nil
// for a model that records no columns, which takes a feature without a value for a word.
func (k *Knowledge) Learned() map[string]bool {
	all := map[string]bool{}
	for _, c := range k.Columns {
		if c.Count > 0 {
			all[c.Key] = c.Kind == cell.Number.String()
		}
	}
	return all
}
