package rows

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/finite"
)

// readGroup reads the values with some indexes: the elements of an array, or those of a key that repeats.
func (r *Reader) readGroup(indexes []int32, row *Row) error {
	array := r.values[indexes[0]].key.array
	r.group = r.group[:0]
	var single []value
	numbers, names, integers := 0, 0, 0 // among the elements
	for _, i := range indexes {
		v := &r.values[i]
		if v.key == array {
			single = append(single, *v)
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
	slices.SortFunc(single, compareValues)
	if err := r.readEach(single, row); err != nil || len(r.group) == 0 {
		return err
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
	row.Cells[set].Instead, row.Cells[set].Quoted = uint8(len(row.Cells)-set-1), numbers == 0
	return err
}

func compareValues(a, b value) int {
	return cmp.Or(cmp.Compare(a.form, b.form), cmp.Compare(a.number, b.number), bytes.Compare(a.text, b.text))
}

func (r *Reader) readEach(values []value, row *Row) error {
	for i := 0; i < len(values) && len(row.Cells) <= maxCells; i++ {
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
	c.Number, c.From, c.To = math.Sqrt(squares), int32(start), int32(len(row.Elements))
	return nil
}

// addSet adds the words of the group in one cell.
func (r *Reader) addSet(array *Key, row *Row) error {
	c := r.splitter.open(array, cell.Set)
	first := len(row.members)
	for i := range r.group {
		text, err := r.addWords(&r.group[i], row)
		if err != nil {
			return err
		}
		row.members = append(row.members, text)
	}
	row.endSet(c, first)
	r.splitter.close(c)
	slices.SortFunc(row.Words[c.From:c.To], func(a, b Word) int { return cmp.Compare(a.Hash, b.Hash) })
	return nil
}
