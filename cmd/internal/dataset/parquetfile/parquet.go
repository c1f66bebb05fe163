// Package parquetfile reads the rows of a Parquet file. It converts logical types to texts and numbers, and gives the values
// in lists, maps and structs the names that they have in JSON.
package parquetfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/format"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// Options say how to read a file.
type Options struct {
	NoFields bool // rows need no Fields
	Marks    rowdata.Marks
	Needs    func(name string, column int) bool // reports whether it is an error if a column cannot be read

	// A model keeps getting values in the form in which it has learned them.
	Learned        map[string]bool // has the columns of the model as its keys, with true for numbers
	MayLackColumns bool            // whether the model may have edition 1, which does not record its columns

	Names *rowdata.Names // receives the names of the columns
	Notes *rowdata.Notes // receives the notes about rows
}

// Reader reads the rows of a Parquet file. Nested values have the names that they have in a datum.
type Reader struct {
	input *textinput.Input
	names *rowdata.Names
	notes *rowdata.Notes
	marks rowdata.Marks

	categorical map[int32]bool
	zones       map[int32]*time.Location

	file    *parquet.File
	groups  int // the row groups that have been opened
	leaves  []leaf
	keys    mapKeys         // the keys of the maps in the current row
	vectors vectors         // the vectors of Spark ML in the current row
	fields  int             // the number of Fields in each row
	values  []rowdata.Value // the values of the last row, whose memory the next row reuses
	read    int
	all     int64 // the number of rows in the file
	size    int64 // the size of the file in bytes
}

// leaf is a column of a Parquet file.
type leaf struct {
	nesting
	chunk   chunk
	convert converter // nil if the column is skipped
	id      int32     // the column of the leaf's values, unless they are in a list or a map

	elements []int32 // the columns of the first elements of a list that is in no other list or map
}

// seeker is a file that can be read in any order.
type seeker interface {
	io.ReaderAt
	io.Seeker
}

// Open reads the schema of a file, which must not be a pipe.
func Open(in *textinput.Input, o Options) (_ *Reader, err error) {
	defer rowdata.RecoverAs(&err)
	source, ok := in.Reader.(seeker)
	if !ok || in.Pipe() {
		return nil, errors.New("a Parquet file cannot be read from a pipe, because it begins with its end")
	}

	size, err := source.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, fmt.Errorf("read: %w", err)
	}
	file, err := parquet.OpenFile(source, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), tolerantCodecs())
	if err != nil {
		return nil, fmt.Errorf("not a Parquet file: %w", err)
	}

	r := &Reader{
		input: in, names: o.Names, notes: o.Notes, marks: o.Marks,
		categorical: map[int32]bool{}, zones: map[int32]*time.Location{},
		file: file, keys: mapKeys{}, vectors: vectors{}, all: file.NumRows(), size: size,
	}
	if err := r.addLeaves(file, o); err != nil {
		return nil, err
	}
	if !o.NoFields {
		r.fields = r.names.Len()
	}
	return r, nil
}

// Categorical returns true for each column whose values the file declares as categories.
func (r *Reader) Categorical() map[int32]bool { return r.categorical }

// Zones returns the time zone of each column for which the file names one.
func (r *Reader) Zones() map[int32]*time.Location { return r.zones }

// tolerantCodec is a codec that also accepts an empty input. A page of version 2 may be empty if all its values are null.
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
func (r *Reader) addLeaves(file *parquet.File, o Options) (err error) {
	schema, _ := file.Lookup("ARROW:schema")
	_, bySpark := file.Lookup("org.apache.spark.sql.parquet.row.metadata")
	r.leaves = make([]leaf, len(file.Schema().Columns()))
	types, zones := arrowTypes(schema, len(r.leaves)), map[string]*time.Location{"": nil}
	for column, n := range nestings(file.Root()) {
		t := types[column.Index()]
		if isUnusedIndex(n.parts[0], column.Type(), t, o) {
			continue
		}
		if name := strings.Join(n.parts, ""); !utf8.ValidString(name) {
			return fmt.Errorf("the name of the column %.40q is not valid UTF-8, which Parquet requires", name)
		}
		isInstant := bySpark && column.Type().Kind() == parquet.Int96 // other writers also store local times in this type
		if isInstant && !o.MayLackColumns {
			t.zone = cmp.Or(t.zone, "UTC")
		}
		if _, ok := zones[t.zone]; !ok {
			zones[t.zone], _ = cell.ZoneNamed(t.zone)
		}

		l := &r.leaves[column.Index()]
		l.nesting, l.convert = n, converterOf(column.Type(), t.perSecond, zones[t.zone])
		if start := periodStart(t.frequency); start != nil && !o.MayLackColumns && !o.Learned[n.parts[0]] {
			l.convert = periods(start)
		}

		var unreadable error
		switch {
		case t.zone != "" && zones[t.zone] == nil:
			unreadable = fmt.Errorf("this machine does not know its time zone %q; convert it to one such as Europe/Berlin", rowdata.Short(t.zone))
		case hasWideDeltas(file, column):
			unreadable = errors.New("DuckDB stores its differences in 33 bits; write the file without PARQUET_VERSION V2, cast it to BIGINT")
		}
		if unreadable != nil {
			if o.Needs(n.parts[0], r.names.Len()) {
				return fmt.Errorf("the column %q cannot be read: %w, or add --ignore %s", rowdata.Short(n.parts[0]), unreadable, shell.Quote(n.parts[0]))
			}
			l.convert = nil
		}

		l.vector = n.vector && !learnedAsStruct(n, o)
		if len(n.levels) == 0 && !l.vector {
			if l.id, err = r.names.Add(n.parts[0]); err != nil {
				return err
			}
			r.categorical[l.id] = t.categorical
			r.zones[l.id] = zones[t.zone]
		}
	}
	return nil
}

