package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/format"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// columnar reads the rows of a Parquet file. Nested values have the names that they have in a datum.
type columnar struct {
	*Reader
	file    *parquet.File
	groups  int // the row groups that have been opened
	leaves  []leaf
	keys    mapKeys // of the current row
	vectors vectors // of the current row
	fields  int     // in each row
	values  []Value // of the last row
	read    int
	all     int64 // rows
	size    int64 // of the file
}

// leaf is a column of a Parquet file.
type leaf struct {
	nesting
	chunk   chunk
	convert converter // nil if the column is skipped
	id      int32     // of its column, unless it is in a list or a map

	elements []int32 // the columns of the first elements of a list that is in no other list or map
}

// seeker is a file that can be read in any order.
type seeker interface {
	io.ReaderAt
	io.Seeker
}

func (d *Reader) openParquet(r io.Reader, o Options) (err error) {
	defer rowdata.RecoverAs(&err)
	source, ok := r.(seeker)
	if !ok || d.Pipe() {
		return errors.New("a Parquet file cannot be read from a pipe, because it begins with its end")
	}
	size, err := source.Seek(0, io.SeekEnd)
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	file, err := parquet.OpenFile(source, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), tolerantCodecs())
	if err != nil {
		return fmt.Errorf("not a Parquet file: %w", err)
	}
	c := &columnar{Reader: d, file: file, keys: mapKeys{}, vectors: vectors{}, all: file.NumRows(), size: size}
	d.named, d.next, d.categorical = true, c.next, map[int32]bool{}
	d.zones = map[int32]*time.Location{}
	err = c.addLeaves(file, o)
	if !o.NoFields {
		c.fields = d.names.Len()
	}
	return err
}

// tolerantCodec also decodes no bytes at all, which a page of version 2 may have if all its values are null.
type tolerantCodec struct{ compress.Codec }

func (c tolerantCodec) Decode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	return c.Codec.Decode(dst, src)
}

func tolerantCodecs() parquet.FileOption {
	var all []compress.Codec
	for _, code := range []format.CompressionCodec{format.Snappy, format.Gzip, format.Brotli, format.Lz4, format.Zstd, format.Lz4Raw} {
		all = append(all, tolerantCodec{parquet.LookupCompressionCodec(code)})
	}
	return parquet.FileCompressionCodecs(all...)
}

// addLeaves prepares to read the columns of a file, and names those that have one value in a row.
func (c *columnar) addLeaves(file *parquet.File, o Options) (err error) {
	schema, _ := file.Lookup("ARROW:schema")
	_, bySpark := file.Lookup("org.apache.spark.sql.parquet.row.metadata")
	c.leaves = make([]leaf, len(file.Schema().Columns()))
	types, zones := arrowTypes(schema, len(c.leaves)), map[string]*time.Location{"": nil}
	for column, n := range nestings(file.Root()) {
		if strings.HasPrefix(n.parts[0], "__index_level_") { // of pandas
			continue
		}
		t := types[column.Index()]
		isInstant := bySpark && column.Type().Kind() == parquet.Int96 // other writers also store local times in this type
		if isInstant && !o.Record.Forms.mayLackColumns() {
			t.zone = cmp.Or(t.zone, "UTC")
		}
		if _, ok := zones[t.zone]; !ok {
			if zones[t.zone], _ = cell.ZoneNamed(t.zone); zones[t.zone] == nil {
				c.general = append(c.general, fmt.Sprintf("this machine does not know the time zone %q, so its times are in UTC", rowdata.Short(t.zone)))
			}
		}
		l := &c.leaves[column.Index()]
		l.nesting, l.convert = n, converterOf(column.Type(), t.perSecond, zones[t.zone])
		l.vector = n.vector && !learnedAsStruct(n, o)
		if len(n.levels) == 0 && !l.vector {
			if l.id, err = c.names.Add(n.parts[0]); err != nil {
				return err
			}
			c.categorical[l.id] = t.categorical
			c.zones[l.id] = zones[t.zone]
		}
	}
	return nil
}

