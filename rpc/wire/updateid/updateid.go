// Package updateid identifies an update that a proxy sends to several owners of a key.
//
// Adding a value to a window is not idempotent. When the owners later merge their copies, they must therefore tell
// whether two values come from the same call.
package updateid

import (
	"encoding/binary"
	"math/rand/v2"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Tag is the argument that follows the declared ones of such an update.
type Tag struct {
	// ID is random, and never 0.
	ID uint64

	// Time is when the update was received, in Unix nanoseconds.
	Time uint64

	// Owners is how many servers store each key. A server's limit of keys is that many times as high, so that the
	// copies take no room from the cluster.
	Owners uint8

	// Admitted is set if another owner has accepted the update. The receiver must then accept it even at its limit.
	Admitted bool
}

// New returns the tag of an update that is received at the time now.
func New(now time.Time) Tag {
	return Tag{ID: max(rand.Uint64(), 1), Time: uint64(max(now.UnixNano(), 1)), Owners: 1}
}

// An encoded Tag is a string: ID and Time in big-endian order, Owners, and 1 or 0 for Admitted.
const (
	timeAt     = 8
	ownersAt   = 16
	admittedAt = 17
	size       = 18
)

// Append appends the encoded tag to out.
func (t Tag) Append(out []byte) []byte {
	var b [size]byte
	binary.BigEndian.PutUint64(b[:], t.ID)
	binary.BigEndian.PutUint64(b[timeAt:], t.Time)
	b[ownersAt] = t.Owners
	if t.Admitted {
		b[admittedAt] = 1
	}
	return mpack.AppendRaw(out, b[:])
}

// AppendTo appends params to dst, with the tag in place of any surplus arguments. declared is as for Split. dst may be params[:0],
// because the new header has one byte, and cannot overwrite the arguments.
func (t Tag) AppendTo(dst, params []byte, declared int) []byte {
	known, _ := Split(params, declared)
	dst = mpack.AppendArrayHeader(dst, 1+declared+1)
	return t.Append(append(dst, known...))
}

// Read returns the tag at the beginning of some encoded arguments. ok is false if they begin with anything else, which
// is no error, because servers ignore surplus arguments.
func Read(args []byte) (t Tag, ok bool) {
	if len(args) == 0 {
		return Tag{}, false
	}
	r := mpack.NewReader(args)
	b, err := r.Raw()
	if err != nil || len(b) != size {
		return Tag{}, false
	}

	t = Tag{ID: binary.BigEndian.Uint64(b), Time: binary.BigEndian.Uint64(b[timeAt:]), Owners: b[ownersAt], Admitted: b[admittedAt] == 1}
	// Times get incremented, so they must be far from an overflow.
	plausible := t.ID != 0 && t.Time > 0 && t.Time < 1<<63 && t.Owners > 0 && b[admittedAt] <= 1
	if !plausible {
		return Tag{}, false
	}
	return t, true
}

// Split divides the params of a call, whose method declares the given number of arguments after the cluster's name. It
// returns the encoded name and declared arguments, and all that follows them.
func Split(params []byte, declared int) (known, surplus []byte) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	all := r.Rest()
	for range 1 + declared {
		d.Skip()
	}
	return all[:len(all)-r.Len()], r.Rest()
}
