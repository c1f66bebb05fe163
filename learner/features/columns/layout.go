package columns

import (
	"bytes"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// layout is what follows from the keys of a datum: the order of its values, and their columns.
// Most data have the same keys as the previous one, which saves sorting them and looking them up.
type layout struct {
	table    *Table    // nil if the layout cannot be reused
	declared *Declared // the table's declarations when the slots were made
	slots    []slot    // ordered by column, and then by index

	nums, strings [][]byte // the keys in the order of the datum
	text          []byte   // backing memory of the keys

	sorted bool // whether the numbers, and the strings, are in the order of their slots
	plain  bool // whether data with these keys are plain
}

// slot is the position of a value in a datum.
type slot struct {
	index int32 // the index among the datum's values of the same form
	base  int32 // the length of its key without indexes
	form  form

	// The remaining fields are only set in the first slot of a column.

	declaration      // has the kind cell.Unknown if the column is not declared
	alone       bool // whether this is the column's only value, and has no index
	values      int32
	row         int32 // the column's row in the table, or -1
}

// keptKeys is the total length of the keys up to which a layout is reused.
const keptKeys = 1 << 18

// key returns the key of the slot's value.
func (s *slot) key(d *datum.Datum) []byte {
	switch s.form {
	case numberForm:
		return d.Nums[s.index].Key
	case stringForm:
		return d.Strings[s.index].Key
	}
	return d.Binaries[s.index].Key
}

// value returns the slot's value.
func (s *slot) value(d *datum.Datum) value {
	v := value{key: s.key(d), base: s.base, form: s.form}
	switch s.form {
	case numberForm:
		v.number = d.Nums[s.index].Value
	case stringForm:
		v.text = d.Strings[s.index].Value
	default:
		v.text = d.Binaries[s.index].Value
	}
	return v
}

// belongsTo reports whether the layout was made for a table with its present declarations.
func (l *layout) belongsTo(t *Table) bool { return l.table == t && l.declared == t.declared.Load() }

// fits reports whether a datum has the keys of the layout, in the same order, and only finite
// numbers.
func (l *layout) fits(d *datum.Datum) bool {
	if len(d.Nums) != len(l.nums) || len(d.Strings) != len(l.strings) || len(d.Binaries) > 0 {
		return false
	}
	for i, key := range l.nums {
		if n := &d.Nums[i]; string(n.Key) != string(key) || n.Value-n.Value != 0 {
			return false
		}
	}
	for i, key := range l.strings {
		if string(d.Strings[i].Key) != string(key) {
			return false
		}
	}
	return true
}

// keep appends a copy of a key to a list, or marks the layout as not reusable if the keys are too long.
func (l *layout) keep(list [][]byte, key []byte) [][]byte {
	if len(l.text)+len(key) > keptKeys {
		l.table = nil
		return list
	}
	l.text = append(l.text, key...)
	return append(list, l.text[len(l.text)-len(key):])
}

// arrange computes the layout of a datum. It does not look up rows, so the table need not be
// locked.
func (l *layout) arrange(t *Table, d *datum.Datum) {
	if l.belongsTo(t) && l.fits(d) {
		return
	}
	l.declared = t.declared.Load()
	l.table, l.nums, l.strings, l.text = t, l.nums[:0], l.strings[:0], l.text[:0]
	l.slots = slices.Grow(l.slots[:0], len(d.Nums)+len(d.Strings)+len(d.Binaries))
	add := func(key []byte, i int, f form) {
		l.slots = append(l.slots, slot{index: int32(i), base: int32(l.declared.base(key)), form: f, row: -1})
	}
	for i, p := range d.Strings {
		add(p.Key, i, stringForm)
		l.strings = l.keep(l.strings, p.Key)
	}
	for i, p := range d.Nums {
		add(p.Key, i, numberForm)
		l.nums = l.keep(l.nums, p.Key)
	}
	for i, p := range d.Binaries {
		add(p.Key, i, binaryForm)
		l.table = nil
	}
	slices.SortFunc(l.slots, func(x, y slot) int {
		a, b := x.key(d), y.key(d)
		if c := bytes.Compare(a[:x.base], b[:y.base]); c != 0 {
			return c
		}
		if c := len(a) - len(b); c != 0 {
			return c
		}
		return bytes.Compare(a[x.base:], b[y.base:])
	})
	var first *slot
	var next [binaryForm + 1]int32
	l.sorted = true
	for i := range l.slots {
		s := &l.slots[i]
		key := s.key(d)
		if first == nil || string(key[:s.base]) != string(first.key(d)[:first.base]) {
			first, s.declaration = s, l.declared.of(key[:s.base])
		}
		l.sorted = l.sorted && s.index == next[s.form]
		next[s.form]++
		first.values++
		first.alone = first == s && int(s.base) == len(key)
	}
}

// base returns the length of a key without indexes, unless it is declared with them.
func (all Declared) base(key []byte) int {
	n := cell.Base(key)
	if n < len(key) && all[string(key)].kind != cell.Unknown {
		return len(key)
	}
	return n
}
