package learn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// knowledge is what a trained model says about its data and its answers.
type knowledge struct {
	declared []declared.Column
	columns  []client.Column
	edition  int64
	kinds    bool // whether it knows its columns, as in edition 2
	guessing bool // whether it takes guessed kinds and weights
	labels   []string

	probabilities bool // the scores of a classifier are probabilities
	logOdds       bool // their softmax is, after the model's factor unless it is guessing
}

// knowledge asks a model for that.
func (m *model) knowledge(ctx context.Context) (k *knowledge, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	text, err := m.Classifier(m.name).GetConfig(ctx) // which all types have
	if err != nil {
		return nil, err
	}
	if k, err = configured(m.typ, []byte(text)); err != nil {
		return nil, err
	}
	if k.columns, k.kinds, err = m.columns(ctx); err != nil {
		return nil, err
	}
	k.logOdds = k.logOdds && k.kinds
	k.labels, err = m.labels(ctx)
	return k, err
}

// configured returns what the configuration of a type of model says.
func configured(typ string, text []byte) (*knowledge, error) {
	cfg, err := config.Parse(text)
	if err != nil {
		return nil, err
	}
	k := &knowledge{edition: editionOf(text), kinds: hasColumns(text), guessing: supervised(typ) && takesGuesses(text)}
	if method, ok := cfg.Member("method"); ok && method.Str == "adaptive" {
		parameter, _ := cfg.Member("parameter")
		probabilities, ok := parameter.Member("probabilities")
		k.probabilities = ok && probabilities.Bool
		k.logOdds = !k.probabilities
	}
	k.declared, err = declared.All(cfg)
	return k, err
}

// examples returns how often the most frequent column was learned.
func (k *knowledge) examples() (most uint64) {
	for _, c := range k.columns {
		most = max(most, c.Count)
	}
	return most
}

// names returns the keys of the columns.
func (k *knowledge) names() (all []string) {
	for _, c := range k.columns {
		all = append(all, c.Key)
	}
	return all
}

// target returns the index of the declared label, or -1.
func (k *knowledge) target() int {
	return slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Target })
}

// checkLabel returns an error if training with a schema would teach the model to predict something else.
func (k *knowledge) checkLabel(s *schema) error {
	if s.label == noLabel || k.target() < 0 {
		return nil
	}
	label, target := s.columns[s.label].Name, k.declared[k.target()].Key
	_, hasTarget := s.byName[target]
	isInput := slices.ContainsFunc(k.columns, func(c client.Column) bool { return c.Key == label && c.Count > 0 })
	if label != target && (hasTarget || isInput) {
		return fmt.Errorf("the server's model predicts %q, not %q. Use --label %s, or another server", target, label, quote(target))
	}
	return nil
}

// missing returns the marks for missing values that learn has declared, or nil.
func (k *knowledge) missing() []string {
	if i := slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Missing != nil && !omitsZeros(d) }); i >= 0 {
		return k.declared[i].Missing
	}
	return nil
}

var errUnnamed = errors.New("the columns need names, because the features of a sparse format have no order. If the first line has them, add --header yes")

// indexed reports whether the model's columns are the numbered features of LIBSVM text.
func (k *knowledge) indexed() bool {
	return k.target() == 0 && k.declared[0].Key == "label" && len(k.declared) > 1 &&
		!slices.ContainsFunc(k.declared[1:], func(d declared.Column) bool { return strings.Trim(d.Key, "0123456789") != "" })
}

// keys returns the key of each column of a table. Those without names have the order of the
// declarations, with or without the label.
func (k *knowledge) keys(t *table) ([]string, error) {
	keys, target := slices.Clone(t.Names()), k.target()
	switch {
	case !t.Named() && k.indexed():
		return nil, errUnnamed
	case !t.Named() && len(k.declared) > 0 && len(k.declared) == len(k.columns):
		all := k.declared
		if target >= 0 && len(keys) == len(all)-1 {
			all = slices.Delete(slices.Clone(all), target, target+1)
		}
		if len(keys) != len(all) {
			return nil, fmt.Errorf("the file has %d columns without names, but the model has %d: %s", len(keys), len(all), some(k.names()))
		}
		for i := range keys {
			keys[i] = all[i].Key
		}
	case len(k.columns) <= manyColumns && !t.Format().Sparse():
		names := k.names()
		for i, name := range keys {
			if j, ok := similar(name, names); ok && !slices.Contains(keys, names[j]) {
				keys[i] = names[j]
			}
		}
	}
	return keys, nil
}

