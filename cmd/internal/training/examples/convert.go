package examples

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Truth is the right answer for a row.
type Truth struct {
	Label string  // for a classifier
	Value float64 // for a regression
}

// Example is a row to learn from, or to test with.
type Example struct {
	Truth
	ID         string // the row's id for a nearest neighbor model, or the user for a recommender
	Datum      []byte // in MessagePack
	Row        dataset.Row
	Labeled    bool
	Weightless bool  // whether its weight is 0
	Err        error // why the row cannot be used, such as an invalid weight or label; or nil
}

// emptyDatum has no values.
const emptyDatum = "\x93\x90\x90\x90"

// Blank reports whether the datum has no values.
func (x *Example) Blank() bool { return string(x.Datum) == emptyDatum }

// Data returns the values of the datum.
func (x *Example) Data() client.Datum {
	var d datum.Datum
	r := mpack.NewReader(x.Datum)
	_ = d.Decode(&r) // cannot fail, because a converter has encoded the datum
	data := make(client.Datum, len(d.Strings)+len(d.Nums))
	for _, p := range d.Strings {
		data[string(p.Key)] = string(p.Value)
	}
	for _, n := range d.Nums {
		data[string(n.Key)] = n.Value
	}
	return data
}

// Converter converts the rows of a table, which need not be the table that the schema was inferred from.
type Converter struct {
	*schema
	*table.Table
	indexes      []int // indexes in the schema by column, or unknown
	known        knownLabels
	learns       bool     // whether weights are sent
	scales       *scales  // nil unless the rows are from a topic
	refusesCodes bool     // whether targets such as -999 are rejected; see checkCode
	doubts       []string // warnings about how the columns are read
	bad          problems // the values that did not fit their columns since the last Reset
	FirstRequest string   // the data of the first row as JSON, or "" if that is long; set by ForTraining

	targets        []*target // by column
	dense          []*target // the columns that get a 0 if a sparse row omits them
	denseByName    map[string]*target
	labels         map[string]string   // maps spellings to labels
	spellings      map[string][]string // the result of labelGroups
	count          int                 // the number of rows so far
	texts, numbers pairs               // the encoded values of the latest row

	textSorter, numberSorter sorter
}

// unknown is the index of a column that the schema lacks.
const unknown = -2

// index returns the index of a table's column in the schema.
func (c *Converter) index(id int32) int {
	if int(id) >= len(c.indexes) {
		c.match(id)
	}
	return c.indexes[id]
}

// match finds the indexes in the schema of the table's columns up to and including id.
func (c *Converter) match(id int32) {
	for names := c.Names(); int(id) >= len(c.indexes); {
		i := len(c.indexes)
		index, ok := c.byName[names[i]]
		switch {
		case i == 0 && c.Format().Sparse():
			index, ok = max(c.Label, 0), true
		case !c.Named():
			index, ok = i, i < len(c.Columns)
		case !ok && !c.Format().Sparse() && len(c.Columns) <= manyColumns:
			index, ok = similar(names[i], c.names())
			ok = ok && !slices.Contains(names, c.Columns[index].Name)
		}
		if !ok {
			index = unknown
		}
		c.indexes = append(c.indexes, index)
	}
}

func (s *schema) names() (all []string) {
	for _, c := range s.Columns {
		all = append(all, c.Name)
	}
	return all
}

// column returns how to use a column of the table.
func (c *Converter) column(id int32) *Column {
	if index := c.index(id); index != unknown {
		return &c.Columns[index]
	}
	if c.Separator() != 0 || c.unlearned != nil && c.unlearned(c.Names()[id]) {
		return &Column{Use: leftOut}
	}
	if use := c.inheritedUse(c.Names()[id]); use != "" {
		return &Column{Name: c.Names()[id], Use: use, forced: true}
	}
	return &Column{Name: c.Names()[id], Use: asItComes, guessed: true}
}

// Convert returns the example in a row, with the keys of its datum sorted.
func (c *Converter) Convert(row dataset.Row) Example {
	row.Values = slices.Clone(row.Values) // the next row reuses them
	x := Example{Row: row}
	c.Encode(&x)
	x.Datum = c.appendSorted(nil)
	return x
}

// answer returns the label in a value.
func (c *Converter) answer(v *dataset.Value) (label string, value float64, ok bool) {
	switch {
	case c.Type == "classifier":
		return c.sharedLabel(v), 0, true
	case v.Kind == dataset.Number:
		return "", v.Number, true
	}
	value, ok = c.Columns[c.Label].spelling.Number([]byte(v.Text))
	return "", value, ok
}

// maxRequest is the length of the longest request that is shown.
const maxRequest = 2000

// request returns the data of a row as JSON in the order of its columns, or "" if that is long.
func (c *Converter) request(row dataset.Row) string {
	x := c.Convert(row)
	data := x.Data()
	var members []string
	add := func(name string) {
		if value, ok := data[name]; ok {
			members = append(members, display.JSON(name)+": "+display.JSON(value))
			delete(data, name)
		}
	}
	for _, v := range row.Values {
		add(c.column(v.Column).Name)
	}
	for _, name := range c.zeros {
		add(name)
	}
	if request := "{" + strings.Join(members, ", ") + "}"; len(request) <= maxRequest {
		return activity.VisibleJSON(request)
	}
	return ""
}

// LabeledInMemory returns the examples in memory that have a label. It adds nothing to the warnings.
func (c *Converter) LabeledInMemory() (all []Example) {
	defer func(bad problems) { c.bad = bad }(slices.Clone(c.bad))
	for _, row := range c.First.All {
		if x := c.Convert(row); x.Labeled {
			all = append(all, x)
		}
	}
	return all
}

// PlainNumber returns a value as a number, if it is a number in JSON's notation.
func (c *Converter) PlainNumber(v *dataset.Value) (float64, bool) {
	if column := c.column(v.Column); v.Kind != dataset.Number && column.Use == AsNumber && column.spelling.Notation == cell.Point {
		return parse(cell.Point, v.Text)
	}
	return v.Number, v.Kind == dataset.Number
}
