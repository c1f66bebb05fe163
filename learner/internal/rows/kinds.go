package rows

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/finite"
)

// This file decides the kind of a single value: that of its declaration, or else what it looks like.

// largest limits numbers, so that no sum of their squares overflows.
const largest = 1e100

// readUsual is a shortcut of readValue for plain numbers, and for categories of one word in its normal
// form. It reports whether it has added the cell.
func (v *value) readUsual(row *Row) bool {
	k := v.key
	switch {
	case k.usual&(1<<v.form) == 0:
		return false
	case v.form == numberForm && math.Abs(v.number) < long:
		row.add(k, cell.Number).Number = v.number
	case v.form == stringForm && isPlainName(v.text):
		c := row.add(k, cell.Category)
		c.Text, c.Hash = v.text, Hash(k.Hash, v.text)
	default:
		return false
	}
	return true
}

// readValue adds the cell of a value that is no part of a set or a vector.
func (r *Reader) readValue(v *value, row *Row) error {
	k := v.key
	if skip, err := v.prepare(k, row); skip {
		return err
	}
	switch k.kind {
	case cell.Weight:
		row.setWeight(v)
		return nil
	case cell.Vector:
		if !k.guessed {
			return v.notInVector()
		}
	case cell.Category, cell.Text, cell.Set:
		if !k.guessed || k.kind != cell.Category {
			return r.addString(v, row)
		}
	}
	x, isNumber := v.read()
	when, isTime := cell.ParseTime(v.text)
	if isNumber && k.kind == cell.Time {
		when, isTime = cell.UnixTime(x)
		isNumber = !isTime && k.guessed
	}
	switch {
	case isNumber:
		c := row.add(k, cell.Number)
		_, boolean := cell.Bool(v.text)
		c.Number, c.Text, c.Quoted = min(max(x, -largest), largest), v.digits(), v.form == stringForm && !boolean
		c.Coded = !k.Declared() && (k.kind == cell.Category || math.Abs(x) >= long && math.Abs(x) < 1<<64 || c.Text != nil)
	case isTime && (k.kind == cell.Time || !k.Declared()):
		c := row.add(k, cell.Time)
		_, offset := when.Zone()
		c.Number, c.Detail = cell.Seconds(when), int32(offset)
	case (k.kind == cell.Number || k.kind == cell.Time) && cell.Placeholder(string(v.text)):
	case k.Declared():
		row.add(k, cell.Ignored)
	default:
		return r.addString(v, row)
	}
	return nil
}

// plainBytes has 1 for digits and small letters.
var plainBytes = func() (plain [256]uint8) {
	for _, c := range "0123456789abcdefghijklmnopqrstuvwxyz" {
		plain[c] = 1
	}
	return plain
}()

func isPlainName(text []byte) bool {
	plain := uint8(1)
	for _, c := range text {
		plain &= plainBytes[c]
	}
	// Only words with these initials can be booleans or missing.
	return plain == 1 && len(text) > 0 && len(text) <= maxCategory && text[0] >= 'a' &&
		(text[0] != 'n' && text[0] != 't' && text[0] != 'f' || cell.IsName(text))
}

// prepare trims a value of a column, and reports whether it is not to be read: because it is missing,
// ignored, binary or wrong.
func (v *value) prepare(column *Key, row *Row) (skip bool, err error) {
	if v.form == stringForm {
		v.text = bytes.TrimSpace(v.text)
	}
	switch {
	case column.target, v.form == stringForm && column.spelling.IsMissing(string(v.text)):
	case column.kind == cell.Ignored:
		row.add(column, cell.Ignored)
	case v.form == binaryForm:
		row.add(v.key, cell.Binary)
	case v.number-v.number != 0:
		return true, finite.Check("the number "+strconv.Quote(v.key.Name), v.number)
	default:
		return v.form == numberForm && column.spelling.IsMissingNumber(v.number), nil
	}
	return true, nil
}

// read returns the number that a value is or stands for.
func (v *value) read() (float64, bool) {
	switch {
	case v.form == numberForm:
		return v.number, true
	case v.key.kind == cell.Number || v.key.kind == cell.Weight:
		return v.key.spelling.Number(v.text)
	}
	return cell.Point.Read(v.text)
}

// digits returns those of a long integer, and nil for any other value.
func (v *value) digits() []byte {
	if v.form == numberForm {
		return v.text
	}
	text := bytes.TrimLeft(bytes.TrimPrefix(v.text, []byte("+")), "0")
	digits := bytes.TrimPrefix(text, []byte("-"))
	if len(digits) <= 15 || bytes.ContainsFunc(digits, func(r rune) bool { return r < '0' || r > '9' }) {
		return nil
	}
	return text
}

func (v *value) notInVector() error {
	return fmt.Errorf("the column %.100q is a vector, but %.100q is not a number in an array", v.key.array.Name, v.key.Name)
}

func (r *Row) setWeight(v *value) {
	x, ok := v.read()
	if r.Weight = x; !ok {
		r.badWeight = fmt.Errorf("the weight %.100q is %.100q, which is not a number", v.key.Name, v.text)
	} else if x < 0 {
		r.badWeight = fmt.Errorf("the weight %.100q is %v, but must not be negative", v.key.Name, x)
	}
}

// A category has up to maxCategory bytes and two spaces, unless it is declared. Other strings are texts.
const maxCategory = 64

// addString adds a value as a category, a text or a set of one element.
func (r *Reader) addString(v *value, row *Row) error {
	k, kind := v.key, cell.Category
	switch {
	case k.Declared() || k.kind == cell.Category || k.kind == cell.Set:
		kind = k.kind
	case len(v.text) > maxCategory || bytes.Count(v.text, []byte(" ")) > 2:
		kind = cell.Text
	}
	c := r.splitter.open(k, kind)
	text, err := r.addWords(v, row)
	if kind == cell.Category {
		c.Text, c.Hash = text, r.splitter.phrase
	} else if kind == cell.Set {
		row.members = append(row.members, text)
		row.endSet(c, len(row.members)-1)
	}
	if r.splitter.close(c); kind == cell.Category && c.To == c.From+1 {
		c.Hash, c.To, row.Words = row.Words[c.From].Hash, c.From, row.Words[:c.From]
	}
	return err
}

// addWords adds the words of a value to the open cell, and returns its text. A number is one word.
func (r *Reader) addWords(v *value, row *Row) ([]byte, error) {
	x, isNumber := v.read()
	if !isNumber {
		return v.text, r.splitter.split(v.text)
	}
	c := Cell{Number: x, Text: v.digits()}
	if v.form == numberForm && c.Text == nil && math.Abs(x) > 1<<53 && v.key.array.Declared() {
		return nil, fmt.Errorf("%.100q is %v, a floating-point number that has lost digits: send long ids as integers or strings", v.key.Name, x)
	}
	text := row.Digits(&c)
	r.splitter.Word(text, true)
	return text, nil
}
