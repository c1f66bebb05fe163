package examples

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// target is what a converter does with the values of a table's column. It is decided once per column, because
// encoding is most of the cost of a row.
type target struct {
	role   role
	keyLen int
	short  [16]byte // the first bytes of key, for a copy of fixed size
	key    []byte   // the start of the column's key-value pair in MessagePack
	row    int      // in a sparse format, the latest row that had a value in this column
	*Column
}

type role uint8

const (
	isOther  role = iota
	isText        // strings are sent as they are
	isNumber      // strings are read as numbers with a decimal point
	isLabel
	isWeight
	isLateWeight // importance weights that the model does not take, because the first rows have none
	isRowID
	isDropped
)

func newTarget(c *Column) *target {
	t := &target{Column: c, key: mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), c.Name)}
	t.keyLen = len(t.key)
	copy(t.short[:], t.key)
	return t
}

// pairs are the encoded keys and values of one of a datum's lists.
type pairs struct {
	b []byte
	n int
}

// begin starts a pair, and returns the buffer for its value. Short keys are copied as an array, which is faster than a call.
func (p *pairs) begin(t *target) []byte {
	p.n++
	if n := len(p.b); t.keyLen <= len(t.short) && n+len(t.short) <= cap(p.b) {
		*(*[len(t.short)]byte)(p.b[n : n+len(t.short)]) = t.short
		return p.b[:n+t.keyLen]
	}
	return append(p.b, t.key...)
}

// Reset begins a pass over the rows. The converter then follows changes of its schema and its known labels.
func (c *Converter) Reset() { c.targets, c.dense, c.labels, c.bad, c.count = nil, nil, nil, nil, 0 }

// addTargets adds a target for each of the table's columns that has appeared since the last call.
func (c *Converter) addTargets() {
	if c.count == 0 && c.Format().Sparse() {
		c.denseByName = map[string]*target{}
		for _, name := range c.zeros {
			t := newTarget(&Column{Name: name})
			c.dense, c.denseByName[name] = append(c.dense, t), t
		}
	}
	for id := int32(len(c.targets)); int(id) < len(c.Names()); id++ {
		t := newTarget(c.column(id))
		if dense := c.denseByName[t.Name]; dense != nil && id > 0 { // a feature can have the name of the label
			dense.Column, t = t.Column, dense
		}
		switch {
		case c.index(id) == c.Label:
			t.role = isLabel
		case t.Use == asWeight && c.learns:
			t.role = isWeight
		case t.Use == asID:
			t.role = isRowID
		case t.Use == leftOut || t.Use == asWeight:
			t.role = isDropped
		case t.Name == dataset.Importance:
			t.role = isLateWeight
		case c.Format().Sparse() || t.Use == AsTime || t.rare:
		case t.Use != AsNumber:
			t.role = isText
		case t.spelling.Notation == cell.Point:
			t.role = isNumber
		}
		c.targets = append(c.targets, t)
	}
}

// Encode sets the label of an example from its row, and encodes its other values for AppendDatum.
func (c *Converter) Encode(x *Example) {
	c.addTargets()
	c.count++
	if c.scales != nil {
		x.Err = c.checkScales(x.Row)
	}

	texts, numbers, targets := &c.texts, &c.numbers, c.targets
	texts.b, texts.n, numbers.b, numbers.n = texts.b[:0], 0, numbers.b[:0], 0
	for i := range x.Row.Values {
		v := &x.Row.Values[i]
		t := targets[v.Column]
		// The first cases are shortcuts for most values.
		if t.role == isText && v.Kind != dataset.Number {
			texts.b = append(mpack.AppendRawHeader(texts.begin(t), len(v.Text)), v.Text...)
			continue
		}
		if t.role == isNumber {
			number, ok := v.Number, v.Kind == dataset.Number && v.Text == ""
			if v.Kind == dataset.Unknown {
				number, ok = cell.ShortDecimal(v.Text)
			}
			if ok {
				numbers.b = mpack.AppendFloat64(numbers.begin(t), number)
				continue
			}
		}
		switch e, ok := c.entry(x, t, v); {
		case !ok, t.rare && e.isNumber && e.number == 0:
		case !e.isNumber:
			t.row, texts.b = c.count, mpack.AppendRaw(texts.begin(t), e.text)
		case e.number != 0 || t.keepsZeros || v.Kind != dataset.Number || !c.Format().Sparse(): // a sparse 0 counts as absent
			t.row, numbers.b = c.count, mpack.AppendFloat64(numbers.begin(t), e.number)
		}
	}
	for _, t := range c.dense {
		if t.row != c.count {
			numbers.b = mpack.AppendFloat64(numbers.begin(t), 0)
		}
	}
}

