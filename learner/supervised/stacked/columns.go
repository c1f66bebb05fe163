package stacked

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// tally counts the values of a column by their kinds; cell.Ignored counts the dropped values.
// Further counts are at the indexes below.
type tally [lostAt + 1]float64

const (
	dataAt      = cell.Unknown    // the rows with a value that was learned
	fractionsAt = cell.Weight     // numbers that were not integers
	codesAt     = fractionsAt + 1 // numbers that were strings
	crowdedAt   = codesAt + 1     // categories that found no room among the frequent values
	lostAt      = crowdedAt + 1   // values that were not admitted as features, and features that were evicted
)

// extent is the range of a column's numbers and times, and that of its vectors' sizes.
type extent struct{ low, high, shortest, longest float64 }

var noExtent = extent{math.MaxFloat64, -math.MaxFloat64, math.MaxFloat64, 0}

func (e *extent) merge(b extent) {
	*e = extent{min(e.low, b.low), max(e.high, b.high), min(e.shortest, b.shortest), max(e.longest, b.longest)}
}

// column is what a model knows about a key.
type column struct {
	last     uint64 // the catalog's number of the last row that had a value, so that a row counts once
	numeric  int32  // the column's index among the columns with numbers, or -1
	frequent int32  // the column's row in the table of frequent values, or -1
	tally           // includes what the server has learned since the last MIX
	extent
	features [numericFeatures]uint32 // caches the features of its numbers; 0 if one has not been looked up
	past     bool                    // whether the column's numbers come from the history of ids, not from a datum
	counting bool                    // whether the column's numbers are counts in the history of ids
	watched  bool                    // whether the server has a detector of delays for the column
	reported bool                    // whether the dropping of its values has been logged

	common, sent tally // the tally as of the last MIX, and as of the last diff
}

// coded reports whether the column's integers are categories, too: some were strings, or it has other
// strings, and no number had a fraction.
func (c *column) coded() bool {
	return c.tally[codesAt]+c.tally[cell.Category] > 0 && c.tally[fractionsAt] == 0
}

// numbers returns how many numbers and times the column has had.
func (c *column) numbers() float64 { return c.tally[cell.Number] + c.tally[cell.Time] }

// kind returns the most frequent kind of its values.
func (c *column) kind() cell.Kind {
	best, most := cell.Unknown, 0.0
	for kind := cell.Number; kind <= cell.Binary; kind++ {
		if c.tally[kind] > most {
			best, most = kind, c.tally[kind]
		}
	}
	return best
}

// catalog is the columns of a model. Columns are only added, so their indexes stay valid, but pointers to them do not.
type catalog struct {
	columns  []column
	keys     []string         // the key of each column
	numbers  map[string]int32 // the index of each key
	numeric  []deep.Column    // the shapes of the columns with numbers
	frequent *shared.Table[columns.Frequent]
	hidden   *deep.Inputs // the network's inputs from hidden dates; see listHidden

	// stamp is unique among all catalogs, and changes with each eviction. Cached indexes of columns and features are valid
	// only with the stamp that they were found with.
	stamp uint64

	// The following fields describe the row that is being observed.
	counted uint64 // the row's number
	limit   uint64 // the memory limit for the row
	strays  int    // how many of its values found no room for a column, although their keys are not too long
}

var stamps atomic.Uint64

func newCatalog(frequent *shared.Table[columns.Frequent]) catalog {
	return catalog{numbers: map[string]int32{}, frequent: frequent, stamp: stamps.Add(1)}
}

// maxKey is the length of the longest key that is recorded.
const maxKey = 256

// knows reports whether the model has learned from a key, or cannot tell.
func (e *ensemble) knows(key *rows.Key) bool {
	if c := e.catalog.find(key); c != nil {
		return c.tally[dataAt] > 0
	}
	return len(key.Name) > maxKey || e.totals.all[strayAt] > 0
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
		t.columns = append(t.columns, column{extent: noExtent, numeric: -1, frequent: -1, past: isPast(key), counting: isCount(key)})
		t.keys = append(t.keys, key)
		t.numbers[key] = i
	}
	return i
}

