// Package ids parses the ids of rows and graph nodes, which are strings on the
// wire, as numbers.
package ids

import "math"

// Number parses the decimal number at the start of an id, after optional blanks
// and a sign, and ignores what follows. A negative number -n is returned as
// 2^64-n. Number returns false if there is no number below 2^64.
func Number(id []byte) (n uint64, ok bool) {
	i := 0
	for i < len(id) && (id[i] == ' ' || '\t' <= id[i] && id[i] <= '\r') {
		i++
	}
	negative := false
	if i < len(id) && (id[i] == '+' || id[i] == '-') {
		negative = id[i] == '-'
		i++
	}
	first := i
	for ; i < len(id) && '0' <= id[i] && id[i] <= '9'; i++ {
		digit := uint64(id[i] - '0')
		if n > (math.MaxUint64-digit)/10 {
			return 0, false
		}
		n = 10*n + digit
	}
	if negative {
		n = -n
	}
	return n, i > first
}
