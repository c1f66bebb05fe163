package jsonwire

import (
	"strconv"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file converts flat data in one pass. A flat datum is an object whose values are numbers and
// strings, without escapes. Anything else, including every error, is left to the general
// conversion, which gives the same bytes for flat data.

// appendFlat converts a text that is a flat datum or an array of them, if the type accepts that
// and no memory has to be reserved. The text need not be valid JSON.
func appendFlat(out []byte, t *service.Type, text []byte) (_ []byte, ok bool) {
	list := t.Kind == service.List && t.Elem.Kind == service.Datum
	if !list && t.Kind != service.Datum || len(text) > 2*reserveStep {
		return nil, false
	}
	c := uncheckedCursor(out, text)
	defer c.release()
	n := 1
	i := skipBlanks(text, 0)
	if list && at(text, i) == '[' {
		for ; ; n++ {
			if i = c.flatDatum(skipBlanks(text, i+1)); i < 0 {
				return nil, false
			}
			if i = skipBlanks(text, i); at(text, i) != ',' {
				break
			}
		}
		if at(text, i) != ']' {
			return nil, false
		}
		i++
	} else if i = c.flatDatum(i); i < 0 {
		return nil, false
	}
	if list {
		c.out = wrap(c.out, len(out), mpack.AppendArrayHeader, n)
	}
	return c.out, skipBlanks(text, i) == len(text) && utf8.Valid(text)
}

// flatDatum appends the flat datum that begins at i, and returns the position after it. It returns
// -1 and appends nothing if there is none, or if memory would have to be reserved for it.
func (c *cursor) flatDatum(i int) int {
	text, strs, nums, nStrs, nNums := c.text, c.strs[:0], c.nums[:0], 0, 0
	if at(text, i) != '{' {
		return -1
	}
	room := min(c.reserved+reserveStep, expansion*len(text)+small) - len(c.out)
	text = text[:min(len(text), i+max(room, 0))]
	for more := true; more; more = at(text, i) == ',' {
		i = skipBlanks(text, i+1)
		end := endOfPlainString(text, i)
		if at(text, end) != '"' || at(text, end+1) != ':' {
			return -1
		}
		key := text[i+1 : end]
		if i = skipBlanks(text, end+2); at(text, i) == '"' {
			if end = endOfPlainString(text, i); at(text, end) != '"' {
				return -1
			}
			strs = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(strs, 2), key), text[i+1:end])
			nStrs++
			end++
		} else {
			var x float64
			if x, end = number(text, i); end < 0 {
				return -1
			}
			nums = datum.AppendLongID(mpack.AppendRaw(mpack.AppendArrayHeader(nums, 2), key), x, text[i:end])
			nNums++
		}
		i = skipBlanks(text, end)
		if len(strs)+len(nums) >= room {
			return -1
		}
	}
	c.strs, c.nums = strs, nums
	if at(text, i) != '}' {
		return -1
	}
	c.out = append(mpack.AppendArrayHeader(mpack.AppendArrayHeader(c.out, 3), nStrs), strs...)
	c.out = mpack.AppendArrayHeader(append(mpack.AppendArrayHeader(c.out, nNums), nums...), 0)
	return i + 1
}

// endOfPlainString returns the position of the first quote, backslash or control character in the
// string that begins at i. If there is none, or no string, it returns the length of the text.
func endOfPlainString(text []byte, i int) int {
	if at(text, i) != '"' {
		return len(text)
	}
	for i++; uint(i) < uint(len(text)) && !special[text[i]]; {
		i++
	}
	return i
}

var special = func() (s [256]bool) {
	for b := range s {
		s[b] = b < ' ' || b == '"' || b == '\\'
	}
	return s
}()

// number returns the number that begins at start and the position after it, which is -1 if there is
// none or it is out of range.
func number(text []byte, start int) (x float64, end int) {
	i, sign := start, 1.0
	if at(text, i) == '-' {
		i, sign = i+1, -1
	}
	first, digits, decimals := i, uint64(0), 0
	for ; at(text, i)-'0' <= 9; i++ {
		digits = 10*digits + uint64(text[i]-'0')
	}
	whole := i - first
	if whole == 0 || whole > 1 && text[first] == '0' {
		return 0, -1
	}
	if at(text, i) == '.' {
		for i++; at(text, i)-'0' <= 9; i++ {
			digits = 10*digits + uint64(text[i]-'0')
			decimals++
		}
		if decimals == 0 {
			return 0, -1
		}
	}
	if whole+decimals < len(powersOfTen) && at(text, i)|0x20 != 'e' {
		return sign * float64(int64(digits)) / powersOfTen[decimals], i
	}
	end = skipExponent(text, i)
	x, err := strconv.ParseFloat(string(text[start:end]), 64) // which refuses an exponent without digits
	if err != nil {
		return 0, -1
	}
	return x, end
}

// powersOfTen are exact, like numbers of up to 15 digits, so that their quotient is rounded correctly.
var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// skipExponent returns the position after the exponent that begins at i, or i if there is none.
func skipExponent(text []byte, i int) int {
	if at(text, i)|0x20 != 'e' {
		return i
	}
	i++
	if at(text, i) == '+' || at(text, i) == '-' {
		i++
	}
	for at(text, i)-'0' <= 9 {
		i++
	}
	return i
}

func skipBlanks(text []byte, i int) int {
	for isBlank(at(text, i)) {
		i++
	}
	return i
}

// isBlank reports whether a byte is white space in JSON. The first comparison decides for most bytes.
func isBlank(c byte) bool {
	if c > ' ' {
		return false
	}
	return c == ' ' || c == '\n' || c == '\t' || c == '\r'
}

// at returns the byte at a position, or 0 at the end.
func at(text []byte, i int) byte {
	if uint(i) < uint(len(text)) {
		return text[i]
	}
	return 0
}
