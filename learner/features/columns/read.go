package columns

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// column is a column while a datum is read.
type column struct {
	key []byte
	row int32
	declaration
	declared bool // whether the kind is declared and not learned
}

func (t *Table) column(key []byte) column {
	return t.columnAt(key, t.find(key), t.declared.Load().of(key))
}

// columnAt returns the column in a row, which may be -1.
func (t *Table) columnAt(key []byte, row int32, d declaration) column {
	c := column{key, row, d, d.kind != cell.Unknown}
	if !c.declared {
		c.kind = t.view(row).mostly
	}
	return c
}

var errTooMany = fmt.Errorf("a datum has more than %d values, not counting the elements of vectors", cell.MaxValues)

// Read fills a row with the values of a datum, and changes nothing. It fails if there are too
// many, if a vector does not fit its column, or with a *finite.Error if a number is not finite.
func (t *Table) Read(d *datum.Datum, r *Row) error {
	r.Release()
	d = t.withZeros(d)
	r.layout.arrange(t, d)
	t.mu.RLock()
	defer t.mu.RUnlock()
	slots, epoch := r.layout.slots, t.epoch.Load()
	for i := 0; i < len(slots); i += int(slots[i].values) {
		s := &slots[i]
		if s.row < 0 || r.epoch != epoch {
			s.row = t.find(s.key(d)[:s.base])
		}
	}
	r.epoch, r.layout.plain = epoch, t.literal && t.Unscaled && len(slots) <= cell.MaxValues && t.isPlain(slots)
	for i := 0; i < len(slots); i += int(slots[i].values) {
		s := &slots[i]
		if !s.alone || !t.readUsual(s, d, r) {
			if err := t.readSlots(slots[i:i+int(s.values)], d, r); err != nil {
				return err
			}
		}
		if len(r.Cells) > cell.MaxValues {
			return errTooMany
		}
	}
	t.describeRow(r)
	return nil
}

// readUsual is a shortcut for the only value of a column, if that is a number among numbers, or a
// string among strings that cannot mean anything else. It reports whether it has added the cell.
func (t *Table) readUsual(s *slot, d *datum.Datum, r *Row) bool {
	if s.row < 0 || s.marked() {
		return false
	}
	mostly, declared := t.views[s.row].mostly, s.kind != cell.Unknown
	kind := cmp.Or(s.kind, mostly)
	var c *Cell
	switch {
	case s.form == numberForm && kind == cell.Number:
		n := &d.Nums[s.index]
		if n.Value-n.Value != 0 {
			return false
		}
		c = r.next()
		c.Key, c.Number = n.Key, n.Value
	case s.form == stringForm && isString(kind):
		p := &d.Strings[s.index]
		if (declared || !t.literal) && !cell.IsName(p.Value) {
			return false
		}
		if !declared {
			kind = kindOf(p.Value)
		}
		c = r.next()
		c.Key, c.Text, c.quoted = p.Key, p.Value, true
	default:
		return false
	}
	c.Kind, c.Mostly, c.row, c.declared, c.known = kind, mostly, s.row, declared, true
	return true
}

// readSlots reads the values of a column.
func (t *Table) readSlots(slots []slot, d *datum.Datum, r *Row) error {
	clear(r.values)
	r.values = r.values[:0]
	for i := range slots {
		r.values = append(r.values, slots[i].value(d))
	}
	first, start := &slots[0], len(r.Cells)
	if err := t.readColumn(t.columnAt(first.key(d)[:first.base], first.row, first.declaration), r); err != nil {
		return err
	}
	slices.SortFunc(r.Cells[start:], compareCells)
	return nil
}

// AddNumber appends a cell with a finite number that is derived from the datum of a row, as if
// the datum had it.
func (t *Table) AddNumber(r *Row, key []byte, x float64) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	c := t.addCell(&column{key: key, row: t.find(key)}, cell.Number, r)
	c.Number = x
	t.describe(c, r)
}

// next appends an empty cell.
func (r *Row) next() *Cell {
	r.Cells = append(r.Cells, Cell{})
	return &r.Cells[len(r.Cells)-1]
}

