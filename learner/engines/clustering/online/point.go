package online

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Features is an encoded feature vector, sorted by name. Each feature is the length of its name as a
// varint, the name, and the value as a little-endian float64.
type Features []byte

// AppendFeatures appends the features of a sorted vector without duplicates.
func AppendFeatures(f Features, v *fv.Vector) Features {
	for i := range v.Len() {
		f = append(binary.AppendUvarint(f, uint64(len(v.Key(i)))), v.Key(i)...)
		f = binary.LittleEndian.AppendUint64(f, math.Float64bits(min(max(v.Value(i), -finite.Limit), finite.Limit)))
	}
	return f
}

// cut returns the first feature and the others. ok is false if there is no complete one.
func (f Features) cut() (name []byte, value float64, rest Features, ok bool) {
	length, n := binary.Uvarint(f)
	if n <= 0 || len(f)-n < 8 || length > uint64(len(f)-n-8) {
		return nil, 0, nil, false
	}
	end := n + int(length)
	return f[n:end], math.Float64frombits(binary.LittleEndian.Uint64(f[end:])), f[end+8:], true
}

func (f Features) all(yield func(name []byte, value float64) bool) {
	for {
		name, value, rest, ok := f.cut()
		if !ok || !yield(name, value) {
			return
		}
		f = rest
	}
}

func (f Features) valid() bool {
	var previous []byte
	for first := true; len(f) > 0; first = false {
		name, value, rest, ok := f.cut()
		if !ok || !finite.Ok(value) || !first && string(name) <= string(previous) {
			return false
		}
		previous, f = name, rest
	}
	return true
}

// Point is a datum with its features. It does not change once it is in a sample.
type Point struct {
	ID       string
	Datum    []byte // the original datum, in MessagePack
	Features Features
	Draw     uint32 // a random number: the smaller it is, the longer samples keep the point
}

// slotBytes is the size up to which a point takes one slot of a sample.
const slotBytes = 8 << 10

// Bytes returns the size of the point.
func (p *Point) Bytes() int { return len(p.ID) + len(p.Datum) + len(p.Features) }

func (p *Point) slots() int { return 1 + p.Bytes()/slotBytes }

// Append appends [id, draw, datum, features].
func (p *Point) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), p.ID), uint64(p.Draw))
	return mpack.AppendRaw(append(b, p.Datum...), []byte(p.Features))
}

var errFeatures = errors.New("the features of a point are not valid")

// ReadPoint reads what Append wrote. The point shares no memory with the input.
func ReadPoint(d *mpack.Decoder) *Point {
	p := new(Point)
	var data datum.Datum
	var features []byte
	d.Tuple(&p.ID, &p.Draw, data.Decode, &features)
	if d.Err() != nil {
		return nil
	}
	if p.Datum, p.Features = data.Append(nil), append(Features(nil), features...); !p.Features.valid() {
		d.Fail(errFeatures)
	}
	return p
}
