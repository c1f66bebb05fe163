package rows

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// readGroup reads the elements of an array, or the values of a key that repeats.
func (r *Reader) readGroup(values []value, row *Row) error {
	array := values[0].key.Array
	r.group = r.group[:0]
	numbers, names, integers := 0, 0, 0 // how many elements of each sort the group has
	for i := range values {
		v := &values[i]
		if v.key == array {
			if err := r.readEach(values[i:i+1], row); err != nil {
				return err
			}
			continue
		}
		if skip, err := v.prepare(array, row); err != nil {
			return err
		} else if skip {
			continue
		}
		r.group = append(r.group, *v)
		x, ok := v.read()
		if !ok {
			names++
		} else if v.form == stringForm || x == math.Trunc(x) {
			integers++
		}
		if v.form == numberForm {
			numbers++
		}
	}
	if len(r.group) == 0 {
		return nil
	}
	switch kind := array.kind; {
	case kind == cell.Vector && (names == 0 || !array.guessed), kind == cell.Unknown && numbers >= cell.LongArray:
		return r.addVector(array, row)
	case kind == cell.Number || kind == cell.Time:
		return r.readEach(r.group, row)
	case kind == cell.Weight:
		row.add(array, cell.Ignored)
		return nil
	case kind != cell.Unknown || names > 0 || len(r.group) >= cell.LongArray:
		return r.addSet(array, row)
	case integers < len(r.group):
		return r.readEach(r.group, row)
	}
	set := len(row.Cells)
	err := cmp.Or(r.addSet(array, row), r.readEach(r.group, row))
	row.Cells[set].Ambiguous, row.Cells[set].Quoted = true, numbers == 0
	return err
}

func (r *Reader) readEach(values []value, row *Row) error {
	for i := 0; i < len(values) && !r.full(row); i++ {
		if err := r.readValue(&values[i], row); err != nil {
			return err
		}
	}
	return nil
}

// addVector adds the group as a vector. Values that are no numbers are dropped, unless the column is declared.
func (r *Reader) addVector(array *Key, row *Row) error {
	start, squares := len(row.Elements), 0.0
	for i := range r.group {
		v := &r.group[i]
		x, ok := v.read()
		switch {
		case !ok && array.Declared():
			return v.notInVector()
		case !ok:
			row.add(array, cell.Ignored)
		case !finite.Ok(x):
			return finite.Check("the number \""+v.key.Name+"\"", x)
		default:
			row.Elements, squares = append(row.Elements, Element{v.key, x}), squares+float64(x*x)
		}
	}
	c := row.add(array, cell.Vector)
	c.Length, c.From, c.To = math.Sqrt(squares), start, len(row.Elements)
	return nil
}

// addSet adds the words of the group in one cell.
func (r *Reader) addSet(array *Key, row *Row) error {
	c := r.splitter.open(array, cell.Set)
	first := len(row.strings)
	for i := range r.group {
		text, err := r.addWords(&r.group[i], row)
		if err != nil {
			return err
		}
		row.strings = append(row.strings, text)
	}
	c.Members = row.strings[first:]
	slices.SortFunc(c.Members, bytes.Compare)
	r.splitter.close(c)
	slices.SortFunc(row.Words[c.From:c.To], func(a, b Word) int { return cmp.Compare(a.Hash, b.Hash) })
	return nil
}
