package examples

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/suggest"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// ErrOneLabel is the error for a new classifier whose rows all have the same label.
var ErrOneLabel = errors.New("there is nothing to learn")

// schema is how the rows of a file become examples.
type schema struct {
	Columns []Column
	Label   int // the index of the label's column, or noLabel
	Type    string
	Reason  string // why this type was chosen; empty if the user has chosen it
	Advice  string // what to do if the type is wrong
	byName  map[string]int
	missing []string // the marks for missing values; nil for the usual ones
	zeros   []string // numbers that are 0 if a row in a sparse format omits them
	stats   []stats  // the statistics of each column in the first rows
	Sampled int      // the size of the sample that most stats are from, if they are from a sample

	weight   int  // the index of the column with the weights, or noLabel
	time     int  // the index of the column of --time, or noLabel
	guessing bool // whether the model accepts guessed kinds and weights

	unlearned func(name string) bool // reports whether to leave out a column that the first rows lack; may be nil
	renames   *renames               // nil unless a model answers the records of a topic

	nested map[string]string // the uses that the user has chosen for objects and arrays, by name

	declarations []declared.Column // for configurations of edition 2
}

const noLabel = -1

// Choices are what the user says about columns, by name or number.
type Choices struct {
	Label, Weight         string
	ID                    string // the column with the ids, for a nearest neighbor model
	Text, Numbers, Ignore []string
	History               []string // the columns of ids that get a history
	Missing               []string
	Decimal               string // "point", "comma" or empty
	Zone                  string // the time zone of all times, NoZone, or empty to infer it for each column
	Dates                 dates.Option
	Time                  string // a column that has times, whatever it looks like
	Type                  string // the type of the model, or empty
	Server                string // the type of the server or the model file; empty for a new model
	kinds                 bool   // whether the model knows the kinds of columns, as in edition 2
	guessing              bool   // whether it takes guessed kinds and weights, as in edition 3
	continues             bool   // whether the model has learned before
	Strict                bool   // whether the first rows of an endless table must fit the model, like those of a file
	NGrams                bool   // whether texts get n-grams
	Undeclared            bool   // whether its configuration cannot say which columns are rare
}

// declares reports whether the model gets declarations, which record how its columns are read.
func (c Choices) declares() bool { return c.kinds && !c.Undeclared }

// Supervised reports whether a type of model learns from labels.
func Supervised(typ string) bool {
	return typ != "anomaly" && typ != "clustering" && typ != NearestNeighbor
}

// emptySchema returns a schema that can find the columns of a table.
func emptySchema(t *table.Table, want Choices) *schema {
	s := &schema{Label: noLabel, weight: noLabel, time: noLabel, guessing: want.guessing, byName: map[string]int{}, missing: want.Missing}
	for i, name := range t.Names() {
		s.byName[name] = i
	}
	return s
}

// newSchema decides how to use each column of a table.
func newSchema(t *table.Table, want Choices) (*schema, error) {
	s := emptySchema(t, want)
	typ := cmp.Or(want.Type, want.Server)
	names, err := s.findLabel(t, want.Label, Supervised(typ))
	if err != nil {
		return nil, err
	}
	uses, err := s.chosenUses(t, want)
	if err != nil {
		return nil, err
	}
	if typ == NearestNeighbor {
		if err := s.findID(t, want.ID, uses); err != nil {
			return nil, err
		}
	}
	if want.Time, err = s.findTime(t, want); err != nil {
		return nil, err
	}
	s.stats = gather(t, s.Label, want)
	if n := examined(t, want); n < len(t.First) {
		s.Sampled = n
	}
	for i, name := range names {
		// A column that has been constant so far may change later, and such a change is an anomaly.
		c := newColumn(name, uses[i], &s.stats[i], t.Paused || typ == "anomaly" || want.continues)
		if t.Endless && c.Why != "" { // other consumers, with other first rows, must learn the same columns
			c.Use, c.Why = asItComes, ""
		}
		s.Columns = append(s.Columns, c)
	}
	s.listZeros(t.Format().Sparse())
	if want.declares() && !Supervised(typ) {
		s.useRepeatedIDs(typ)
	}
	if want.kinds {
		s.useKinds(!want.Undeclared)
	}
	s.keepSome(want.kinds)
	if !s.used() && !t.Endless {
		return nil, s.noInput()
	}
	if err := s.chooseHistory(t, want.History); err != nil {
		return nil, err
	}
	if want.NGrams && !want.Undeclared {
		if err := s.chooseNGrams(); err != nil {
			return nil, err
		}
	}
	if want.kinds {
		s.chooseZones(t, want.Zone, Supervised(typ))
		s.listKinds()
	}
	s.countMissing(t.Format().Sparse())
	if !Supervised(typ) {
		s.Type = typ
		return s, nil
	}
	return s, s.decide(&s.stats[s.Label], want, t)
}

// countMissing sets the share of missing values of each column. A feature that a sparse format omits does not count as missing.
func (s *schema) countMissing(sparse bool) {
	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i]
		missing := own.rows - own.present
		if own.isNumber() && c.Use != asText || c.Use == AsTime {
			missing += own.placeholders
		}
		if !sparse || i == 0 {
			c.Missing = float64(max(missing, 0)) / float64(own.rows)
		}
	}
}

// findLabel sets the label, and returns the names of the columns.
func (s *schema) findLabel(t *table.Table, label string, needed bool) (names []string, err error) {
	switch names = t.Names(); {
	case !needed && label != "":
		err = fmt.Errorf("this type of model has no label; --ignore %s leaves the column out", shell.Quote(label))
	case label != "":
		if s.Label, err = s.find(t, label); err != nil && !t.Named() {
			if i, ok := onlyText(t); ok {
				s.Label, err, names = i, nil, slices.Clone(names)
				names[i] = label
			}
		}
	case needed && t.Format().Sparse():
		s.Label = 0
	case needed && t.Format().Labeled():
		s.Label = dataset.LabelIndex
	case needed:
		err = errors.New("--label COLUMN is needed: which column is to be predicted? " + list(t))
	}
	return names, err
}

