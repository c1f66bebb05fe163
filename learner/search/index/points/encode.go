package points

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// append appends [base, unit, runs, exact]. runs is a raw of little-endian 16-bit numbers, and
// exact is a raw with a little-endian uint32 and float64 for each feature and its value.
func (v *vector) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 4)
	b = mpack.AppendFloat64(mpack.AppendFloat64(b, v.block.base), v.block.unit)
	b = mpack.AppendRawHeader(b, 2*len(v.block.runs))
	for _, x := range v.block.runs {
		b = binary.LittleEndian.AppendUint16(b, uint16(x))
	}
	if v.exact == nil {
		return mpack.AppendRawHeader(b, 0)
	}
	b = mpack.AppendRawHeader(b, entryBytes*len(v.exact.features))
	for i, f := range v.exact.features {
		b = binary.LittleEndian.AppendUint32(b, f)
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v.exact.values[i]))
	}
	return b
}

const entryBytes = 4 + 8

var errVector = errors.New("a vector is not valid")

// decoder reads vectors. They are valid until the next one is read.
type decoder struct {
	runs  []int16
	exact exact
}

// read reads what append wrote. kinds has the kind of each feature that the vector may have.
func (r *decoder) read(d *mpack.Decoder, kinds []kind) (v vector) {
	d.ArrayOf(4)
	v.block.grid = grid{d.Float64(), d.Float64()}
	runs, entries := d.Raw(), d.Raw()
	if d.Err() != nil {
		return vector{}
	}
	if !r.readBlock(&v.block, runs, kinds) || !r.readExact(entries, kinds) || v.block.n > 0 && r.exact.plain > 0 {
		d.Fail(errVector)
		return vector{}
	}
	if len(entries) > 0 {
		v.exact = &r.exact
	}
	return v
}

// readBlock completes a block with a grid, and reports whether it is valid.
func (r *decoder) readBlock(b *block, raw []byte, kinds []kind) bool {
	if len(raw)%2 != 0 || !finite.Ok(b.base) || !(0 <= b.unit && b.unit <= 1) {
		return false
	}
	r.runs = r.runs[:0]
	for i := 0; i < len(raw); i += 2 {
		r.runs = append(r.runs, int16(binary.LittleEndian.Uint16(raw[i:])))
	}
	b.runs = r.runs
	end := uint64(0) // the end of the last run
	for runs := b.runs; len(runs) > 0; {
		if len(runs) < header || runs[0] <= 0 || len(runs) < header+int(runs[0]) {
			return false
		}
		first, codes, rest := cutRun(runs)
		if uint64(first) < end || uint64(first)+uint64(len(codes)) > uint64(len(kinds)) {
			return false
		}
		for i, code := range codes {
			if kinds[int(first)+i] != plain && (code != 0 || b.base != 0) {
				return false
			}
			b.sum += float64(code)
			b.square += float64(code) * float64(code)
		}
		b.n += len(codes)
		runs, end = rest, uint64(first)+uint64(len(codes))
	}
	return true
}

// readExact reads features with their values, and reports whether they are valid.
func (r *decoder) readExact(raw []byte, kinds []kind) bool {
	e := &r.exact
	e.reset()
	e.plain = 0
	for ; len(raw) >= entryBytes; raw = raw[entryBytes:] {
		f, x := binary.LittleEndian.Uint32(raw), math.Float64frombits(binary.LittleEndian.Uint64(raw[4:]))
		if uint64(f) >= uint64(len(kinds)) || !finite.Ok(x) {
			return false
		}
		n := len(e.features)
		startsPart := n == 0 || kinds[f] != plain && n == e.plain
		if !startsPart && f <= e.features[n-1] || kinds[f] == plain && n > e.plain {
			return false
		}
		if kinds[f] == plain {
			e.plain++
		}
		e.add(f, x)
	}
	return len(raw) == 0
}
