package fv

import (
	"bytes"

	"github.com/jubatus/jubatus-go/learner/features/plugin"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Revert sets d to those values of the original datum that can be restored from
// v: numbers of the types num and str, whole texts, and, approximately,
// standardized numbers. d shares no memory with v.
func (c *Converter) Revert(v *Vector, d *datum.Datum) {
	d.Reset()
	for i := range v.Len() {
		key, x := v.Key(i), v.Value(i)
		if c.numbers != nil {
			if number, value, ok := c.numbers.restore(key, x); ok {
				d.Nums = append(d.Nums, datum.Num{Key: bytes.Clone(number), Value: value})
				continue
			}
		}
		if number, ok := bytes.CutSuffix(key, []byte(standardSuffix)); ok && c.columns != nil && c.options.Numbers != Standardized {
			d.Nums = append(d.Nums, datum.Num{Key: bytes.Clone(number), Value: x})
		} else if c.auto && c.columns != nil && bytes.HasSuffix(key, []byte("]@num")) {
			revertNum(key, x, d)
		} else if !c.auto && !revertNum(key, x, d) {
			revertString(key, d)
		}
	}
}

// revertNum reads "<key>@num" and "<key>@str$<number>".
func revertNum(key []byte, value float64, d *datum.Datum) bool {
	at := bytes.LastIndexByte(key, '@')
	if at < 0 {
		return false
	}
	typ := key[at+1:]
	if text, ok := bytes.CutPrefix(typ, []byte("str$")); ok {
		if value, ok = plugin.ParseFloat(text); !ok {
			return false
		}
	} else if string(typ) != "num" {
		return false
	}
	d.Nums = append(d.Nums, datum.Num{Key: bytes.Clone(key[:at]), Value: value})
	return true
}

// revertString reads "<key>$<text>@str#<weights>".
func revertString(key []byte, d *datum.Datum) {
	sharp := bytes.LastIndexByte(key, '#')
	if sharp < 0 {
		return
	}
	at, dollar := bytes.LastIndexByte(key[:sharp], '@'), bytes.IndexByte(key, '$')
	if at < 0 || dollar < 0 || string(key[at+1:sharp]) != "str" {
		return
	}
	text := key[dollar+1:]
	if dollar < at {
		text = key[dollar+1 : at]
	}
	d.Strings = append(d.Strings, datum.Pair{Key: bytes.Clone(key[:dollar]), Value: bytes.Clone(text)})
}
