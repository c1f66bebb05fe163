package shape

import (
	"encoding/binary"
	"slices"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Diff is what one server, or all, have learned about a shape since the last MIX. The zero value is nothing.
type Diff struct {
	known       bool
	rebuilt     bool
	generation  uint64
	least, most float64
	entries     []entry
}

// Diff returns what the server has learned.
func (t *Tracker) Diff() Diff {
	d := Diff{t.used > 0, t.rebuilt, t.generation, t.Least, t.Most, nil}
	for _, e := range t.sample {
		if e.unshared {
			d.entries = append(d.entries, e)
		}
	}
	return d
}

// Add merges the diff of another server. Diffs of an earlier generation are ignored. targets is Tracker.Targets.
func (d *Diff) Add(other Diff, targets bool) {
	switch {
	case !other.known || other.generation < d.generation:
	case !d.known || other.generation > d.generation:
		*d = other
	default:
		d.rebuilt, d.least, d.most = d.rebuilt || other.rebuilt, min(d.least, other.least), max(d.most, other.most)
		d.entries = mergeEntries(d.entries, other.entries, sampleSize(targets))
	}
}

// mergeEntries returns the first n of two sorted lists.
func mergeEntries(a, b []entry, n int) []entry {
	all := make([]entry, min(len(a)+len(b), n))
	for i := range all {
		if len(b) == 0 || len(a) > 0 && compareEntries(a[0], b[0]) <= 0 {
			all[i], a = a[0], a[1:]
		} else {
			all[i], b = b[0], b[1:]
		}
	}
	return all
}

// Put adds the result of a MIX, and reports whether the shape has moved. settled reports whether
// the result has all that the server has learned about the column. If not, the server keeps it for the next diff.
func (t *Tracker) Put(d Diff, settled bool) (moved bool) {
	if !d.known || d.generation < t.generation {
		return false
	}
	restarted := d.generation > t.generation
	settled = settled || restarted
	t.absorb(d, settled)
	if len(t.sample) == 0 || !d.rebuilt && !t.grown() {
		return restarted
	}
	t.used = max(t.used, 1) // the range is known
	return t.rebuild(!settled) == Moved || restarted
}

// absorb adds the range and the sample of a result, and leaves the shape alone unless the result has a later generation.
func (t *Tracker) absorb(d Diff, settled bool) {
	if d.generation > t.generation {
		*t = Tracker{Targets: t.Targets, generation: d.generation}
	}
	if settled || t.used == 0 {
		t.Least, t.Most = d.least, d.most
	}
	t.Least, t.Most = min(t.Least, d.least), max(t.Most, d.most)
	for i := 0; i < len(t.sample) && settled; i++ {
		t.sample[i].unshared = false
	}
	for _, e := range d.entries {
		e.unshared = false
		if i, found := t.find(e); found {
			t.sample[i] = e
		}
		t.admit(e)
	}
}

// limit is the largest absolute value of a number in a sample.
const limit = 1e110

// appendEntries appends [values, priorities, indexes of those that are unshared].
func appendEntries(b []byte, entries []entry) []byte {
	values, priorities, unshared := make([]float64, len(entries)), make([]float32, len(entries)), []uint16{}
	for i, e := range entries {
		values[i], priorities[i] = e.value, e.priority
		if e.unshared {
			unshared = append(unshared, uint16(i))
		}
	}
	return flat.Append(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), values), priorities), unshared)
}

func readEntries(d *mpack.Decoder) (entries []entry) {
	d.ArrayOf(3)
	values, priorities := flat.Within[float64](d, limit), flat.Within[float32](d, 1e20)
	if !flat.Require(d, len(values) == len(priorities) && len(values) <= targetSample) {
		return nil
	}
	entries = make([]entry, len(values))
	for i, x := range values {
		entries[i] = entry{x, priorities[i], false}
	}
	for _, i := range flat.Read[uint16](d) {
		if flat.Require(d, int(i) < len(entries)) {
			entries[i].unshared = true
		}
	}
	return entries
}

// Append appends nil, or [rebuilt, generation, [least, most], entries].
func (d *Diff) Append(b []byte) []byte {
	if !d.known {
		return mpack.AppendNil(b)
	}
	b = mpack.AppendUint(mpack.AppendBool(mpack.AppendArrayHeader(b, 4), d.rebuilt), d.generation)
	return appendEntries(flat.Append(b, []float64{d.least, d.most}), d.entries)
}

func isNil(r *mpack.Reader) (bool, error) { return r.SkipNil(), nil }

