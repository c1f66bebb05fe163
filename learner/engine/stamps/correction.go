package stamps

import "github.com/jubatus/jubatus-go/rpc/mpack"

// earliest is the smallest corrected stamp. Engines give special meanings to smaller numbers.
const earliest = 2

// correction moves the stamps that are later than after back by shift, but not below floor.
type correction struct {
	after, shift, floor uint64
	known               map[uint64]uint64 // known correct values by stamp; shift does not apply to these
}

// of returns a corrected stamp.
func (x correction) of(stamp uint64) uint64 {
	if stamp <= x.after {
		return stamp
	}
	if right, ok := x.known[stamp]; ok {
		return right
	}
	return max(stamp-min(x.shift, stamp), x.floor)
}

// append appends [after, shift, floor, {stamp: right value}].
func (x correction) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 4)
	b = mpack.AppendUint(b, x.after)
	b = mpack.AppendUint(b, x.shift)
	b = mpack.AppendUint(b, x.floor)

	b = mpack.AppendMapHeader(b, len(x.known))
	for stamp, right := range x.known {
		b = mpack.AppendUint(mpack.AppendUint(b, stamp), right)
	}
	return b
}

// readCorrection reads what append wrote.
func readCorrection(b []byte) (correction, error) {
	r := mpack.NewReader(b)
	d := mpack.Decode(&r)
	d.ArrayOf(4)
	x := correction{d.Uint64(), d.Uint64(), d.Uint64(), map[uint64]uint64{}}
	for range d.Map() {
		stamp := d.Uint64()
		x.known[stamp] = d.Uint64()
	}
	return x, d.Err()
}