// next implements Reader.Read. The line of a row is its number.
func (c *columnar) next() (row Row, err error) {
	defer rowdata.RecoverAs(&err)
	if err := c.lines.Input().Err(); err != nil {
		return row, err
	}
	if err := c.seekRow(); err != nil {
		return row, err
	}

	c.read++
	row.Values = c.values[:0]
	row.Line = c.read
	c.lines.Input().SetOffset(int64(float64(c.size)*float64(c.read)/float64(max(c.all, 1))) + 1)
	clear(c.keys)
	if c.fields > 0 {
		row.Fields = make([]string, c.fields)
	}

	for i := range c.leaves {
		if err := c.readLeaf(&row, &c.leaves[i]); err != nil {
			return row, err
		}
	}
	err = c.addVectors(&row)
	c.values = row.Values
	return row, err
}

// seekRow opens row groups until one has another row. It returns io.EOF after the last one.
func (c *columnar) seekRow() error {
	for {
		for i := range c.leaves {
			chunk := &c.leaves[i].chunk
			if err := chunk.fill(); err != nil {
				return atRow(c.read+1, err)
			}
			if len(chunk.ahead) > 0 {
				return nil
			}
		}

		if err := c.openGroup(); err != nil {
			return err
		}
	}
}

// openGroup begins the next row group, or returns io.EOF.
func (c *columnar) openGroup() error {
	if c.groups == len(c.file.RowGroups()) {
		return io.EOF
	}

	meta := &c.file.Metadata().RowGroups[c.groups]
	for i, stored := range c.file.RowGroups()[c.groups].ColumnChunks() {
		l := &c.leaves[i]
		if l.exceedsColumns(stored, &meta.Columns[i].MetaData, meta.NumRows) {
			return rowdata.ErrColumns
		}
		if l.isPlainList() {
			stored = checkedChunk{stored, l.convert}
		}
		l.chunk.open(stored)
	}
	c.groups++
	return nil
}

// atRow adds the number of a row to the error of a page. Too many columns may be in any of the page's rows.
func atRow(number int, err error) error {
	if errors.Is(err, rowdata.ErrColumns) {
		return err
	}
	return fmt.Errorf("row %d: %w", number, err)
}

// readLeaf adds all values that a leaf has in a row.
func (c *columnar) readLeaf(row *Row, l *leaf) error {
	for begin := true; ; begin = false {
		values, err := l.chunk.take(begin)
		if err != nil {
			return atRow(row.Line, err)
		}

		if l.convert != nil {
			if err := c.add(row, l, values); err != nil {
				return err
			}
		}

		mayContinue := len(values) > 0 && len(l.chunk.ahead) == 0
		if !mayContinue {
			return nil
		}
	}
}

// add adds some values of a leaf to a row.
func (c *columnar) add(row *Row, l *leaf, values []parquet.Value) (err error) {
	for _, stored := range values {
		l.advance(stored.RepetitionLevel())
		if stored.IsNull() {
			continue
		}
		if l.vector {
			if err := c.vectors.add(l.name(c.keys), stored); err != nil {
				return err
			}
			continue
		}
		v, ok := l.convert(stored)
		switch {
		case !ok:
			c.notes.Add(rowdata.BinaryValue, row.Line, l.name(c.keys))
			continue
		case l.key:
			c.keys[l.name(c.keys)] = Value(v).Field()
			continue
		case !v.isFinite():
			continue
		}
		if v.Column, err = c.columnOf(l); err != nil {
			return err
		}
		if int(v.Column) < len(row.Fields) {
			row.Fields[v.Column] = Value(v).Field()
		}
		if v.Kind == Number && !c.spelling.IsMissingNumber(v.Number) {
			row.Values = append(row.Values, Value{Number: v.Number, Kind: Number, Column: v.Column})
		} else if v.Text = strings.TrimSpace(v.Text); v.Kind != Number && !c.spelling.IsMissing(v.Text) {
			row.Values = append(row.Values, Value(v))
		}
	}
	return nil
}

// columnOf returns the column of a leaf's current value. Those of a list are kept, because naming each number of an
// embedding would take as long as reading it.
func (c *columnar) columnOf(l *leaf) (int32, error) {
	if len(l.levels) == 0 {
		return l.id, nil
	}
	if len(l.levels) > 1 || l.levels[0].isMap {
		return c.names.Add(l.name(c.keys))
	}

	index := l.levels[0].index
	if index < len(l.elements) {
		return l.elements[index], nil
	}

	id, err := c.names.Add(l.name(c.keys))
	if err == nil && index == len(l.elements) {
		l.elements = append(l.elements, id)
	}
	return id, err
}
