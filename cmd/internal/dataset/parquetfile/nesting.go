package parquetfile

import (
	"iter"
	"slices"
	"strconv"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// nesting gives the values in a column of a Parquet file the names that they have in JSON, such as
// orders[1]/price or counts/apples.
type nesting struct {
	parts  []string // the pieces of a name before, between and after its levels
	levels []level  // the lists and maps that contain the values, from the outside
	key    bool     // the values are the keys of the innermost map
	vector bool     // the values belong to a vector of Spark ML
}

type level struct {
	isMap bool
	index int // the position of the current value in its list or map
}

// mapKeys are the keys of the entries of maps, by the name that an entry would have in a list.
type mapKeys map[string]string

// nestings yields the columns with values in the order of a file, in which keys precede their values.
func nestings(root *parquet.Column) iter.Seq2[*parquet.Column, nesting] {
	return func(yield func(*parquet.Column, nesting) bool) {
		for _, c := range root.Columns() {
			if !(nesting{parts: []string{""}}).field(c, c.Name(), yield) {
				return
			}
		}
	}
}

// field yields the leaves of the column c. It appends suffix to their names.
func (n nesting) field(c *parquet.Column, suffix string, yield func(*parquet.Column, nesting) bool) bool {
	n.parts, n.levels = slices.Clone(n.parts), slices.Clone(n.levels)
	n.parts[len(n.parts)-1] += suffix
	if c.Repeated() {
		n = n.within(level{})
	}
	if c.Leaf() {
		return yield(c, n)
	}
	if children, logical := c.Columns(), c.Type().LogicalType(); logical != nil && len(children) == 1 && children[0].Repeated() {
		repeated, fields := children[0], children[0].Columns()
		switch _, isMap := logical.Value.(*format.MapType); {
		case isMap && len(fields) == 2 && fields[0].Leaf():
			values := n.within(level{isMap: true})
			keys := values
			keys.key = true
			return keys.field(fields[0], "", yield) && values.field(fields[1], "", yield)
		case len(fields) == 1 && !fields[0].Repeated() && repeated.Name() != "array" && repeated.Name() != c.Name()+"_tuple":
			return n.within(level{}).field(fields[0], "", yield)
		default: // as older writers store a list: the repeated field is the element
			return n.field(repeated, "", yield)
		}
	}
	n.vector = n.vector || isVector(c)
	for _, child := range c.Columns() {
		if !n.field(child, "/"+child.Name(), yield) {
			return false
		}
	}
	return true
}

func (n nesting) within(l level) nesting {
	return nesting{parts: append(n.parts, ""), levels: append(n.levels, l), vector: n.vector}
}

// advance updates the positions in the lists and maps for the next value, given its repetition level.
func (n *nesting) advance(repetition int) {
	if repetition > 0 {
		n.levels[repetition-1].index++
	}
	for i := repetition; i < len(n.levels); i++ {
		n.levels[i].index = 0
	}
}

// name returns the name of the current value. An entry of a map whose key is not known is named by its index.
func (n *nesting) name(keys mapKeys) string {
	name := n.parts[0]
	for i, l := range n.levels {
		entry := name + "[" + strconv.Itoa(l.index) + "]"
		if key, ok := keys[entry]; ok && l.isMap {
			entry = name + "/" + key
		}
		name = entry + n.parts[i+1]
	}
	return name
}
