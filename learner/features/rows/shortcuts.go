package rows

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// This file reads the most frequent values in one step: plain numbers and names whose keys are expected.

// MessagePack's type codes. A short raw string adds its length to shortRawCode.
const float64Code, shortRawCode = 0xcb, 0xa0

// window is as long as any pair that takes a shortcut, so that its bounds are checked once.
type window = [2 * 32]byte

// mostAtOnce limits the memory for pairs that may not take the shortcut.
const mostAtOnce = 64

// begins reports whether a pair has a key that takes the shortcut in a form.
func (k *Key) begins(pair *window, f form) bool {
	return k != nil && k.size > 0 && k.usual&(1<<f) != 0 &&
		(binary.LittleEndian.Uint64(pair[:])^k.prefix[0])&k.mask[0]|(binary.LittleEndian.Uint64(pair[8:])^k.prefix[1])&k.mask[1] == 0
}

// takeNumbers reads up to n pairs that follow a key. It returns the number of their bytes, the last key,
// and how many they were.
func (r *Reader) takeNumbers(b []byte, key *Key, n int) (size int, last *Key, taken int) {
	start := len(r.numbers)
	r.numbers = slices.Grow(r.numbers, min(n, mostAtOnce))
	list := r.numbers[start:min(start+n, cap(r.numbers))]
	for ; taken < len(list) && len(b)-size >= len(window{}); taken++ {
		pair, next := (*window)(b[size:]), key.next
		if !next.begins(pair, numberForm) || pair[next.size%32] != float64Code {
			break
		}
		x := math.Float64frombits(binary.BigEndian.Uint64(pair[next.size%32+1:]))
		if !(x < long && x > -long) {
			break
		}
		to := &list[taken]
		to.Key, to.X, to.Offset, to.digits, to.Time, to.Quoted, to.Coded = next, x, 0, 0, false, false, false
		key, size = next, size+int(next.size)+9
	}
	r.numbers = r.numbers[:start+taken]
	return size, key, taken
}

// takeCategories is like takeNumbers for plain names of up to seven bytes.
func (r *Reader) takeCategories(b []byte, key *Key, n int) (size int, last *Key, taken int) {
	start := len(r.categories)
	r.categories = slices.Grow(r.categories, min(n, mostAtOnce))
	list := r.categories[start:min(start+n, cap(r.categories))]
	for ; taken < len(list) && len(b)-size >= len(window{}); taken++ {
		pair, next := (*window)(b[size:]), key.next
		if !next.begins(pair, stringForm) {
			break
		}
		at := uint64(next.size % 32)
		word := binary.LittleEndian.Uint64(pair[at:])
		length := word&0xff ^ shortRawCode
		if length-1 >= 7 {
			break
		}
		mask := uint64(1)<<(8*length%64) - 1
		text := pair[at+1 : at+1+length%8]
		if word = word >> 8 & mask; !isPlainWord(word, mask) || reserved>>(word%32)&1 != 0 && !cell.IsName(text) {
			break
		}
		to := &list[taken]
		to.Key, to.Hash, to.Text = next, Fold(next.Hash+length, word), text
		key, size = next, size+int(at+1+length)
	}
	r.categories = r.categories[:start+taken]
	return size, key, taken
}

// skipShort skips up to n pairs of a short key and a short text or an ordinary number, as their form demands.
// It returns the number of their bytes, and how many they were.
func skipShort(b []byte, n int, f form) (size, taken int) {
	for ; taken < n && len(b)-size >= len(window{})+2; taken++ {
		pair := (*window)(b[size:])
		at := 2 + int(pair[1]%32)
		switch {
		case pair[0] != 0x92 || pair[1]&0xe0 != shortRawCode:
			return size, taken
		case f != numberForm && pair[at]&0xe0 == shortRawCode:
			size += at + 1 + int(pair[at]%32)
		case f == numberForm && pair[at] == float64Code && math.Abs(math.Float64frombits(binary.BigEndian.Uint64(pair[at+1:]))) <= finite.Limit:
			size += at + 9
		default:
			return size, taken
		}
	}
	return size, taken
}

// reserved has a bit for each first letter of words such as true, false and null, which must not take the shortcut.
const reserved uint32 = 1<<('f'%32) | 1<<('n'%32) | 1<<('t'%32)

// isPlainWord reports whether the bytes of a little-endian word that a mask selects are a small letter, and
// then such letters or digits.
func isPlainWord(word, mask uint64) bool {
	const ones, high = 0x0101010101010101, 0x8080808080808080
	letters := (word + (0x80-'a')*ones) &^ (word + (0x7f-'z')*ones)
	digits := (word + (0x80-'0')*ones) &^ (word + (0x7f-'9')*ones)
	return (^(letters|digits&^0x80)|word)&mask&high == 0
}

// isPlainName reports whether a text is a category of one word in its normal form.
func isPlainName(text []byte) bool {
	for _, c := range text {
		if c-'a' >= 26 && c-'0' >= 10 {
			return false
		}
	}
	return len(text) <= maxCategory && cell.IsName(text)
}