// AppendDatum appends the datum of the row that was encoded last.
func (c *Converter) AppendDatum(b []byte) []byte {
	b = append(mpack.AppendArrayHeader(mpack.AppendArrayHeader(b, 3), c.texts.n), c.texts.b...)
	b = append(mpack.AppendArrayHeader(b, c.numbers.n), c.numbers.b...)
	return mpack.AppendArrayHeader(b, 0)
}

// entry is a value of a datum: a text, or a number.
type entry struct {
	text     string
	number   float64
	isNumber bool
}

// entry returns what is sent for a value, if anything. It sets the label, the weight and the id of an example.
func (c *Converter) entry(x *Example, t *target, v *dataset.Value) (e entry, ok bool) {
	switch t.role {
	case isDropped:
		return e, false
	case isLateWeight:
		if c.learns {
			x.Err = cmp.Or(x.Err, fmt.Errorf("%s: %w", c.Where(x.Row.Line), errImportance))
		}
		return e, false
	case isRowID:
		x.ID = Text(v)
		return e, false
	case isWeight:
		weight, err := t.weigh(c.Table, x.Row.Line, v)
		x.Weightless, x.Err = weight == 0, cmp.Or(x.Err, err)
		return entry{number: weight, isNumber: true}, true
	case isLabel:
		x.Err = cmp.Or(x.Err, c.checkList(x.Row.Line, v.Text))
		if x.Label, x.Value, x.Labeled = c.answer(v); x.Labeled {
			x.Err = cmp.Or(x.Err, c.checkCode(x.Value))
			return e, false
		}
	default:
		if e, ok = t.value(v, c.guessing); ok {
			return e, true
		}
	}
	kept := c.guessing && t.guessed && t.role != isLabel
	if cell.Placeholder(v.Text) {
		return entry{text: v.Text}, kept && t.Use != AsNumber
	}
	c.bad.add(t.Column, x.Row.Line, v.Text, kept)
	return entry{text: v.Text}, kept
}

// value returns a value as a number or a text of a datum. ok is false if it does not fit the column.
// With exact, a long integer is a text, so that it keeps its digits.
func (c *Column) value(v *dataset.Value, exact bool) (e entry, ok bool) {
	if c.Use == AsTime {
		if text, ok := dates.ISO(v, c.spelling.Dates); ok {
			return entry{text: text}, true
		}
	}

	// A value that its file declares as a text stays one, unless the column's use was chosen, or it is a time of day or a
	// duration, which files can only store as texts.
	mayBeNumber := v.Kind != dataset.Text || c.forced || c.spelling.Notation.HasColons()
	switch {
	case v.Kind == dataset.Number && exact && v.Text != "":
	case v.Kind == dataset.Number && c.forced && c.Use == asText:
		return entry{text: display.Number(v.Number)}, true
	case v.Kind == dataset.Number:
		return entry{number: v.Number, isNumber: true}, true
	case c.Use == AsNumber && mayBeNumber:
		x, ok := c.spelling.Number([]byte(v.Text))
		if ok && exact && math.Abs(x) >= cell.MaxExact && strings.Trim(v.Text, "-0123456789") == "" {
			break
		}
		return entry{number: x, isNumber: true}, ok
	case c.Use == AsTime:
		if _, number := cell.Point.Parse(v.Text); !number {
			return e, false
		}
	}
	return entry{text: v.Text}, true
}
