package layers

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Scramble is the finalizer of SplitMix64.
func Scramble(h uint64) uint64 {
	h += 0x9e3779b97f4a7c15
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// Randomize sets both copies to uniform weights with the given standard deviation. They depend only on the seed.
func (r *Row) Randomize(seed uint32, deviation float64) {
	for i := range r[Current] {
		uniform := float64(Scramble(uint64(seed)*Width+uint64(i))>>11)/(1<<53) - 0.5
		r[Current][i] = float32(deviation * math.Sqrt(12) * uniform)
	}
	r[Averaged] = r[Current]
}

// Decay multiplies the current weights by a factor, and moves their average towards them by a share.
func (r *Row) Decay(factor, share float32) {
	Combine(&r[Current], []Term{{&r[Current], factor}})
	Combine(&r[Averaged], []Term{{&r[Averaged], 1 - share}, {&r[Current], share}})
}

// Approach moves both copies towards those of another row by a share.
func (r *Row) Approach(to *Row, share float32) {
	for which := range r {
		Combine(&r[which], []Term{{&r[which], 1 - share}, {&to[which], share}})
	}
}

// Flush sets tiny weights to 0 before they become subnormal, which some processors are slow with.
func (r *Row) Flush() {
	for which := range r {
		for i, x := range &r[which] {
			if max(x, -x) < 1e-12 {
				r[which][i] = 0
			}
		}
	}
}

const rowBytes = 2 * Width * 4

// Append appends a raw with the current weights and then the averaged ones, as little-endian float32.
func (r *Row) Append(b []byte) []byte {
	b = mpack.AppendRawHeader(b, rowBytes)
	for which := range r {
		for _, x := range &r[which] {
			b = binary.LittleEndian.AppendUint32(b, math.Float32bits(x))
		}
	}
	return b
}

var errRow = errors.New("the network is not valid")

// Read reads what Append wrote.
func (r *Row) Read(d *mpack.Decoder) {
	const largest = 1e6 // so that no sum overflows
	raw := d.Raw()
	if len(raw) != rowBytes {
		d.Fail(errRow)
		return
	}
	for i := range 2 * Width {
		x := math.Float32frombits(binary.LittleEndian.Uint32(raw[4*i:]))
		r[i/Width][i%Width] = x
		if !(max(x, -x) <= largest) {
			d.Fail(errRow)
		}
	}
}