func (t *Table) addCell(c *column, kind cell.Kind, r *Row) *Cell {
	x := r.next()
	x.Key, x.Kind, x.row, x.declared = c.key, kind, c.row, c.declared
	x.Mostly, x.known = t.view(c.row).mostly, c.row >= 0 || !t.hasRoom(c.key)
	return x
}

// readColumn reads the values whose key is that of a column, with or without indexes.
func (t *Table) readColumn(c column, r *Row) error {
	if c.kind == cell.Ignored {
		return nil
	}
	bytesAreText := c.declared && isString(c.kind) && !t.literal // other bytes are left to binary rules
	numbers := 0
	for i := range r.values {
		v := &r.values[i]
		if v.number-v.number != 0 {
			return finite.Check("the number "+strconv.Quote(string(v.key)), v.number)
		}
		if v.form == binaryForm && bytesAreText && cell.IsText(v.text) {
			v.form = stringForm
		}
		if v.form == numberForm && v.indexed() {
			numbers++
		}
	}
	vector := c.kind == cell.Vector || numbers >= cell.LongArray && !c.declared && c.kind != cell.Set
	start := len(r.elements)
	for i := range r.values {
		v := &r.values[i]
		switch {
		case c.marked() && v.form != binaryForm && c.isMissing(v):
		case v.form == binaryForm:
			own := t.column(v.key)
			t.addCell(&own, cell.Binary, r).Text = v.text
		case vector && v.indexed() && r.addElement(v):
		case vector && c.declared:
			if !c.isMissing(v) {
				return fmt.Errorf("the column %.100q is a vector, but %.100q is not a number in an array", c.key, v.key)
			}
		case v.indexed():
			t.readElement(&c, v, r)
		default:
			t.readValue(&c, v, r)
		}
		if len(r.Cells) > cell.MaxValues {
			return errTooMany
		}
	}
	if len(r.elements) == start {
		return nil
	}
	return t.addVector(&c, r.elements[start:], r)
}

// isMissing reports whether a value is a mark for a missing one.
func (c *column) isMissing(v *value) bool {
	switch {
	case !c.marked():
		return v.form != numberForm && cell.Missing(bytes.TrimSpace(v.text))
	case v.form == numberForm:
		return c.spelling.IsMissingNumber(v.number)
	}
	return c.spelling.IsMissing(string(bytes.TrimSpace(v.text)))
}

// addElement adds a value to the elements of a vector, unless it is not a number.
func (r *Row) addElement(v *value) bool {
	x, ok := v.read()
	if ok {
		r.elements = append(r.elements, datum.Num{Key: v.key, Value: x})
	}
	return ok
}

// Once a column has had established vectors of one length, a vector of another length is an error.
const established = 20

func (t *Table) addVector(c *column, elements []datum.Num, r *Row) error {
	if v := t.view(c.row); v.of(cell.Vector) >= established && v.shortest == v.longest && v.longest > 0 && len(elements) != int(v.longest) {
		return fmt.Errorf("the vector %.100q has %d numbers, but all earlier ones had %d", c.key, len(elements), v.longest)
	}
	squares := 0.0
	for _, e := range elements {
		if !finite.Ok(e.Value) {
			return finite.Check("the number "+strconv.Quote(string(e.Key)), e.Value)
		}
		squares += float64(e.Value * e.Value)
	}
	added := t.addCell(c, cell.Vector, r)
	added.Elements, added.Number = elements, math.Sqrt(squares)
	return nil
}

// readElement reads a value in an array that is not a vector. Strings are a set, and numbers are
// columns of their own.
func (t *Table) readElement(array *column, v *value, r *Row) {
	own := t.column(v.key)
	switch {
	case array.declared && (array.kind == cell.Number || array.kind == cell.Time):
		own.declaration, own.declared = array.declaration, true
	case array.declared || array.kind == cell.Set || v.form == stringForm && (own.kind != cell.Number || !v.numeric()):
		t.addString(array, v, cell.Set, r)
		return
	}
	t.readValue(&own, v, r)
}

// read returns the number that a value is or stands for.
func (v *value) read() (float64, bool) {
	if v.form == numberForm {
		return v.number, true
	}
	return cell.Point.Read(bytes.TrimSpace(v.text))
}

