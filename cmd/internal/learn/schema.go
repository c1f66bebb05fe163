package learn

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// schema is how the rows of a file become examples.
type schema struct {
	columns []column
	label   int // its index
	typ     string
	why     string // that type; empty if the user has chosen it
	other   string // what to do if it is wrong
	byName  map[string]int

	declarations []declaration // for configurations of edition 2
}

// choices are what the user says about columns, by name or number.
type choices struct {
	label                 string
	text, numbers, ignore []string
	typ                   string // of the model, or empty
	server                string // the type of the server; empty without one
	kinds                 bool   // whether the model knows the kinds of columns, as in edition 2
}

// newSchema decides how to use each column of a table.
func newSchema(t *table, want choices) (*schema, error) {
	names := t.Names()
	s := &schema{byName: make(map[string]int)}
	for i, name := range names {
		s.byName[name] = i
	}
	var err error
	switch {
	case want.label != "":
		if s.label, err = s.find(t, want.label); err != nil && !t.Named() {
			if i, ok := onlyText(t); ok {
				s.label, err, names = i, nil, slices.Clone(names)
				names[i] = want.label
			}
		}
	case !t.HasLabel():
		err = errors.New("--label COLUMN is needed: which column is to be predicted? " + list(t))
	}
	if err != nil {
		return nil, err
	}
	uses := make([]string, len(names))
	for use, columns := range map[string][]string{asText: want.text, asNumber: want.numbers, leftOut: want.ignore} {
		for _, name := range columns {
			i, err := s.find(t, name)
			if err != nil {
				return nil, err
			}
			if i == s.label || uses[i] != "" {
				return nil, fmt.Errorf("the column %q cannot be used in two ways", name)
			}
			uses[i] = use
		}
	}
	all := make([]stats, len(names))
	for _, row := range t.ahead {
		for i := range row {
			all[row[i].Column].add(&row[i], int(row[i].Column) == s.label)
		}
	}
	for i, name := range names {
		s.columns = append(s.columns, newColumn(name, uses[i], &all[i], len(t.ahead), t.CommaSeparated()))
	}
	if want.kinds {
		s.useKinds(all, t.CommaSeparated())
	}
	if s.keepSome(); !s.used() {
		return nil, fmt.Errorf("there is no column to predict %q from", names[s.label])
	}
	if want.kinds {
		s.listKinds(all, t.CommaSeparated())
	}
	return s, s.decide(&all[s.label], want, t)
}

// decide chooses the type of the model.
func (s *schema) decide(label *stats, want choices, t *table) error {
	c := &s.columns[s.label]
	c.Use, c.Why = asLabel, ""
	if label.present == 0 {
		return fmt.Errorf("the column %q is empty", c.Name)
	}
	if s.typ, s.why, s.other = chooseType(label, t.CommaSeparated()); want.typ != "" {
		s.typ, s.why = want.typ, ""
	} else if want.server != "" && want.server != s.typ {
		if s.typ == "regression" {
			return fmt.Errorf("the column %q %s, but the server is a classifier. To use the numbers as labels, add --type classifier", c.Name, s.why)
		}
		s.typ, s.why = want.server, ""
	}
	if s.typ == "classifier" {
		if n := len(label.seen); want.typ == "" && label.present >= many && 2*n > min(label.present, maxSeen) {
			return fmt.Errorf("the column %q has a different value in most rows, such as %q. If these are labels, add --type classifier",
				c.Name, cut(label.example, 40))
		}
		c.Values, c.Other = label.different(), 0
		if len(label.seen) == 1 {
			return fmt.Errorf("there is nothing to learn: the column %q is always %q", c.Name, label.example)
		}
		return nil
	}
	n, numbers := label.numbers(t.CommaSeparated())
	if c.notation = n; numbers.n == 0 {
		return fmt.Errorf("the column %q has no numbers, which a regression needs", c.Name)
	}
	c.Values, c.Other = numbers.String(), label.present-numbers.n
	return nil
}

// used reports whether there is a column besides the label that is not left out.
func (s *schema) used() bool {
	used := func(c column) bool { return c.Use != leftOut }
	return slices.ContainsFunc(s.columns[:s.label], used) || slices.ContainsFunc(s.columns[s.label+1:], used)
}

// keepSome uses texts that are all different after all if there is nothing else.
func (s *schema) keepSome() {
	if s.used() {
		return
	}
	for i := range s.columns {
		if c := &s.columns[i]; c.Why == allDifferent && i != s.label {
			c.Use, c.Why = asText, ""
		}
	}
}