// Read returns the next row, or io.EOF. The Line of a row is its number. Its Values are valid until the next call.
func (r *Reader) Read() (row rowdata.Row, err error) {
	defer rowdata.RecoverAs(&err)
	if err := r.input.Err(); err != nil {
		return row, err
	}
	if err := r.seekRow(); err != nil {
		return row, err
	}

	r.read++
	row.Values = r.values[:0]
	row.Line = r.read
	r.input.SetOffset(int64(float64(r.size)*float64(r.read)/float64(max(r.all, 1))) + 1)
	clear(r.keys)
	if r.fields > 0 {
		row.Fields = make([]string, r.fields)
	}

	for i := range r.leaves {
		if err := r.readLeaf(&row, &r.leaves[i]); err != nil {
			return row, err
		}
	}
	err = r.addVectors(&row)
	r.values = row.Values
	return row, err
}

// seekRow opens row groups until one has another row. It returns io.EOF after the last one.
func (r *Reader) seekRow() error {
	for {
		for i := range r.leaves {
			chunk := &r.leaves[i].chunk
			if err := chunk.fill(); err != nil {
				return atRow(r.read+1, err)
			}
			if len(chunk.ahead) > 0 {
				return nil
			}
		}

		if err := r.openGroup(); err != nil {
			return err
		}
	}
}

// openGroup begins the next row group, or returns io.EOF.
func (r *Reader) openGroup() error {
	if r.groups == len(r.file.RowGroups()) {
		return io.EOF
	}

	meta := &r.file.Metadata().RowGroups[r.groups]
	for i, stored := range r.file.RowGroups()[r.groups].ColumnChunks() {
		l := &r.leaves[i]
		if l.exceedsColumns(stored, &meta.Columns[i].MetaData, meta.NumRows) {
			return rowdata.ErrColumns
		}
		if l.isPlainList() {
			stored = checkedChunk{stored, l.convert}
		}
		l.chunk.open(stored)
	}
	r.groups++
	return nil
}

// atRow adds the number of a row to the error of a page. It leaves rowdata.ErrColumns unchanged, because any row of the
// page may cause that.
func atRow(number int, err error) error {
	if errors.Is(err, rowdata.ErrColumns) {
		return err
	}
	return fmt.Errorf("row %d: %w", number, err)
}

// readLeaf adds all values that a leaf has in a row.
func (r *Reader) readLeaf(row *rowdata.Row, l *leaf) error {
	for begin := true; ; begin = false {
		values, err := l.chunk.take(begin)
		if err != nil {
			return atRow(row.Line, err)
		}

		if l.convert != nil {
			if err := r.add(row, l, values); err != nil {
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
func (r *Reader) add(row *rowdata.Row, l *leaf, values []parquet.Value) (err error) {
	for _, stored := range values {
		l.advance(stored.RepetitionLevel())
		if stored.IsNull() {
			continue
		}
		if l.vector {
			if err := r.vectors.add(l.name(r.keys), stored); err != nil {
				return err
			}
			continue
		}
		v, ok := l.convert(stored)
		switch {
		case !ok:
			r.notes.Add(rowdata.BinaryValue, row.Line, l.name(r.keys))
			continue
		case l.key:
			r.keys[l.name(r.keys)] = rowdata.Value(v).Field()
			continue
		case !v.isFinite():
			continue
		}
		if v.Column, err = r.columnOf(l); err != nil {
			return err
		}
		if int(v.Column) < len(row.Fields) {
			row.Fields[v.Column] = rowdata.Value(v).Field()
		}
		if v.Kind == rowdata.Number && !r.marks.IsMissingNumber(v.Number) {
			row.Values = append(row.Values, rowdata.Value{Number: v.Number, Kind: rowdata.Number, Column: v.Column})
		} else if v.Text = strings.TrimSpace(v.Text); v.Kind != rowdata.Number && !r.marks.Drops(r.names.All()[v.Column], v.Text) {
			row.Values = append(row.Values, rowdata.Value(v))
		}
	}
	return nil
}

// columnOf returns the column of a leaf's current value. It caches the columns of a list's elements, because naming each
// number of an embedding would take as long as reading it.
func (r *Reader) columnOf(l *leaf) (int32, error) {
	if len(l.levels) == 0 {
		return l.id, nil
	}
	if len(l.levels) > 1 || l.levels[0].isMap {
		return r.names.Add(l.name(r.keys))
	}

	index := l.levels[0].index
	if index < len(l.elements) {
		return l.elements[index], nil
	}

	id, err := r.names.Add(l.name(r.keys))
	if err == nil && index == len(l.elements) {
		l.elements = append(l.elements, id)
	}
	return id, err
}