// ErrNoLabels is the end of the error message for a table in which no row has a label.
var ErrNoLabels = errors.New("is empty")

// decide chooses the type of the model.
func (s *schema) decide(label *stats, want Choices, t *table.Table) error {
	c := &s.Columns[s.Label]
	c.Use, c.Why = asLabel, ""
	if label.present == 0 && (!t.Endless || want.Strict) {
		return fmt.Errorf("the column %q %w", c.Name, ErrNoLabels)
	}
	if c.forced && cmp.Or(want.Type, want.Server) == "regression" {
		return fmt.Errorf("the column %q cannot be text, because a regression needs numbers", c.Name)
	} else if c.forced {
		want.Type = "classifier"
	}
	if t.Endless && !want.Strict {
		s.Type = want.Server
		return nil
	}
	hasNumbers := slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Use == AsNumber })
	s.Type, s.Reason, s.Advice = chooseType(label, !hasNumbers, want.Server == "classifier")
	if want.Type != "" {
		s.Type, s.Reason = want.Type, ""
	} else if want.Server != "" && want.Server != s.Type {
		if s.Type == "regression" {
			return fmt.Errorf("the column %q %s, but the server is a classifier. To use the numbers as labels, add --type classifier", c.Name, s.Reason)
		}
		s.Type, s.Reason = want.Server, ""
	}
	if s.Type == "classifier" {
		if n := len(label.seen); want.Type == "" && label.present >= many && 2*n > min(label.present, maxSeen) {
			return fmt.Errorf("the column %q has a different value in most rows, such as %q. If these are labels, add --type classifier",
				c.Name, display.Cut(label.example, 40))
		}
		labels := len(label.seen)
		if !c.forced {
			labels = len(s.labelGroups())
		}
		c.Values, c.Other = different(labels), 0
		if labels == 1 && !t.Paused && !want.continues {
			return fmt.Errorf("%w: the column %q is always %q", ErrOneLabel, c.Name, label.example)
		}
		return nil
	}
	if label.numbers.n == 0 {
		return fmt.Errorf("the column %q has no numbers, which a regression needs", c.Name)
	}
	c.Values, c.Other = label.numbers.String(), label.others()
	return nil
}

// find returns the index of a column, given its name or its number, from 1.
func (s *schema) find(t *table.Table, name string) (int, error) {
	if i, ok := s.byName[name]; ok {
		return i, nil
	}
	if n, err := strconv.Atoi(name); err == nil && 1 <= n && n <= len(t.Names()) {
		return n - 1, nil
	}
	if i, ok := similar(name, t.Names()); ok {
		return i, nil
	}
	if i, ok := printedAs(name, t.Names()); ok {
		return i, nil
	}
	text := fmt.Sprintf("there is no column %q", name)
	if slices.Contains(t.Names(), name+"[0]") {
		return 0, fmt.Errorf("%q is an array, whose elements are the columns %s[0] and so on. A row has only one label", name, name)
	}
	if !t.Named() {
		return 0, fmt.Errorf("%s: the file has no names for its columns. Use a number, or --header yes if the first line has names. %s", text, list(t))
	}
	if near := suggest.Name(name, t.Names()); near != "" {
		return 0, fmt.Errorf("%s; did you mean %q? %s", text, near, list(t))
	}
	return 0, fmt.Errorf("%s. %s", text, list(t))
}

// similar returns the index of the only name that differs from name at most in case and Unicode form.
func similar(name string, names []string) (int, bool) {
	name = fold(name)
	return only(names, func(other string) bool { return fold(other) == name })
}

// longestName is the length to which a name is cut where a message advises an option.
const longestName = 200

// printedAs returns the index of the only name that a text stands for: as messages print it, or with other white space.
func printedAs(text string, names []string) (int, bool) {
	words := strings.Fields(fold(text))
	return only(names, func(name string) bool {
		return display.Cut(name, longestName) == text || slices.Equal(strings.Fields(fold(name)), words)
	})
}

// only returns the index of the name that matches, unless none or several do.
func only(names []string, matches func(string) bool) (int, bool) {
	i := slices.IndexFunc(names, matches)
	return i, i >= 0 && !slices.ContainsFunc(names[i+1:], matches)
}

// onlyText returns the column with texts, if there is only one. In a table without
// names, this is what the name of a label must mean.
func onlyText(t *table.Table) (index int, ok bool) {
	texts := make([]int, len(t.Names())) // for each column, how many more texts than numbers it has
	for _, row := range t.First.All {
		for _, v := range row.Values {
			if _, number := parse(cell.Point, v.Text); number || v.Kind == dataset.Number {
				texts[v.Column]--
			} else {
				texts[v.Column]++
			}
		}
	}
	found := 0
	for i, n := range texts {
		if n > 0 {
			index = i
			found++
		}
	}
	return index, found == 1
}

// list names the columns of a table for an error message, with their first values if
// they have no names.
func list(t *table.Table) string {
	const most = 30
	var all []string
	for i, name := range t.Names()[:min(len(t.Names()), most)] {
		name = display.Cut(name, 40)
		if !t.Named() {
			name = fmt.Sprint(i + 1)
			for _, v := range t.First.At(0).Values {
				if int(v.Column) == i {
					name += " (" + display.Cut(Text(&v), 20) + ")"
				}
			}
		}
		all = append(all, name)
	}
	if more := len(t.Names()) - most; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return "The columns are " + strings.Join(all, ", ")
}