// rewriteDate rewrites a time in the notation n as ISO 8601.
func (v *value) rewriteDate(n cell.DateNotation) {
	iso, ok := n.ToISO(string(bytes.TrimSpace(v.text)))
	if v.form == numberForm {
		iso, ok = n.NumberToISO(v.number)
	}
	if ok {
		v.form = stringForm
		v.text = []byte(iso)
	}
}

// maxDigits is the number of digits that a float64 always keeps.
const maxDigits = 15

// code returns the number that a value stands for, unless that loses digits of a long id.
func (v *value) code() (float64, bool) {
	x, ok := v.read()
	return x, ok && (v.form == numberForm || finite.Ok(x) && (len(v.text) <= maxDigits || bytes.ContainsAny(v.text, ".") || math.Abs(x) < 1e15))
}

func (v *value) numeric() bool {
	_, ok := v.code()
	return ok
}

func isString(k cell.Kind) bool { return k == cell.Category || k == cell.Text || k == cell.Set }

var plainSpelling cell.Spelling

// readValue reads a single value of a column.
func (t *Table) readValue(c *column, v *value, r *Row) {
	spelling := cmp.Or(c.spelling, &plainSpelling)
	if spelling.Dates != cell.ISOOnly {
		v.rewriteDate(spelling.Dates)
	}

	text := bytes.TrimSpace(v.text)
	// A model that has learned such dates as strings keeps reading them as strings, because its rows and weights have their
	// words.
	isNew := !c.declared && !t.literal && t.view(c.row).data <= cell.FewStrings
	if (c.kind == cell.Time || isNew) && v.form == stringForm {
		if iso, ok := cell.OrderedDateToISO(text); ok {
			text = []byte(iso)
		}
	}
	if isString(c.kind) && (c.declared || t.literal) || t.literal && v.form == stringForm && c.kind != cell.Number && c.kind != cell.Time {
		t.addString(c, v, cell.Unknown, r)
		return
	}
	x, isNumber := v.code()
	if c.declared && v.form == stringForm {
		x, isNumber = spelling.Number(text)
	} else if !isNumber && c.kind == cell.Number {
		x, isNumber = cell.WideNumber(text)
		isNumber = isNumber && finite.Ok(x)
	}
	if isNumber && c.kind != cell.Time {
		added := t.addCell(c, cell.Number, r)
		_, boolean := cell.Bool(text)
		added.Number, added.quoted = x, v.form == stringForm && !boolean
		return
	}
	when, isTime := spelling.Time(text)
	if isNumber {
		when, isTime = spelling.UnixTime(x)
	}
	switch {
	case isTime && (c.kind == cell.Time || !c.declared && !t.literal):
		added := t.addCell(c, cell.Time, r)
		_, offset := when.Zone()
		added.Number, added.offset = cell.Seconds(when), int32(offset)
		added.Zoned = spelling.Zone != nil
		if !isNumber {
			added.Text = text
		}
	case !c.declared && !c.isMissing(v):
		t.addString(c, v, cell.Unknown, r)
	}
}

// addString adds a value as a string, unless it is missing. All spellings of a number give the same
// string. If kind is cell.Unknown, the column's kind or the value decides.
func (t *Table) addString(c *column, v *value, kind cell.Kind, r *Row) {
	text := v.text
	if v.form == numberForm || c.declared || !t.literal {
		text = bytes.TrimSpace(text)
		if x, ok := v.code(); ok {
			start := len(r.texts)
			r.texts = cell.AppendNumber(r.texts, x)
			text = r.texts[start:len(r.texts):len(r.texts)]
		} else if c.isMissing(v) {
			return
		}
	}
	switch {
	case kind != cell.Unknown:
	case c.declared:
		kind = c.kind
	default:
		kind = kindOf(text)
	}
	added := t.addCell(c, kind, r)
	added.Text, added.quoted = text, true
}

// kindOf returns the kind of a string in a column that is not declared.
func kindOf(text []byte) cell.Kind {
	if len(text) > maxValue || bytes.IndexByte(text, ' ') >= 0 && bytes.Count(text, []byte(" ")) >= 3 {
		return cell.Text
	}
	return cell.Category
}
