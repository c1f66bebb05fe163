package dump

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the readers that several layouts share. Those that return a function make fields for Decoder.Fields.

func float(d *mpack.Decoder) number { return number(d.Float64()) }

// wrapped returns a reader for an array with the given fields.
func wrapped(fields ...any) func(*mpack.Decoder) {
	return func(d *mpack.Decoder) { d.Fields(fields...) }
}

// entries reads a map. entry reads a key and its value.
func entries(entry func(*mpack.Decoder)) func(*mpack.Decoder) {
	return func(d *mpack.Decoder) {
		for n := d.Map(); n > 0 && d.Err() == nil; n-- {
			entry(d)
		}
	}
}

// numbered is a sparse matrix whose columns are stored as numbers, with their names after them.
type numbered[T any] struct {
	cells []cell[T]
	names map[uint64]string
}

type cell[T any] struct {
	row    string
	column uint64
	value  T
}

// cellsOf reads {row: {column: value}}.
func (m *numbered[T]) cellsOf(value func(*mpack.Decoder) T) func(*mpack.Decoder) {
	return entries(func(d *mpack.Decoder) {
		row := name(d.String())
		entries(func(d *mpack.Decoder) { m.cells = append(m.cells, cell[T]{row, d.Uint64(), value(d)}) })(d)
	})
}

func (m *numbered[T]) readNames(d *mpack.Decoder) {
	m.names = map[uint64]string{}
	d.Fields(nil, entries(func(d *mpack.Decoder) {
		column := d.Uint64()
		m.names[column] = name(d.String())
	}))
}

// byName returns the matrix with named columns, or makes d fail. merge combines two values for the same cell.
func (m *numbered[T]) byName(d *mpack.Decoder, merge func(a, b T) T) matrix[T] {
	result := matrix[T]{}
	for _, c := range m.cells {
		column, ok := m.names[c.column]
		if !ok {
			d.Fail(fmt.Errorf("%.100q refers to the number %d, which has no name", c.row, c.column))
			break
		}
		result.set(c.row, column, merge(result[c.row][column], c.value))
	}
	return result
}