// schema returns how to read a table for the model, and warnings about columns that only one of them has.
func (k *knowledge) schema(t *table, want choices) (s *schema, warnings []string, err error) {
	keys, err := k.keys(t)
	if err != nil {
		return nil, nil, err
	}
	want.guessing = k.guessing
	s = emptySchema(t, want)
	switch s.typ = want.typ; {
	case want.label != "" || !supervised(s.typ):
		_, err = s.findLabel(t, want.label, supervised(s.typ))
	case t.Format().Sparse():
		s.label = 0
	case k.target() >= 0:
		s.label = slices.Index(keys, k.declared[k.target()].Key)
	}
	if err != nil {
		return nil, nil, err
	}
	uses, err := s.chosenUses(t, want)
	if err != nil {
		return nil, nil, err
	}
	want.undeclared = !k.kinds
	s.stats = gather(t, s.label, want)
	for i, key := range keys {
		s.columns = append(s.columns, newColumn(key, uses[i], &s.stats[i], true))
	}
	if k.kinds {
		warnings, err = k.apply(s, t.Format().Sparse(), t.Separator())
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

// byKey returns a function that finds the model's column for one of a file, which may be an element of an array.
func (k *knowledge) byKey() func(name string) (modelColumn, bool) {
	all := map[string]modelColumn{}
	for _, c := range k.columns {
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

// kind returns the kind by which the model reads the column. One that was guessed to be useless has
// the kind of its values, once it has any.
func (m modelColumn) kind() cell.Kind {
	if d := m.declaration; d.Kind != cell.Unknown && (!d.Guessed || d.Kind != cell.Ignored || m.Count == 0) {
		return d.Kind
	}
	if kind, _ := cell.KindNamed(m.Kind); kind != cell.Ignored || !m.declaration.Guessed {
		return kind
	}
	return cell.Unknown
}

// adopt makes the column of a file be read as the model's.
func (c *column) adopt(own modelColumn, s *stats, separator byte) {
	d := own.declaration
	c.Use, c.forced, c.guessed = useOf(own.kind()), own.kind() != cell.Time, d.Kind == cell.Unknown || d.Guessed
	if c.keepsZeros = d.Kind == own.kind() && d.Kind != cell.Unknown; c.keepsZeros {
		c.spelling = s.reread(d.Spelling, separator)
	}
}

// continueWith makes a schema for training read the columns that a guessing model knows as that does,
// whatever they look like in this file, unless the user has chosen their use.
func (k *knowledge) continueWith(s *schema, separator byte) {
	find := k.byKey()
	for i := range s.columns {
		c := &s.columns[i]
		own, _ := find(c.Name)
		switch kind := own.kind(); {
		case i == s.weight && kind == cell.Weight:
			c.Name, c.spelling = own.declaration.Key, s.stats[i].reread(own.declaration.Spelling, separator)
		case i == s.label || c.forced || kind == cell.Unknown || kind == cell.Ignored && own.declaration.Guessed:
		default:
			c.adopt(own, &s.stats[i], separator)
			if c.Why = ""; c.Use == asItComes && s.stats[i].present > 0 {
				c.Use, c.forced = asText, false
			}
		}
	}
}

// apply makes a schema read the columns as the model has learned them.
func (k *knowledge) apply(s *schema, sparse bool, separator byte) ([]string, error) {
	find, present := k.byKey(), map[string]bool{}
	var extra, lacking, zeros []string
	most := k.examples()
	for i := range s.columns {
		c := &s.columns[i]
		own, ok := find(c.Name)
		if i == s.label || c.forced && c.Use == leftOut || sparse && i == 0 {
			continue
		}
		if !ok && len(k.columns) < cell.MaxColumns {
			c.Use, c.forced, extra = leftOut, true, append(extra, c.Name)
			continue
		}
		c.adopt(own, &s.stats[i], separator)
		present[own.Key] = c.Use != leftOut
		if hasUnlearnedZeros(&s.stats[i], own.Column, own.declaration.Spelling, most) {
			zeros = append(zeros, c.Name)
		}
	}
	used := false
	for _, c := range k.columns {
		if used = used || present[c.Key]; c.Count > 0 && !present[c.Key] && c.Kind != cell.Weight.String() {
			lacking = append(lacking, c.Key)
		}
	}
	switch s.zeros = k.zeros(); {
	case sparse && !used && len(extra) > 0:
		return []string{"no feature of the first rows occurred in training, so the answers mean little: " + some(extra)}, nil
	case sparse:
		return nil, nil
	case !used:
		return nil, fmt.Errorf("the file has none of the model's columns, which are %s. It has %s", some(lacking), some(s.names()))
	}
	warnings := columnWarnings(lacking, extra)
	if len(zeros) > 0 {
		warnings = append(warnings, "the model has learned these columns rarely, and never as 0: "+some(zeros)+
			". If it was trained with LIBSVM or Vowpal Wabbit text, predict in that format, too")
	}
	return warnings, nil
}

// useOf returns how to use the column of a file for a model's column of a kind.
func useOf(kind cell.Kind) string {
	switch kind {
	case cell.Number, cell.Vector:
		return asNumber
	case cell.Time:
		return asTime
	case cell.Ignored, cell.Weight:
		return leftOut
	}
	return asItComes
}

// answerNames returns the names of the columns with the answers of a type of model.
func (k *knowledge) answerNames(typ string) []string {
	if typ == "classifier" && (k.probabilities || k.logOdds) {
		return []string{"prediction", "probability"}
	}
	return strings.Fields(map[string]string{"classifier": "prediction score", "regression": "prediction", "anomaly": "score", "clustering": "cluster"}[typ])
}

// answerValues returns the values of these columns.
func (k *knowledge) answerValues(typ string, a answer) []any {
	switch {
	case typ == "clustering" && math.IsNaN(a.value):
		return []any{""}
	case typ != "classifier":
		return []any{a.value}
	case k.logOdds:
		return []any{a.label, round(a.share)}
	}
	return []any{a.label, round(a.value)}
}
