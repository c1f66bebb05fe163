package parquetfile

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// vectorFields are the fields of the struct in which Spark ML stores a vector.
var vectorFields = []string{"type", "size", "indices", "values"}

// maxFilledVector is the size up to which a sparse vector gets its zeros. The Python client has the same limit.
const maxFilledVector = 4096

// isVector reports whether a column has vectors of Spark ML. The shape of the column decides, because copies of a file
// lack Spark's metadata.
func isVector(c *parquet.Column) bool {
	fields := c.Columns()
	if !slices.EqualFunc(fields, vectorFields, func(f *parquet.Column, name string) bool { return f.Name() == name }) {
		return false
	}
	isInteger := func(f *parquet.Column) bool { return f.Leaf() && f.Type().Kind() == parquet.Int32 }
	return isInteger(fields[0]) && isInteger(fields[1]) && isListOf(fields[2], parquet.Int32) && isListOf(fields[3], parquet.Double)
}

func isListOf(c *parquet.Column, kind parquet.Kind) bool {
	outside := c.MaxRepetitionLevel()
	for len(c.Columns()) == 1 {
		c = c.Columns()[0]
	}
	return c.Leaf() && c.Type().Kind() == kind && c.MaxRepetitionLevel() == outside+1
}

// learnedAsStruct reports whether a stored model may have learned the fields of a vector as separate columns, and would not
// recognize a list. field is any field of that vector.
func learnedAsStruct(field nesting, o Options) bool {
	name := strings.Join(field.parts, "[0]")
	vector := name[:strings.LastIndexByte(name, '/')+1]
	for learned := range o.Learned {
		member, within := strings.CutPrefix(learned[:cell.Base(learned)], vector)
		if within && slices.Contains(vectorFields, member) {
			return true
		}
	}
	return o.MayLackColumns
}

// vector is a vector of Spark ML.
type vector struct {
	sparse  bool
	size    int
	indices []int
	values  []float64
}

// vectors collects the vectors of a row by their names.
type vectors map[string]*vector

// add adds a value with a name such as features/indices[2].
func (all vectors) add(name string, stored parquet.Value) error {
	slash := strings.LastIndexByte(name, '/')
	v := all[name[:slash]]
	if v == nil {
		v = &vector{}
		all[name[:slash]] = v
	}

	switch name[slash+1 : cell.Base(name)] {
	case "type":
		v.sparse = stored.Int32() == 0
	case "size":
		v.size = int(stored.Int32())
	case "indices":
		v.indices = append(v.indices, int(stored.Int32()))
	default:
		v.values = append(v.values, stored.Double())
	}

	if !v.sparse && len(v.values) > rowdata.MaxColumns {
		return rowdata.ErrColumns
	}
	return nil
}

// fill makes a sparse vector dense unless it is too long. It reports whether the vector is valid.
func (v *vector) fill() bool {
	if !v.sparse {
		return true
	}
	outside := func(i int) bool { return i < 0 || i >= v.size }
	if v.size < 0 || len(v.indices) != len(v.values) || slices.ContainsFunc(v.indices, outside) {
		return false
	}

	if v.size <= maxFilledVector {
		dense := make([]float64, v.size)
		for i, index := range v.indices {
			dense[index] = v.values[i]
		}
		*v = vector{values: dense}
	}
	return true
}

// addVectors adds the collected vectors to a row: a dense one as a list, and a sparse one as a map from indices to values.
func (r *Reader) addVectors(row *rowdata.Row) error {
	if len(r.vectors) == 0 {
		return nil
	}
	defer clear(r.vectors)

	for _, name := range slices.Sorted(maps.Keys(r.vectors)) {
		v := r.vectors[name]
		if !v.fill() {
			return fmt.Errorf("row %d: the indices of the sparse vector %q do not fit its size or its values", row.Line, rowdata.Short(name))
		}
		for i, x := range v.values {
			element := name + "[" + strconv.Itoa(i) + "]"
			if v.sparse {
				element = name + "/" + strconv.Itoa(v.indices[i])
			}
			id, err := r.names.Add(element)
			if err != nil {
				return err
			}
			if x-x == 0 && !r.marks.IsMissingNumber(x) {
				row.Values = append(row.Values, rowdata.Value{Number: x, Kind: rowdata.Number, Column: id})
			}
		}
	}
	return nil
}
