package datum

import (
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file encodes the long integers in data. They may be ids, so they are sent as integers,
// which keeps their digits. All other numbers are sent as floats, which servers read fastest.

// LeastLongID is the smallest magnitude of a long integer.
const LeastLongID = 1e15

// AppendLongID appends the number x, which was written as text. A long integer that fits in 64 bits is encoded as an integer.
func AppendLongID(b []byte, x float64, text []byte) []byte {
	if x >= LeastLongID {
		if n, err := strconv.ParseUint(string(text), 10, 64); err == nil {
			return mpack.AppendUint(b, n)
		}
	} else if x <= -LeastLongID {
		if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			return mpack.AppendInt(b, n)
		}
	}
	return mpack.AppendFloat64(b, x)
}