// find returns the index of a column, given its name or its number, from 1.
func (s *schema) find(t *table, name string) (int, error) {
	if i, ok := s.byName[name]; ok {
		return i, nil
	}
	if n, err := strconv.Atoi(name); err == nil && 1 <= n && n <= len(t.Names()) {
		return n - 1, nil
	}
	text := fmt.Sprintf("there is no column %q", name)
	if !t.Named() {
		return 0, fmt.Errorf("%s: the file has no names for its columns. Use a number. %s", text, list(t))
	}
	if near := service.Nearest(name, t.Names()); near != "" {
		text += fmt.Sprintf("; did you mean %q?", near)
	}
	return 0, fmt.Errorf("%s %s", text, list(t))
}

// onlyText returns the column with texts, if there is only one. In a table without
// names, this is what the name of a label must mean.
func onlyText(t *table) (index int, ok bool) {
	texts := make([]int, len(t.Names())) // texts more than numbers
	for _, row := range t.ahead {
		for i := range row {
			if _, number := parse(cell.Point, row[i].Text); number || row[i].Kind == dataset.Number {
				texts[row[i].Column]--
			} else {
				texts[row[i].Column]++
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
func list(t *table) string {
	const most = 30
	var all []string
	for i, name := range t.Names()[:min(len(t.Names()), most)] {
		name = cut(name, 40)
		if !t.Named() {
			name = fmt.Sprint(i + 1)
			for _, v := range t.ahead[0] {
				if int(v.Column) == i {
					name += " (" + cut(text(&v), 20) + ")"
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

// example is a row to learn from, or to test with.
type example struct {
	label string  // for a classifier
	value float64 // for a regression
	data  client.Datum
	size  int // about, in bytes
}

// converter converts the rows of a table, which need not be the one that the schema
// is from.
type converter struct {
	*schema
	*table
	columns []int // indexes in the schema by column; -1 if there is none
}

// index returns the index of a table's column in the schema.
func (c *converter) index(id int32) int {
	for names := c.Names(); int(id) >= len(c.columns); {
		i := len(c.columns)
		index, ok := c.byName[names[i]]
		switch {
		case i == 0 && c.HasLabel():
			index, ok = c.label, true
		case !c.Named():
			index, ok = i, i < len(c.schema.columns)
		}
		if !ok {
			index = -1
		}
		c.columns = append(c.columns, index)
	}
	return c.columns[id]
}

// convert returns the example in a row. It returns false if there is no label.
func (c *converter) convert(row []dataset.Value) (x example, ok bool) {
	x.data = make(client.Datum, len(row))
	for i := range row {
		v := &row[i]
		x.size += len(v.Text) + 16
		index := c.index(v.Column)
		if index == c.label {
			x.label, x.value, ok = c.answer(v)
			continue
		}
		// The first rows may not have had this column.
		use := column{Name: c.Names()[v.Column]}
		if index >= 0 {
			use = c.schema.columns[index]
		}
		if value := use.value(v); value != nil {
			x.data[use.Name] = value
		}
	}
	return x, ok
}

// answer returns the label in a value.
func (c *converter) answer(v *dataset.Value) (label string, value float64, ok bool) {
	value, ok = v.Number, true
	if v.Kind != dataset.Number {
		value, ok = parse(c.schema.columns[c.label].notation, v.Text)
	}
	if c.typ == "classifier" && !ok {
		return v.Text, 0, true
	}
	return format(value), value, ok // 1.0 and +1 are the same label
}

// value returns a value of a datum, or nil if it is left out.
func (c *column) value(v *dataset.Value) any {
	switch {
	case c.Use == leftOut || c.Use == "" && v.Kind == dataset.Unknown:
		return nil
	case v.Kind == dataset.Number && !(c.forced && c.Use == asText):
		return v.Number
	case c.Use == asNumber && (v.Kind == dataset.Unknown || c.forced):
		if x, ok := c.notation.Read([]byte(v.Text)); ok {
			return x
		}
		return nil
	default:
		return text(v)
	}
}

// request returns the data of a row as JSON in the order of its columns, or the first
// ones if there are many. A row with a vector is whole, because a part of that would be refused.
func (c *converter) request(row []dataset.Value) string {
	x, _ := c.convert(row)
	var b bytes.Buffer
	encode := json.NewEncoder(&b)
	encode.SetEscapeHTML(false)
	add := func(v any) {
		if s, ok := v.(string); ok && len(s) > 200 {
			v = strings.ToValidUTF8(s[:200], "")
		}
		encode.Encode(v) //nolint:errcheck // strings and finite numbers
		b.Truncate(b.Len() - 1)
	}
	most := 20
	if slices.ContainsFunc(c.declarations, func(d declaration) bool { return d.kind == cell.Vector }) {
		most = len(row)
	}
	b.WriteByte('{')
	for i, n := 0, 0; i < len(row) && n < most; i++ {
		name := c.Names()[row[i].Column]
		value, ok := x.data[name]
		if !ok {
			continue
		}
		if n++; n > 1 {
			b.WriteString(", ")
		}
		add(name)
		b.WriteString(": ")
		add(value)
	}
	b.WriteByte('}')
	return activity.VisibleJSON(b.String())
}