// shape returns the shape of a column's numbers, and adds it if necessary.
func (t *catalog) shape(c *column, key string) *deep.Column {
	if c.numeric < 0 {
		c.numeric = int32(len(t.numeric))
		t.numeric = append(t.numeric, deep.Column{Hash: hashOf(key)})
	}
	return &t.numeric[c.numeric]
}

func hashOf(key string) uint64 { return rows.Hash(0, []byte(key)) }

// check returns an error if a vector has another size than many earlier ones.
func (t *catalog) check(x *rows.Cell) error {
	const established = 20
	c, size := t.find(x.Key), float64(x.To-x.From)
	fixedSize := c != nil && c.tally[cell.Vector] >= established && c.shortest == c.longest
	if fixedSize && size != c.longest {
		return fmt.Errorf("the vector %.100q has %v numbers, but all earlier ones had %v", x.Key.Name, size, c.longest)
	}
	return nil
}

// count counts a value of the current row. It returns its column, or nil if there is no room for it.
func (t *catalog) count(key *rows.Key, kind cell.Kind) *column {
	if key.Stamp != t.stamp && t.lookUp(key) == nil {
		if !t.hasRoom(key.Name, t.limit) {
			if len(key.Name) <= maxKey {
				t.strays++
			}
			return nil
		}
		key.Column, key.Stamp = t.enter(key.Name), t.stamp
	}

	c := &t.columns[key.Column]
	c.tally[kind]++
	if c.last != t.counted && kind != cell.Ignored {
		c.last = t.counted
		c.tally[dataAt]++
	}
	return c
}

// countCategories counts the categories of the current row. sampled has the same meaning as in addFrequent.
func (t *catalog) countCategories(list []rows.Category, sampled bool) {
	for i := range list {
		key := list[i].Key
		var c *column
		if key.Stamp == t.stamp && t.columns[key.Column].last != t.counted { // the usual case of count, inlined for speed
			c = &t.columns[key.Column]
			c.last = t.counted
			c.tally[dataAt]++
			c.tally[cell.Category]++
		} else if c = t.count(key, cell.Category); c == nil {
			continue
		}
		if sampled || c.tally[crowdedAt] <= crowded {
			t.addFrequent(c, key, list[i].Text, sampled)
		}
	}
}

// addNumber notes the range and the form of a number that has been counted.
func (c *column) addNumber(n *rows.Number) {
	if n.X < c.low || n.X > c.high {
		c.low, c.high = min(c.low, n.X), max(c.high, n.X)
	}
	if n.X != float64(int64(n.X)) {
		c.tally[fractionsAt]++
	}
	if n.Quoted {
		c.tally[codesAt]++
	}
}

// In a column with many different values, only one row in crowdedSample counts for the frequent ones.
// Replacing a counter for nearly every value would cost more than learning from it.
const crowded, crowdedSample = 100, 16

// isCrowded reports whether the column of a key has had many different values.
func (t *catalog) isCrowded(key *rows.Key) bool {
	c := t.find(key)
	return c != nil && c.tally[crowdedAt] > crowded
}

// addFrequent counts a category, or a member of a set. sampled reports whether crowded columns count the row.
func (t *catalog) addFrequent(c *column, key *rows.Key, value []byte, sampled bool) {
	weight := uint64(1)
	if c.tally[crowdedAt] > crowded {
		if !sampled {
			return
		}
		weight = crowdedSample
	}

	if c.frequent < 0 {
		c.frequent = int32(t.frequent.Row([]byte(key.Name)))
	}
	if !t.frequent.Own(int(c.frequent)).Add(value, weight) {
		c.tally[crowdedAt]++
	}
}

