package learn

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// truth is the right answer for a row.
type truth struct {
	label string  // for a classifier
	value float64 // for a regression
}

// example is a row to learn from, or to test with.
type example struct {
	truth
	data       client.Datum
	size       int // about, in bytes
	row        dataset.Row
	labeled    bool
	weightless bool  // it has the weight 0
	err        error // in its weight
}

// converter converts the rows of a table, which need not be the one that the schema
// is from.
type converter struct {
	*schema
	*table
	columns []int // indexes in the schema by column, or unknown
	known   knownLabels
	learns  bool // whether weights are sent

	targets        []*target // by column
	dense          []*target // of the zeros
	denseByName    map[string]*target
	labels         map[string]string // by their spelling
	count          int               // of the rows so far
	texts, numbers pairs             // of the latest row
	encoded        []byte
	decoded        datum.Datum
}

// unknown is the index of a column that the schema lacks.
const unknown = -2

// index returns the index of a table's column in the schema.
func (c *converter) index(id int32) int {
	if int(id) >= len(c.columns) {
		c.match(id)
	}
	return c.columns[id]
}

// match finds the indexes in the schema of the table's columns up to and including id.
func (c *converter) match(id int32) {
	for names := c.Names(); int(id) >= len(c.columns); {
		i := len(c.columns)
		index, ok := c.byName[names[i]]
		switch {
		case i == 0 && c.Format().Sparse():
			index, ok = max(c.label, 0), true
		case !c.Named():
			index, ok = i, i < len(c.schema.columns)
		case !ok && !c.Format().Sparse() && len(c.schema.columns) <= manyColumns:
			index, ok = similar(names[i], c.names())
			ok = ok && !slices.Contains(names, c.schema.columns[index].Name)
		}
		if !ok {
			index = unknown
		}
		c.columns = append(c.columns, index)
	}
}

// names returns those of the schema's columns.
func (s *schema) names() (all []string) {
	for _, c := range s.columns {
		all = append(all, c.Name)
	}
	return all
}

// column returns how to use a column of the table.
func (c *converter) column(id int32) *column {
	if index := c.index(id); index != unknown {
		return &c.schema.columns[index]
	}
	if c.Separator() != 0 {
		return &column{Use: leftOut}
	}
	return &column{Name: c.Names()[id], Use: asItComes, guessed: true}
}

// convert returns the example in a row. It adds the values that it cannot read to bad,
// which may be nil.
func (c *converter) convert(row dataset.Row, bad *problems) example {
	row.Values = slices.Clone(row.Values) // the next row reuses them
	x := example{data: make(client.Datum, len(row.Values)), row: row}
	c.read(&x, bad)
	c.encoded = c.appendDatum(c.encoded[:0])
	r := mpack.NewReader(c.encoded)
	x.size, x.err = len(c.encoded), cmp.Or(x.err, c.decoded.Decode(&r))
	for _, p := range c.decoded.Strings {
		x.data[string(p.Key)] = string(p.Value)
	}
	for _, n := range c.decoded.Nums {
		x.data[string(n.Key)] = n.Value
	}
	return x
}

// batches calls process with the examples of all rows, with or without a label. A batch ends early if
// the next row has not arrived yet.
func (c *converter) batches(most int, bad *problems, process func([]example) error) error {
	var batch []example
	size := 0
	flush := func() (err error) {
		if len(batch) > 0 {
			err = process(batch)
		}
		batch, size = batch[:0], 0
		return err
	}
	for row, err := range c.rows {
		if err != nil {
			return cmp.Or(flush(), err)
		}
		x := c.convert(row, bad)
		if x.err != nil {
			return cmp.Or(flush(), x.err)
		}
		if batch, size = append(batch, x), size+x.size; len(batch) >= most || size >= maxBatchBytes || c.waits() {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return flush()
}

// answer returns the label in a value.
func (c *converter) answer(v *dataset.Value) (label string, value float64, ok bool) {
	switch {
	case c.typ == "classifier":
		return c.sharedLabel(v), 0, true
	case v.Kind == dataset.Number:
		return "", v.Number, true
	}
	value, ok = c.schema.columns[c.label].spelling.Number([]byte(v.Text))
	return "", value, ok
}

// maxRequest is the length of the longest request that is shown.
const maxRequest = 2000

// request returns the data of a row as JSON in the order of its columns, or "" if that is long.
func (c *converter) request(row dataset.Row) string {
	x := c.convert(row, nil)
	var members []string
	add := func(name string) {
		if value, ok := x.data[name]; ok {
			members = append(members, encode(name)+": "+encode(value))
			delete(x.data, name)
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

// encode returns a string or a finite number in JSON.
func encode(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.Encode(v) //nolint:errcheck // into memory
	return strings.TrimSuffix(b.String(), "\n")
}
