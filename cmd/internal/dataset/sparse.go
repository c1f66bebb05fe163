package dataset

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// openSparse reads formats with a row in each line.
func (d *Reader) openSparse(parse func(line string, row *sparseRow) error, o Options) {
	d.named, d.names = true, []string{"label"}
	row := sparseRow{Reader: d}
	d.next = func() (Row, error) {
		for {
			line, err := d.lines.read()
			if err != nil {
				return Row{}, err
			}
			if line = strings.TrimSpace(line); line == "" || isComment(line) {
				continue
			}
			row.values, row.tag = row.values[:0], ""
			switch err := parse(line, &row); {
			case err == nil && row.tag != "" && !o.NoFields:
				return Row{Line: d.lines.number, Values: row.finish(), Fields: []string{row.tag}}, nil
			case err == nil:
				return Row{Line: d.lines.number, Values: row.finish()}, nil
			case o.SkipBadLines:
				row.finish()
				d.notes.add(malformed, d.lines.number, line)
			default:
				return Row{}, atLine(d.lines.number, err)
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
}

// place returns the index of the value of a column, which it adds if the row has none.
func (r *sparseRow) place(name string, kind Kind) (int, error) {
	id, err := r.column(name)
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
		return 0, fmt.Errorf("%q has both a number and a text", short(name))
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
		return fmt.Errorf("the value of %q is not a finite number", short(name))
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
			return fmt.Errorf("%q is not INDEX:VALUE", short(token))
		case index == "qid": // groups rows for ranking
		case !ok:
			return fmt.Errorf("the value of %q is not a number: %q", short(index), short(value))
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
		return fmt.Errorf("there is no | in %q", short(line))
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
			d.notes.add(importance, d.lines.number, "")
		}
	}
	for part := range strings.SplitSeq(rest, "|") {
		if err := row.namespace(part); err != nil {
			return err
		}
	}
	return nil
}

// namespace adds the features of a namespace. Those without a value become the words of a text,
// unless they are scaled.
func (r *sparseRow) namespace(part string) (err error) {
	features := strings.Fields(part)
	name, prefix, scale := "text", "", 1.0
	if len(features) > 0 && part[0] != ' ' && part[0] != '\t' {
		space, factor, scaled := strings.Cut(features[0], ":")
		if features = features[1:]; space != "" {
			name, prefix = space, space+"/"
		}
		if scaled {
			if scale, err = strconv.ParseFloat(factor, 64); err != nil || scale-scale != 0 {
				return fmt.Errorf("the scale of the namespace %q is not a number: %q", short(space), short(factor))
			}
		}
	}
	for i := 0; i < len(features) && err == nil; i++ {
		feature, value, pair := strings.Cut(features[i], ":")
		switch x, ok := float(value); {
		case ok:
			err = r.add(prefix+feature, x*scale)
		case scale != 1:
			err = r.add(prefix+features[i], scale)
		case pair:
			err = r.addWord(prefix+feature, value)
		default:
			err = r.addWord(name, feature)
		}
	}
	return err
}
