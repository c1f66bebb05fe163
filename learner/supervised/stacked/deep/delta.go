package deep

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// delta is how weights differ from those after the last MIX. Decay changes all rows in the same way, so only
// the rows that have also learned are listed.
type delta struct {
	decay
	keys  []uint32 // slots, and labels plus the number of slots
	steps []byte   // for each key: what is added to the decayed row, as a float32 step and an int8 multiple of it for each weight
}

const (
	rowBytes = 4 + 2*layers.Width
	removed  = math.MaxUint32 // the key for a label that the model does not have
)

// decay is the combined effect of several decays on a row. The zero value is none.
type decay [3]float64

const (
	shrunkAt   = iota // the share that the current weights lose
	replacedAt        // the share that the averaged weights lose
	movedAt           // the share of the current weights that the averaged ones gain
)

// add accounts for one call of layers.Row.Decay.
func (d *decay) add(factor, share float64) {
	left := float64((1 - d[shrunkAt]) * factor)
	*d = decay{1 - left, 1 - float64((1-d[replacedAt])*(1-share)), min(float64(d[movedAt]*(1-share))+float64(left*share), 1)}
}

func (d *decay) apply(r *layers.Row) {
	current, averaged := &r[layers.Current], &r[layers.Averaged]
	layers.Combine(averaged, []layers.Term{{Row: averaged, X: float32(1 - d[replacedAt])}, {Row: current, X: float32(d[movedAt])}})
	layers.Combine(current, []layers.Term{{Row: current, X: float32(1 - d[shrunkAt])}})
}

func readDecay(d *mpack.Decoder) (x decay) {
	flat.Fill(d, x[:], 1)
	return x
}

// since returns how the weights differ from base.
func (w *weights) since(base *weights) delta {
	const noise = 1e-5 // the size of rounding errors
	d := delta{decay: w.decayed, steps: make([]byte, 0, rowBytes*(len(w.rows)+len(w.outputs)))}
	compare := func(key int, now *layers.Row, before layers.Row, isNew bool) {
		d.decay.apply(&before)
		for which := range before {
			layers.Combine(&before[which], []layers.Term{{Row: &now[which], X: 1}, {Row: &before[which], X: -1}})
		}
		if isNew || slices.ContainsFunc(before[layers.Current][:], func(x float32) bool { return x > noise || x < -noise }) {
			d.push(uint32(key), &before, 1)
		}
	}
	for i, slot := range w.slots {
		if base.places != nil && base.places[slot] != 0 {
			compare(int(slot), &w.rows[i], base.rows[base.places[slot]-1], false)
		} else {
			compare(int(slot), &w.rows[i], initial(slot), true)
		}
	}
	for label := range w.outputs {
		if label < len(base.outputs) {
			compare(slots+label, &w.outputs[label], base.outputs[label], false)
		} else {
			compare(slots+label, &w.outputs[label], layers.Row{}, true)
		}
	}
	return d
}

// push adds a key with a row, times a factor.
func (d *delta) push(key uint32, r *layers.Row, factor float32) {
	var to [rowBytes]byte
	var bits uint32 // the bits of the largest absolute value
	for which := range r {
		for _, x := range &r[which] {
			bits = max(bits, math.Float32bits(x)&^(1<<31))
		}
	}
	step := max(math.Float32frombits(bits), 1e-20) / math.MaxInt8
	binary.LittleEndian.PutUint32(to[:], math.Float32bits(step*factor))
	for which := range r {
		const offset = 128 // keeps the value positive, so that adding 0.5 and truncating rounds to nearest
		multiples, inverse := (*[layers.Width]byte)(to[4+which*layers.Width:]), 1/step
		for i, x := range &r[which] {
			multiples[i] = byte(int32(float32(x*inverse)+offset+0.5) - offset)
		}
	}
	d.keys, d.steps = append(d.keys, key), append(d.steps, to[:]...)
}

// addTo adds the row of the key at index to r, times a factor.
func (d *delta) addTo(r *layers.Row, index int, factor float32) {
	var add layers.Vec
	for which := range r {
		for i, multiple := range (*[layers.Width]byte)(d.steps[index*rowBytes+4+which*layers.Width:]) {
			add[i] = float32(int8(multiple))
		}
		layers.Combine(&r[which], []layers.Term{{Row: &r[which], X: 1}, {Row: &add, X: factor * d.step(index)}})
	}
}

func (d *delta) step(index int) float32 {
	return math.Float32frombits(binary.LittleEndian.Uint32(d.steps[index*rowBytes:]))
}

// relabel maps the labels of the outputs through numbers, where -1 removes an output. A nil list keeps them.
func (d *delta) relabel(numbers []int) {
	for i := 0; i < len(d.keys) && numbers != nil; i++ {
		if label := int(d.keys[i]) - slots; label >= 0 && label < len(numbers) && numbers[label] >= 0 {
			d.keys[i] = uint32(slots + numbers[label])
		} else if label >= 0 {
			d.keys[i] = removed
		}
	}
}

// advance adds a delta to the weights.
func (w *weights) advance(d *delta) {
	row := func(key uint32) *layers.Row {
		switch {
		case key < slots:
			return w.use(uint16(key))
		case key == removed:
			return new(layers.Row)
		}
		return w.output(int(key - slots))
	}
	for _, key := range d.keys {
		row(key) // add the row, so that it decays
	}
	w.each(d.decay.apply)
	for i, key := range d.keys {
		d.addTo(row(key), i, 1)
	}
}

// mean is a weighted mean of deltas. The zero value is empty.
type mean struct {
	total  float64
	decay  decay
	keys   []uint32
	rows   []layers.Row // parallel to keys
	places map[uint32]int
}

func (m *mean) add(d *delta, weight float64) {
	m.total += weight
	if m.places == nil {
		m.places, m.rows = make(map[uint32]int, len(d.keys)), make([]layers.Row, 0, len(d.keys)+len(d.keys)/2)
	}
	for i, x := range d.decay {
		m.decay[i] += (x - m.decay[i]) * (weight / m.total)
	}
	for i, key := range d.keys {
		if key == removed {
			continue
		}
		place, ok := m.places[key]
		if !ok {
			place, m.places[key] = len(m.keys), len(m.keys)
			m.keys, m.rows = append(m.keys, key), append(m.rows, layers.Row{})
		}
		d.addTo(&m.rows[place], i, float32(weight))
	}
}

func (m *mean) result() delta {
	d := delta{decay: m.decay, steps: make([]byte, 0, rowBytes*len(m.keys))}
	for i, key := range m.keys {
		d.push(key, &m.rows[i], float32(1/m.total))
	}
	return d
}

// append appends [decay, keys, their rows].
func (d *delta) append(b []byte) []byte {
	return mpack.AppendRaw(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), d.decay[:]), d.keys), d.steps)
}

// readDelta reads what append wrote with at most the given number of outputs. The delta refers to the decoder's memory.
func readDelta(d *mpack.Decoder, outputs int) delta {
	d.ArrayOf(3)
	const largestStep = 1e3 // so that no sum overflows
	x := delta{readDecay(d), flat.Read[uint32](d), d.Raw()}
	valid := len(x.steps) == rowBytes*len(x.keys)
	for i, key := range x.keys {
		valid = valid && uint64(key) < uint64(slots+outputs) && x.step(i) >= 0 && x.step(i) <= largestStep
	}
	if !flat.Require(d, valid) {
		return delta{}
	}
	return x
}