// ReadDiff reads what Diff.Append wrote.
func ReadDiff(d *mpack.Decoder) Diff {
	if mpack.Read(d, isNil) {
		return Diff{}
	}
	d.ArrayOf(4)
	diff, extent := Diff{known: true, rebuilt: d.Bool(), generation: d.Uint64()}, [2]float64{}
	flat.Fill(d, extent[:], limit)
	diff.least, diff.most, diff.entries = extent[0], extent[1], readEntries(d)
	return diff
}

// numbers returns the tracker's fields that are encoded as they are.
func (t *Tracker) numbers() []*float64 {
	return append(t.Shape.numbers(), &t.Least, &t.Most, &t.watch.loss, &t.watch.usualDistance, &t.watch.usualLoss)
}

// numbers is like Tracker.numbers.
func (s *Shape) numbers() []*float64 {
	return []*float64{&s.Raw.Mean, &s.Raw.Deviation, &s.Log.Mean, &s.Log.Deviation, &s.Low, &s.High, &s.bend}
}

// appendNumbers appends an array with the fields, which begin with those of the shape, and three numbers for each cut.
func (s *Shape) appendNumbers(b []byte, fields []*float64) []byte {
	var numbers []float64
	for _, x := range fields {
		numbers = append(numbers, *x)
	}
	for _, c := range s.cuts[:s.used] {
		numbers = append(numbers, c.at, c.rank, c.below)
	}
	return flat.Append(b, numbers)
}

// readNumbers reverses appendNumbers, and reports whether the shape is valid.
func (s *Shape) readNumbers(d *mpack.Decoder, fields []*float64) bool {
	numbers := flat.Within[float64](d, noFence)
	s.used = (len(numbers) - len(fields)) / 3
	if !flat.Require(d, s.used > 0 && s.used <= cuts) {
		return false
	}
	for _, x := range fields {
		*x, numbers = numbers[0], numbers[1:]
	}
	s.Raw, s.Log = newScale(s.Raw.Mean, s.Raw.Deviation), newScale(s.Log.Mean, s.Log.Deviation)
	for i, before := 0, (cut{at: -noFence}); i < s.used; i++ {
		c := cut{at: numbers[3*i], rank: numbers[3*i+1], below: numbers[3*i+2]}
		flat.Require(d, c.at > before.at && c.rank >= before.rank && c.rank <= 1)
		s.cuts[i], before = c, c
	}
	s.interpolate()
	return flat.Require(d, s.bend >= 1e-100)
}

// Append appends nil, or [generation, built, admitted, rebuilt, calm, suspect, numbers, bins, sample,
// recent entries]. The numbers end with three for each cut. The raw with the bins ends with an attachment,
// which release 1.4.0 ignores.
func (t *Tracker) Append(b, attachment []byte) []byte {
	if t.used == 0 {
		return mpack.AppendNil(b)
	}
	w := &t.watch
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 10), t.generation)
	b = mpack.AppendInt(mpack.AppendInt(b, int64(t.built)), int64(t.admitted))
	b = mpack.AppendBool(mpack.AppendBool(mpack.AppendBool(b, t.rebuilt), w.calm), w.suspect)
	b = t.appendNumbers(b, t.numbers())
	b = flat.AppendPart(mpack.AppendRawHeader(b, 2*len(w.bins)+len(attachment)+len(attachment)%2), w.bins[:])
	b = append(b, attachment...)
	b = append(b, make([]byte, len(attachment)%2)...) // 1.4.0 requires an even length
	return appendEntries(appendEntries(b, t.sample), w.recent)
}

// Read reads what Append wrote into a tracker that has learned nothing. It returns the attachment, which may
// be followed by a zero.
func (t *Tracker) Read(d *mpack.Decoder) (attachment []byte) {
	if mpack.Read(d, isNil) {
		return nil
	}
	w := &t.watch
	d.ArrayOf(10)
	t.generation, t.built, t.admitted = d.Uint64(), int(d.Int32()), int(d.Int32())
	t.rebuilt, w.calm, w.suspect = d.Bool(), d.Bool(), d.Bool()
	if !t.readNumbers(d, t.numbers()) {
		return nil
	}
	bins := d.Raw()
	if !flat.Require(d, len(bins) >= 2*len(w.bins)) {
		return nil
	}
	for i := range w.bins {
		w.bins[i] = binary.LittleEndian.Uint16(bins[2*i:])
		w.n += int(w.bins[i])
	}
	t.sample, w.recent = readEntries(d), readEntries(d)
	if flat.Require(d, len(t.sample) > 0 && len(t.sample) <= t.size() && w.n < window && len(w.recent) <= w.n &&
		slices.IsSortedFunc(t.sample, compareEntries)) {
		t.threshold = t.sample[len(t.sample)-1].priority
	}
	return bins[2*len(w.bins):]
}

// Known reports whether the diff is of a column that has had numbers.
func (d *Diff) Known() bool { return d.known }
