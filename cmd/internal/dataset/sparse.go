package dataset

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Importance is the column with the weights of Vowpal Wabbit text that are not 1. No feature can have a bar in its name.
const Importance = "|importance"

// openSparse reads formats with a row in each line.
func (d *Reader) openSparse(parse func(line string, row *sparseRow) error, o Options) {
	d.named = true
	d.names.StartWithLabel()
	row := newSparseRow(d, o)
	d.sparse = row
	d.next = func() (Row, error) {
		for {
			line, err := d.lines.Read()
			if err != nil {
				return Row{}, err
			}
			if line = strings.TrimSpace(line); line == "" || rowdata.IsComment(line) {
				continue
			}
			row.values, row.tag = row.values[:0], ""
			switch err := parse(line, row); {
			case err == nil && row.tag != "" && !o.NoFields:
				return Row{Line: d.lines.Number(), Values: row.finish(), Fields: []string{row.tag}}, nil
			case err == nil:
				return Row{Line: d.lines.Number(), Values: row.finish()}, nil
			case o.SkipBadLines:
				row.finish()
				d.notes.Add(rowdata.Malformed, d.lines.Number(), line)
			default:
				return Row{}, rowdata.AtLine(d.lines.Number(), err)
			}
		}
	}
}

// sparseRow collects the values of a row in which a feature may occur several times.
type sparseRow struct {
	*Reader
	tag    string
	values []Value
	places []int32    // by column: 1 + the index of its value, or 0
	words  [][]string // by index of a value; empty for a number

	learned  map[string]bool   // the model's columns, with true for numeric ones
	learns   bool              // whether a feature that has had a value is a number from then on
	valued   map[string]bool   // the features that have had a value
	prefixes map[string]string // the prefix of the features in each namespace with words, by the namespace's column
}

func newSparseRow(d *Reader, o Options) *sparseRow {
	return &sparseRow{Reader: d, learned: o.Learned, learns: o.Learns || o.Learned == nil, valued: map[string]bool{}, prefixes: map[string]string{}}
}

// place returns the index of the value of a column, which it adds if the row has none.
func (r *sparseRow) place(name string, kind Kind) (int, error) {
	id, err := r.names.Add(name)
	if err != nil {
		return 0, err
	}
	r.places = append(r.places, make([]int32, max(int(id)+1-len(r.places), 0))...)
	if r.places[id] == 0 {
		r.values = append(r.values, Value{Kind: kind, Column: id})
		r.places[id] = int32(len(r.values))
	}
	i := int(r.places[id]) - 1
	if r.values[i].Kind != kind {
		return 0, fmt.Errorf("%q has both a number and a text", rowdata.Short(name))
	}
	return i, nil
}

// add adds to the number of a feature.
func (r *sparseRow) add(name string, x float64) error {
	i, err := r.place(name, Number)
	if err != nil {
		return err
	}
	if r.values[i].Number += x; r.values[i].Number-r.values[i].Number != 0 {
		return fmt.Errorf("the value of %q is not a finite number", rowdata.Short(name))
	}
	return nil
}

// addWord adds a word to the text of a column.
func (r *sparseRow) addWord(name, word string) error {
	i, err := r.place(name, Text)
	if err == nil {
		r.words = append(r.words, make([][]string, max(i+1-len(r.words), 0))...)
		r.words[i] = append(r.words[i], word)
	}
	return err
}

// finish returns the values, and prepares for the next row.
func (r *sparseRow) finish() []Value {
	for i, v := range r.values {
		if v.Column > 0 {
			r.places[v.Column] = 0
		}
		if v.Kind == Text {
			r.values[i].Text = strings.Join(r.words[i], " ")
			clear(r.words[i])
			r.words[i] = r.words[i][:0]
		}
	}
	return r.values
}

// float reads the value of a feature, which may be empty.
func float(text string) (float64, bool) {
	if x, ok := cell.ShortDecimal(text); ok || text == "" {
		return x, ok
	}
	x, err := strconv.ParseFloat(text, 64)
	return x, err == nil
}

// libsvm parses "LABEL INDEX:VALUE …". The label may be missing, and a comment
// begins with #.
func (d *Reader) libsvm(line string, row *sparseRow) error {
	line, _, _ = strings.Cut(line, "#")
	first := true
	for token := range strings.FieldsSeq(line) {
		index, value, pair := strings.Cut(token, ":")
		switch x, ok := float(value); {
		case !pair && first:
			row.values = append(row.values, Value{Text: token})
		case !pair:
			return fmt.Errorf("%q is not INDEX:VALUE", rowdata.Short(token))
		case index == "qid": // groups rows for ranking
		case !ok:
			return fmt.Errorf("the value of %q is not a number: %q", rowdata.Short(index), rowdata.Short(value))
		default:
			if err := row.add(index, x); err != nil {
				return err
			}
		}
		first = false
	}
	return nil
}

