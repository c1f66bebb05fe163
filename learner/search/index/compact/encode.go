package compact

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Append appends [unit, raw]. The raw contains the runs, as little-endian 16-bit
// numbers.
func (v *Vector) Append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendFloat64(b, v.Unit)
	b = mpack.AppendRawHeader(b, 2*len(v.runs))
	for _, x := range v.runs {
		b = binary.LittleEndian.AppendUint16(b, uint16(x))
	}
	return b
}

var errVector = errors.New("a compact vector is not valid")

// maxSquare is the largest square of a vector, including the rounding of its values.
// It prevents overflows in Dot.
const maxSquare = math.MaxInt32

// Read reads what Append wrote. All features must be below the given number.
func Read(d *mpack.Decoder, features int) Vector {
	d.ArrayOf(2)
	v := Vector{Unit: d.Float64()}
	raw := d.Raw()
	if d.Err() != nil {
		return Vector{}
	}
	if !(v.Unit >= 0) || !finite.Ok(v.Unit) || len(raw)%2 != 0 {
		d.Fail(errVector)
		return Vector{}
	}
	v.runs = make([]int16, len(raw)/2)
	for i := range v.runs {
		v.runs[i] = int16(binary.LittleEndian.Uint16(raw[2*i:]))
	}
	at := 0
	for runs := v.runs; len(runs) > 0; {
		if len(runs) < header {
			d.Fail(errVector)
			return Vector{}
		}
		n, gap := readHeader(runs)
		if at += gap + n; len(runs) < header+n || at > features {
			d.Fail(errVector)
			return Vector{}
		}
		for _, x := range runs[header : header+n] {
			v.Square += float64(x) * float64(x)
		}
		runs = runs[header+n:]
	}
	if v.Square > maxSquare {
		d.Fail(errVector)
		return Vector{}
	}
	if v.Square == 0 {
		return Vector{}
	}
	return v
}
