package stacked

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// tally counts the values of a column: by their kinds, of which cell.Ignored are the dropped ones, and
// at the following indexes.
type tally [codesAt + 1]float64

const (
	dataAt      = cell.Unknown    // the rows with a value that was learned
	fractionsAt = cell.Weight     // numbers that were no integers
	codesAt     = fractionsAt + 1 // numbers that were strings
)

// extent is the range of a column's numbers and times, and that of its vectors' sizes.
type extent struct{ low, high, shortest, longest float64 }

var noExtent = extent{math.MaxFloat64, -math.MaxFloat64, math.MaxFloat64, 0}

func (e *extent) merge(b extent) {
	*e = extent{min(e.low, b.low), max(e.high, b.high), min(e.shortest, b.shortest), max(e.longest, b.longest)}
}

// column is what a model knows about a key.
type column struct {
	tally // with what the node has learned since the last MIX
	extent
	numeric  int32                   // its index among the columns with numbers, or -1
	frequent int32                   // its row among the frequent values, or -1
	features [numericFeatures]uint32 // those that have been looked up
	reported bool                    // whether the log says that values are dropped
	last     uint64                  // the row that was counted last

	common, sent tally // as of the last MIX and the last diff
}

// coded reports whether the column's integers are categories, too: some were strings, or it has other
// strings, and no number had a fraction.
func (c *column) coded() bool {
	return c.tally[codesAt]+c.tally[cell.Category] > 0 && c.tally[fractionsAt] == 0
}

// numbers returns how many numbers and times the column has had.
func (c *column) numbers() float64 { return c.tally[cell.Number] + c.tally[cell.Time] }

// kind returns that of most values.
func (c *column) kind() cell.Kind {
	best, most := cell.Unknown, 0.0
	for kind := cell.Number; kind <= cell.Binary; kind++ {
		if c.tally[kind] > most {
			best, most = kind, c.tally[kind]
		}
	}
	return best
}

// catalog is the columns of a model.
type catalog struct {
	columns  []column
	keys     []string // like columns
	numbers  map[string]int32
	numeric  []deep.Column
	frequent *shared.Table[columns.Frequent]
	stamp    uint64 // differs for each catalog, so that keys can cache their columns
	counted  uint64 // rows
}

var stamps atomic.Uint64

func newCatalog(frequent *shared.Table[columns.Frequent]) catalog {
	return catalog{numbers: map[string]int32{}, frequent: frequent, stamp: stamps.Add(1)}
}

// maxKey is the length of the longest key that is recorded.
const maxKey = 256

// hasRoom reports whether a key can become a column.
func (t *catalog) hasRoom(key string) bool {
	return len(t.columns) < cell.MaxColumns && len(key) <= maxKey
}

// find returns the column of a key, or nil.
func (t *catalog) find(key *rows.Key) *column {
	if key.Stamp == t.stamp {
		return &t.columns[key.Column]
	}
	return t.lookUp(key)
}

func (t *catalog) lookUp(key *rows.Key) *column {
	i, ok := t.numbers[key.Name]
	if !ok {
		return nil
	}
	key.Column, key.Stamp = i, t.stamp
	return &t.columns[i]
}

// enter returns the index of a key's column, and adds it if necessary.
func (t *catalog) enter(key string) int32 {
	i, ok := t.numbers[key]
	if !ok {
		i = int32(len(t.columns))
		t.columns, t.keys, t.numbers[key] = append(t.columns, column{extent: noExtent, numeric: -1, frequent: -1}), append(t.keys, key), i
	}
	return i
}

// shape returns the shape of a column's numbers, and adds it if necessary.
func (t *catalog) shape(c *column, key string) *deep.Column {
	if c.numeric < 0 {
		c.numeric, t.numeric = int32(len(t.numeric)), append(t.numeric, deep.Column{Hash: hashOf(key)})
	}
	return &t.numeric[c.numeric]
}

func hashOf(key string) uint64 { return rows.Hash(0, []byte(key)) }

// check returns an error if a vector has another size than many earlier ones.
func (t *catalog) check(x *rows.Cell) error {
	const established = 20
	c, size := t.find(x.Key), float64(x.To-x.From)
	if c != nil && c.tally[cell.Vector] >= established && c.shortest == c.longest && size != c.longest {
		return fmt.Errorf("the vector %.100q has %v numbers, but all earlier ones had %v", x.Key.Name, size, c.longest)
	}
	return nil
}

// count counts a cell of the current row. It returns its column, or nil if there is no room for it.
func (t *catalog) count(x *rows.Cell) *column {
	c := t.find(x.Key)
	if c == nil {
		if !t.hasRoom(x.Key.Name) {
			return nil
		}
		c = &t.columns[t.enter(x.Key.Name)]
	}
	c.tally[x.Kind]++
	if c.last != t.counted && x.Kind != cell.Ignored {
		c.last = t.counted
		c.tally[dataAt]++
	}
	switch x.Kind {
	case cell.Number, cell.Time:
		if x.Number < c.low || x.Number > c.high {
			c.low, c.high = min(c.low, x.Number), max(c.high, x.Number)
		}
		if x.Number != float64(int64(x.Number)) {
			c.tally[fractionsAt]++
		}
		if x.Quoted {
			c.tally[codesAt]++
		}
	case cell.Vector:
		c.shortest, c.longest = min(c.shortest, float64(x.To-x.From)), max(c.longest, float64(x.To-x.From))
	}
	return c
}

// addFrequent counts a category, or an element of a set.
func (t *catalog) addFrequent(c *column, key *rows.Key, value []byte) {
	if c.frequent < 0 {
		c.frequent = int32(t.frequent.Row([]byte(key.Name)))
	}
	t.frequent.Own(int(c.frequent)).Add(value)
}

// appendList appends the answer of get_columns: the declared and the recorded columns in the order of their keys.
func (t *catalog) appendList(b []byte, declarations rows.Declarations) []byte {
	keys := slices.AppendSeq(slices.Clone(t.keys), maps.Keys(declarations))
	slices.Sort(keys)
	keys = slices.Compact(keys)
	b = mpack.AppendArrayHeader(b, len(keys))
	for _, key := range keys {
		var c column
		if i, ok := t.numbers[key]; ok {
			c = t.columns[i]
		}
		kind, declared := c.kind(), false
		if d := declarations[key]; d != nil {
			if declared = !d.Guessed; declared || d.Kind == cell.Category && kind == cell.Number {
				kind = d.Kind
			}
			kind = cmp.Or(kind, d.Kind)
		}
		if kind != cell.Number && kind != cell.Time || c.low > c.high {
			c.low, c.high = 0, 0
		}
		var frequent columns.Frequent
		if row := t.frequent.Find([]byte(key)); row >= 0 {
			frequent, _ = t.frequent.Value(row)
		}
		b = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(b, 8), key), kind.String())
		b = mpack.AppendUint(mpack.AppendBool(b, declared), uint64(c.tally[dataAt]))
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, c.low), c.high)
		b = frequent.Append(mpack.AppendUint(b, uint64(c.longest)))
	}
	return b
}