// vw parses "LABEL IMPORTANCE TAG|NAMESPACE:SCALE FEATURE:VALUE … |NAMESPACE …".
func (d *Reader) vw(line string, row *sparseRow) error {
	about, rest, ok := strings.Cut(line, "|")
	if !ok {
		return fmt.Errorf("there is no | in %q", rowdata.Short(line))
	}
	words := strings.Fields(about)
	if last := len(words) - 1; last >= 0 {
		// A tag begins with an apostrophe or touches the bar. A lone number there can only be meant as a label.
		_, text := strconv.ParseFloat(words[last], 64)
		if words[last][0] == '\'' || strings.HasSuffix(about, words[last]) && (last > 0 || text != nil) {
			words, row.tag = words[:last], strings.TrimPrefix(words[last], "'")
		}
	}
	if len(words) > 0 {
		row.values = append(row.values, Value{Text: words[0]})
	}
	if len(words) > 1 {
		if weight, err := strconv.ParseFloat(words[1], 64); err == nil && weight != 1 {
			if err := row.add(Importance, weight); err != nil {
				return err
			}
		}
	}
	for part := range strings.SplitSeq(rest, "|") {
		if err := row.namespace(part); err != nil {
			return err
		}
	}
	return nil
}

// namespace adds the features of a namespace.
func (r *sparseRow) namespace(part string) (err error) {
	features := strings.Fields(part)
	name, prefix, scale := "text", "", 1.0
	if len(features) > 0 && part[0] != ' ' && part[0] != '\t' {
		space, factor, scaled := strings.Cut(features[0], ":")
		features = features[1:]
		if space != "" {
			name, prefix = space, space+"/"
		}
		if scaled {
			if scale, err = strconv.ParseFloat(factor, 64); err != nil || scale-scale != 0 {
				return fmt.Errorf("the scale of the namespace %q is not a number: %q", rowdata.Short(space), rowdata.Short(factor))
			}
		}
	}
	for i := 0; i < len(features) && err == nil; i++ {
		feature, value, pair := strings.Cut(features[i], ":")
		switch x, ok := float(value); {
		case ok:
			err = r.addValued(name, prefix, feature, x*scale)
		case scale != 1:
			err = r.addValued(name, prefix, features[i], scale)
		case pair:
			err = r.addWord(prefix+feature, value)
		default:
			err = r.addBare(name, prefix, feature)
		}
	}
	return err
}

// addBare adds a feature without a value: as a word of its namespace's text, or as 1 if the feature is a number in other rows.
func (r *sparseRow) addBare(text, prefix, feature string) error {
	if r.valued[prefix+feature] || r.learned[prefix+feature] {
		return r.add(prefix+feature, 1)
	}
	if _, ok := r.prefixes[text]; !ok {
		r.prefixes[strings.Clone(text)] = prefix
	}
	return r.addWord(text, feature)
}

// maxRepeats is the largest value of a feature that stands for a repeated word.
const maxRepeats = 100

// addValued adds a feature with a value. For a model that has learned words instead, the value is how often the word occurs.
func (r *sparseRow) addValued(text, prefix, feature string, x float64) (err error) {
	name := prefix + feature
	number, known := r.learned[text]
	count := x == 1 || !r.learns && x >= 0 && x <= maxRepeats && x == math.Trunc(x)
	if known && !number && count && !r.learned[name] && !r.valued[name] {
		for ; x > 0 && err == nil; x-- {
			err = r.addBare(text, prefix, feature)
		}
		return err
	}
	if r.learns && !r.valued[name] {
		r.valued[strings.Clone(name)] = true
	}
	return r.add(name, x)
}

// Revisable reports whether Revise may change a row.
func (d *Reader) Revisable() bool {
	return d.sparse != nil && len(d.sparse.valued) > 0 && len(d.sparse.prefixes) > 0
}

// Revise returns the values of an earlier row of Vowpal Wabbit text, in which the words that later rows have given
// a value are numbers. They are valid until the next call of Revise or Read.
func (d *Reader) Revise(values []Value) (_ []Value, err error) {
	r := d.sparse
	r.values = r.values[:0]
	for _, v := range values {
		switch name := d.names.All()[v.Column]; {
		case v.Column == 0:
			r.values = append(r.values, v)
		case v.Kind == Number:
			err = cmp.Or(err, r.add(name, v.Number))
		default:
			prefix, namespace := r.prefixes[name]
			for word := range strings.FieldsSeq(v.Text) {
				if namespace {
					err = cmp.Or(err, r.addBare(name, prefix, word))
				} else {
					err = cmp.Or(err, r.addWord(name, word))
				}
			}
		}
	}
	return r.finish(), err
}