// resolve gives the values of a row the readings that depend on what the model has learned. It fails if
// a vector does not fit its column.
func (t *catalog) resolve(row *rows.Row) error {
	row.ReadWideNumbers(t.hasNumbers)
	row.ChooseDates(t.hasStrings)

	var open map[*rows.Key]*rows.Cell // the arrays that can be read as a set or as numbers
	for i := range row.Cells {
		if x := &row.Cells[i]; x.Kind == cell.Vector {
			if err := t.check(x); err != nil {
				return err
			}
		} else if x.Ambiguous {
			if open == nil {
				open = map[*rows.Key]*rows.Cell{}
			}
			open[x.Key] = x
		}
	}
	if open == nil {
		return nil
	}

	// Such an array has both readings in the row. Keep one of them.
	row.Numbers = slices.DeleteFunc(row.Numbers, func(n rows.Number) bool {
		set := open[n.Key.Array]
		if set == nil || n.Key == set.Key {
			return false
		}
		if set.Ambiguous { // the first element decides
			c := t.find(set.Key)
			wasSet := c != nil && c.tally[cell.Set] > 0
			isSet := wasSet || (set.Quoted && t.find(n.Key) == nil)
			set.Ambiguous = false
			if !isSet {
				set.Kind, set.To = cell.Unknown, set.From
			}
		}
		return set.Kind == cell.Set
	})
	return nil
}

// hasNumbers reports whether most values of a key's column have been numbers.
func (t *catalog) hasNumbers(key *rows.Key) bool {
	c := t.find(key)
	return c != nil && c.kind() == cell.Number
}

// hasStrings reports whether most values of a key's column have been strings, and more than a few.
func (t *catalog) hasStrings(key *rows.Key) bool {
	c := t.find(key)
	return c != nil && (c.kind() == cell.Category || c.kind() == cell.Text) && c.tally[c.kind()] > cell.FewStrings
}

// retime makes a number a time, because its column has mostly times.
func retime(n *rows.Number) {
	if when, ok := cell.UnixTime(n.X); ok && !n.Key.Declared() {
		*n = rows.Number{Key: n.Key, X: cell.Seconds(when), Time: true}
	}
}

// appendList appends the answer of get_columns: the declared and the recorded columns in the order of their keys.
func (t *catalog) appendList(b []byte, declarations rows.Declarations) []byte {
	keys := slices.AppendSeq(slices.DeleteFunc(slices.Clone(t.keys), isPast), maps.Keys(declarations))
	slices.Sort(keys)
	keys = slices.Compact(keys)

	b = mpack.AppendArrayHeader(b, len(keys))
	for _, key := range keys {
		var c column
		if i, ok := t.numbers[key]; ok {
			c.tally, c.extent = t.columns[i].tally, t.columns[i].extent
		}

		kind, declared := c.kind(), false
		if d := declarations[key]; d != nil {
			declared = !d.Guessed
			digitsAreCodes := d.Kind == cell.Category && kind == cell.Number
			if declared || digitsAreCodes {
				kind = d.Kind
			}
			kind = cmp.Or(kind, d.Kind)
		} else if c.tally[dataAt] > 0 && declarations.Ignores(key) { // learned before its array or object was declared
			kind = cell.Ignored
		}
		numeric := kind == cell.Number || kind == cell.Time
		if !numeric || c.low > c.high {
			c.low, c.high = 0, 0
		}
		var frequent columns.Frequent
		if row := t.frequent.Find([]byte(key)); row >= 0 {
			frequent, _ = t.frequent.Value(row)
		}

		b = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(b, 9), key), kind.String())
		b = mpack.AppendUint(mpack.AppendBool(b, declared), uint64(c.tally[dataAt]))
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, c.low), c.high)
		b = frequent.Append(mpack.AppendUint(b, uint64(c.longest)))
		b = mpack.AppendUint(b, uint64(c.tally[cell.Ignored]+c.tally[lostAt]))
	}
	return b
}

// AppendMedians appends the answer of get_example: a datum with the median of each column of numbers.
func (m *Model) AppendMedians(b []byte) []byte {
	var d datum.Datum
	t := &m.ensemble.catalog
	for _, key := range slices.Sorted(slices.Values(t.keys)) {
		if c := &t.columns[t.numbers[key]]; c.numeric >= 0 && c.kind() == cell.Number && !c.past {
			if median, ok := t.numeric[c.numeric].Median(); ok {
				d.AddNum(key, median)
			}
		}
	}
	return d.Append(b)
}
