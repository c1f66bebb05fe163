package skew

import (
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of what a summary keeps.
const (
	maxUnknownKeys = 64
	maxText        = 64 // bytes of a category or an unknown key
)

// queries summarizes some queries.
type queries struct {
	rows     int
	distinct map[uint64]bool    // the hashes of the rows
	columns  map[string]*column // only those that are compared
	learned  map[string]bool    // all keys of the model
	unknown  map[string]int     // for some keys that the model lacks, the number of their values
}

// column has the values of a key in the order of the queries, one for each.
type column struct {
	examples *engine.ColumnSummary
	lastRow  int
	present  int

	numbers    []float64
	categories []category
	offsets    []int32 // the UTC offsets in the times; none if the column declares a zone

	misfits int    // values of another kind than the examples'
	misfit  string // describes the first misfit

	stuck    bool // caches isStuck during a comparison
	stepwise bool // whether it keeps a value for many queries and then changes, as the current month does
}

type category struct {
	hash uint64
	text string
}

// summarize reads encoded data as a model with some columns does. It skips those that are malformed.
func summarize(data [][]byte, declarations rows.Declarations, columns []engine.ColumnSummary, learned map[string]bool) *queries {
	q := &queries{distinct: map[uint64]bool{}, columns: map[string]*column{}, learned: learned, unknown: map[string]int{}}
	for i := range columns {
		q.columns[columns[i].Key] = &column{examples: &columns[i]}
	}

	reader := rows.NewReader(rows.NewSource(declarations))
	var row rows.Row
	for _, datum := range data {
		if reader.Read(nil, new(mpack.NewReader(datum)), &row) == nil {
			q.add(&row)
		}
	}
	return q
}

func (q *queries) add(row *rows.Row) {
	q.rows++
	q.distinct[row.Print] = true
	row.ChooseDates(func(key *rows.Key) bool {
		return q.columns[key.Name] != nil && hasWords(q.columns[key.Name].examples.Kind)
	})

	for i := range row.Numbers {
		if c := q.count(row.Numbers[i].Key); c != nil {
			c.addNumber(&row.Numbers[i], row)
		}
	}
	for _, x := range row.Categories {
		if c := q.count(x.Key); c != nil {
			c.addCategory(x.Hash, x.Text)
		}
	}
	for i := range row.Cells {
		if c := q.count(row.Cells[i].Key); c != nil {
			c.addCell(row.Cells[i].Kind)
		}
	}
}

// count counts a value of the current row. It returns its column if that is compared, and has no value of this row yet.
func (q *queries) count(key *rows.Key) *column {
	c := q.columns[key.Name]
	if c == nil {
		q.countUnknown(key)
		return nil
	}
	if c.lastRow == q.rows {
		return nil
	}

	c.lastRow = q.rows
	c.present++
	return c
}

func (q *queries) countUnknown(key *rows.Key) {
	if q.learned[key.Name] || q.learned[key.Array.Name] {
		return
	}
	name := key.Name[:min(len(key.Name), maxText)]
	if len(q.unknown) < maxUnknownKeys || q.unknown[name] > 0 {
		q.unknown[name]++
	}
}

func (c *column) addNumber(n *rows.Number, row *rows.Row) {
	switch kind := c.examples.Kind; {
	case kind == cell.Time:
		if n.Zoned || !n.Time { // the model reads a number as a time in UTC
			c.offsets = append(c.offsets, n.Offset)
		}
	case n.Time:
		c.addMisfit(cell.Time, nil)
	case kind == cell.Number:
		c.numbers = append(c.numbers, n.X)
	case kind == cell.Category:
		digits := row.Digits(n)
		c.addCategory(rows.Hash(n.Key.Hash, digits), digits)
	case kind != cell.Set:
		c.addMisfit(cell.Number, row.Digits(n))
	}
}

func (c *column) addCategory(hash uint64, text []byte) {
	text = text[:min(len(text), maxText)]
	if c.examples.Kind == cell.Category {
		c.categories = append(c.categories, category{hash, string(text)})
	} else if !hasWords(c.examples.Kind) {
		c.addMisfit(cell.Category, text)
	}
}

func (c *column) addCell(kind cell.Kind) {
	fits := kind == c.examples.Kind || hasWords(kind) && hasWords(c.examples.Kind)
	if !fits {
		c.addMisfit(kind, nil)
	}
}

// addMisfit counts a value of the wrong kind, whose text may be nil.
func (c *column) addMisfit(kind cell.Kind, text []byte) {
	c.misfits++
	if c.misfits > 1 {
		return
	}

	c.misfit = plurals[kind]
	if text != nil {
		c.misfit += " such as " + quote(string(text))
	}
}

// hasWords reports whether models learn the words of a kind of values. Such kinds can replace each other.
func hasWords(kind cell.Kind) bool {
	return kind == cell.Category || kind == cell.Text || kind == cell.Set
}
