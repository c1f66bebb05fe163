package rows

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// This file decides the kind of a single value: that of its declaration, or else what it looks like.

// largest limits numbers, so that no sum of their squares overflows.
const largest = 1e100

// readValue adds a value that is no part of a set or a vector.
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
		if !k.guessed || k.kind == cell.Set {
			return r.addString(v, row)
		}
	case cell.Time:
		if k.spelling.Dates != cell.ISOOnly {
			v.rewriteDate(k.spelling.Dates)
		}
	}

	var written *value // a date that shows its order, as it was sent
	if mayBeTime := k.kind == cell.Unknown || k.kind == cell.Time; mayBeTime && v.form == stringForm {
		if iso, ok := cell.OrderedDateToISO(v.text); ok {
			written, v.text = new(*v), []byte(iso)
		}
	}
	x, isNumber := v.read()
	when, hasOffset, isTime := k.spelling.TimeOffset(v.text)
	if isNumber && k.kind == cell.Time {
		when, isTime = k.spelling.UnixTime(x)
		hasOffset = true
		isNumber = !isTime && k.guessed
	}
	switch {
	case isNumber:
		_, boolean := cell.Bool(v.text)
		n := Number{Key: k, X: min(max(x, -largest), largest), Quoted: v.form == stringForm && !boolean}
		if digits := v.digits(); digits != nil {
			row.strings = append(row.strings, digits)
			n.digits = int32(len(row.strings))
		}
		n.Coded = !k.Declared() && (k.kind == cell.Category || k.kind == cell.Text || math.Abs(x) >= long && math.Abs(x) < 1<<64 || n.digits > 0)
		r.numbers = append(r.numbers, n)
	case isTime && (k.kind == cell.Time || !k.Declared()):
		_, offset := when.Zone()
		zoned := hasOffset && k.spelling.Zone == nil
		r.numbers = append(r.numbers, Number{Key: k, X: cell.Seconds(when), Offset: int32(offset), Time: true, Zoned: zoned})
		if written != nil && !k.Declared() { // see ChooseDates
			row.dates = append(row.dates, k)
			return r.addString(written, row)
		}
	case (k.kind == cell.Number || k.kind == cell.Time) && cell.Placeholder(string(v.text)):
	case k.Declared():
		row.add(k, cell.Ignored)
	default:
		if k.kind == cell.Unknown && !row.wide {
			_, row.wide = cell.WideNumber(v.text)
		}
		return r.addString(v, row)
	}
	return nil
}

// prepare trims a value of a column, and reports whether it is not to be read: because it is missing,
// ignored, binary or wrong.
func (v *value) prepare(column *Key, row *Row) (skip bool, err error) {
	refusesText := column.kind == cell.Vector || column.kind == cell.Weight
	if v.form == binaryForm && !refusesText && cell.IsText(v.text) {
		v.form = stringForm
	}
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

// rewriteDate replaces a time in a notation by its text in ISO 8601.
func (v *value) rewriteDate(n cell.DateNotation) {
	iso, ok := n.ToISO(string(v.text))
	if v.form == numberForm {
		iso, ok = n.NumberToISO(v.number)
	}
	if ok {
		v.form = stringForm
		v.text = []byte(iso)
	}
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

// digits returns the digits of a long integer, and nil for any other value.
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
	return fmt.Errorf("the column %.100q is a vector, but %.100q is not a number in an array", v.key.Array.Name, v.key.Name)
}

func (r *Row) setWeight(v *value) {
	x, ok := v.read()
	r.Weight = x
	if !ok {
		r.BadWeight = fmt.Errorf("the weight %.100q is %.100q, which is not a number", v.key.Name, v.text)
	} else if x < 0 {
		r.BadWeight = fmt.Errorf("the weight %.100q is %v, but must not be negative", v.key.Name, x)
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
	var share float32
	if k.ngrams {
		share = ngramShare(text)
	}
	c.NGramShare = share

	switch r.splitter.close(c); {
	case kind == cell.Set:
		row.strings = append(row.strings, text)
		c.Members = row.strings[len(row.strings)-1:]
	case kind == cell.Category && c.To == c.From+1:
		r.categories = append(r.categories, Category{k, row.Words[c.From].Hash, text})
		row.Words, row.Cells = row.Words[:c.From], row.Cells[:len(row.Cells)-1]
	case kind == cell.Category:
		r.categories = append(r.categories, Category{k, r.splitter.phrase, text})
	}

	if k.ngrams && err == nil {
		return r.splitter.addNGrams(k, text, share)
	}
	return err
}

// addWords adds the words of a value to the open cell, and returns its text. A number is one word.
func (r *Reader) addWords(v *value, row *Row) ([]byte, error) {
	x, isNumber := v.read()
	if !isNumber {
		return v.text, r.splitter.split(v.text)
	}
	text := v.digits()
	if v.form == numberForm && text == nil && math.Abs(x) > 1<<53 && v.key.Array.Declared() {
		return nil, fmt.Errorf("%.100q is %v, a floating-point number that has lost digits: send long ids as integers or strings", v.key.Name, x)
	} else if text == nil {
		text = row.format(x)
	}
	r.splitter.Word(text, true)
	return text, nil
}
