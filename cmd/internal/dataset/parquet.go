package dataset

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// columnar reads the rows of a Parquet file. Nested values have the names that they have in a datum.
type columnar struct {
	*Reader
	rows   *parquet.GenericReader[any]
	leaves []leaf
	buffer [1]parquet.Row
	read   int
	all    int64 // rows
	size   int64 // of the file
}

// leaf is a column of a Parquet file.
type leaf struct {
	name     string // empty if it is left out
	repeated bool
	logical  format.LogicalTypeValue // may be nil
}

// seeker is a file that can be read in any order.
type seeker interface {
	io.ReaderAt
	io.Seeker
}

func (d *Reader) openParquet(r io.Reader) (err error) {
	defer recoverAs(&err)
	source, ok := r.(seeker)
	if !ok || d.Pipe() {
		return errors.New("a Parquet file cannot be read from a pipe, because it begins with its end")
	}
	size, err := source.Seek(0, io.SeekEnd)
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	file, err := parquet.OpenFile(source, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return fmt.Errorf("not a Parquet file: %w", err)
	}
	c := &columnar{Reader: d, rows: parquet.NewGenericReader[any](file), all: file.NumRows(), size: size}
	for _, path := range file.Schema().Columns() {
		column, _ := file.Schema().Lookup(path...)
		l := leaf{repeated: column.MaxRepetitionLevel > 0}
		if logical := column.Node.Type().LogicalType(); logical != nil {
			l.logical = logical.Value
		}
		if i := slices.Index(path, "list"); l.repeated && i > 0 && i+1 < len(path) { // and "element"
			path = slices.Delete(slices.Clone(path), i, i+2)
		}
		if !strings.HasPrefix(path[0], "__index_level_") { // of pandas
			l.name = strings.Join(path, "/")
		}
		if c.leaves = append(c.leaves, l); l.name != "" && !l.repeated {
			if _, err := d.column(decode(l.name)); err != nil {
				return err
			}
		}
	}
	d.named, d.next = true, c.next
	return nil
}

// next implements Reader.Read. The line of a row is its number.
func (c *columnar) next() (row Row, err error) {
	defer recoverAs(&err)
	if err := context.Cause(c.lines.input.ctx); err != nil {
		return row, err
	}
	if n, err := c.rows.ReadRows(c.buffer[:]); n == 0 && (err == nil || errors.Is(err, io.EOF)) {
		return row, io.EOF
	} else if n == 0 {
		return row, fmt.Errorf("row %d: %w", c.read+1, err)
	}
	c.read++
	row.Line, c.lines.input.offset = c.read, int64(float64(c.size)*float64(c.read)/float64(max(c.all, 1)))+1
	for column, values := range c.buffer[0].Range {
		for i, l := 0, &c.leaves[column]; i < len(values) && l.name != ""; i++ {
			v, ok := l.value(values[i])
			if !ok || v.Kind == Number && c.spelling.IsMissingNumber(v.Number) || v.Kind != Number && c.spelling.IsMissing(v.Text) {
				continue
			}
			name := l.name
			if l.repeated {
				name += "[" + strconv.Itoa(i) + "]"
			}
			if v.Column, err = c.column(decode(name)); err != nil {
				return row, err
			}
			row.Values = append(row.Values, v)
		}
	}
	return row, nil
}

// value converts a value, unless it is missing or binary.
func (l *leaf) value(v parquet.Value) (Value, bool) {
	number := func(x float64) (Value, bool) { return Value{Number: x, Kind: Number}, x-x == 0 }
	text := func(s string) (Value, bool) { return Value{Text: strings.TrimSpace(s)}, utf8.ValidString(s) }
	if v.IsNull() {
		return Value{}, false
	}
	unsigned := false
	switch logical := l.logical.(type) {
	case *format.DecimalType:
		return number(unscaled(v) / math.Pow10(int(logical.Scale)))
	case *format.DateType:
		return text(localTime(time.Unix(int64(v.Int32())*secondsPerDay, 0).UTC()))
	case *format.TimestampType:
		return text(localTime(timestamp(v.Int64(), logical.Unit).UTC()))
	case *format.UUIDType:
		return text(hex.EncodeToString(v.ByteArray()))
	case *format.IntType:
		unsigned = !logical.IsSigned
	}
	switch kind := v.Kind(); {
	case kind == parquet.Int96: // nanoseconds, and the Julian day
		const unixDay = 2440588
		x := v.Int96()
		return text(localTime(time.Unix((int64(x[2])-unixDay)*secondsPerDay, int64(x[1])<<32|int64(x[0])).UTC()))
	case kind == parquet.ByteArray || kind == parquet.FixedLenByteArray:
		return text(string(v.ByteArray()))
	case kind == parquet.Boolean:
		return text(strconv.FormatBool(v.Boolean()))
	case kind == parquet.Double:
		return number(v.Double())
	case kind == parquet.Float: // 0.1 stays 0.1
		x, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v.Float()), 'g', -1, 32), 64)
		return number(x)
	case unsigned && kind == parquet.Int32:
		return text(strconv.FormatUint(uint64(v.Uint32()), 10))
	case unsigned:
		return text(strconv.FormatUint(v.Uint64(), 10))
	case kind == parquet.Int32:
		return text(strconv.Itoa(int(v.Int32())))
	}
	return text(strconv.FormatInt(v.Int64(), 10)) // an id keeps all its digits
}

func timestamp(n int64, unit format.TimeUnit) time.Time {
	switch unit.Value.(type) {
	case *format.MilliSeconds:
		return time.UnixMilli(n)
	case *format.MicroSeconds:
		return time.UnixMicro(n)
	}
	return time.Unix(0, n)
}

// unscaled returns the digits of a decimal number as an integer.
func unscaled(v parquet.Value) float64 {
	switch v.Kind() {
	case parquet.Int32:
		return float64(v.Int32())
	case parquet.Int64:
		return float64(v.Int64())
	}
	b := v.ByteArray() // big-endian, in two's complement
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	x, _ := n.Float64()
	return x
}
