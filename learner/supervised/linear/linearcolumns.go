package linear

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file contains the compact format of diffs. It has a fifth of the size of the
// original's, and less than a tenth after compression, because similar bytes are next to
// each other:
//
//	[[label…], count, version, columns of the features…, columns of the entries…]
//
// A column is a raw. The columns of the features are:
//
//   - how many bytes at the start, and at the end, a key has in common with the one before
//     it: a byte each
//   - the number of bytes between them, as a varint
//   - these bytes
//   - the number of entries, as a varint
//
// The columns of the entries are the number of the label, as a varint, and the weights and the
// variances, as arrays with one column for the first byte of all numbers, one for the
// second, and so on. Columns of zeros at the end are missing.

// exactEntries is how many entries a diff may have for its numbers to be exact.
const exactEntries = 4096

// columns are a diff in the compact format. The zero value is empty.
type columns struct {
	last                                      []byte // the last key
	prefixes, suffixes, lengths, texts, sizes []byte
	labels                                    []byte
	weights, variances                        numbers
}

// feature adds a feature. Its entries must follow.
func (c *columns) feature(key string, entries int) {
	prefix, limit := 0, min(len(c.last), len(key), math.MaxUint8)
	for prefix < limit && c.last[prefix] == key[prefix] {
		prefix++
	}
	text, last := key[prefix:], c.last[prefix:]
	suffix, limit := 0, min(len(last), len(text), math.MaxUint8)
	for suffix < limit && last[len(last)-1-suffix] == text[len(text)-1-suffix] {
		suffix++
	}
	text = text[:len(text)-suffix]
	c.prefixes, c.suffixes = append(c.prefixes, byte(prefix)), append(c.suffixes, byte(suffix))
	c.lengths = binary.AppendUvarint(c.lengths, uint64(len(text)))
	c.texts = append(c.texts, text...)
	c.sizes = binary.AppendUvarint(c.sizes, uint64(entries))
	c.last = append(c.last[:0], key...)
}

// entry adds an entry of the last feature.
func (c *columns) entry(label uint32, weight, variance float64) {
	c.labels = binary.AppendUvarint(c.labels, uint64(label))
	c.weights.add(weight)
	c.variances.add(variance)
}

// append appends the diff.
func (c *columns) append(b []byte, labels []string, count, version uint64) []byte {
	b = mpack.AppendArrayHeader(b, 11)
	b = mpack.AppendArrayHeader(b, len(labels))
	for _, name := range labels {
		b = mpack.AppendRaw(b, name)
	}
	b = mpack.AppendUint(b, count)
	b = mpack.AppendUint(b, version)
	for _, column := range [][]byte{c.prefixes, c.suffixes, c.lengths, c.texts, c.sizes, c.labels} {
		b = mpack.AppendRaw(b, column)
	}
	return c.variances.append(c.weights.append(b))
}

// numbers collects floating-point numbers as their bits.
type numbers struct {
	list []uint64
	used uint64 // the bits that are set in any of the numbers
}

func (n *numbers) add(x float64) {
	bits := math.Float64bits(x)
	n.list = append(n.list, bits)
	n.used |= bits
}

func (n *numbers) append(b []byte) []byte {
	count := 0
	for rest := n.used; rest != 0; rest <<= 8 {
		count++
	}
	b = mpack.AppendArrayHeader(b, count)
	for i := range count {
		b = mpack.AppendRawHeader(b, len(n.list))
		for _, bits := range n.list {
			b = append(b, byte(bits>>(56-8*i)))
		}
	}
	return b
}

// inColumns reports whether a diff is in the compact format. In the original's format, a diff
// starts with a number.
func inColumns(r mpack.Reader) bool {
	n, err := r.ArrayHeader()
	return err == nil && n > 0 && r.Kind() == mpack.Array
}

var errColumns = errors.New("the columns of a diff do not fit together")

// readColumns reads what columns.append wrote.
func (diff *linearDiff) readColumns(d *mpack.Decoder) {
	d.ArrayOf(11)
	diff.labels = mpack.List(d, (*mpack.Decoder).String)
	diff.count, diff.version = d.Uint64(), d.Uint64()
	prefixes, suffixes, lengths, texts, sizes := d.Raw(), d.Raw(), d.Raw(), d.Raw(), d.Raw()
	labels := d.Raw()
	if d.Err() != nil {
		return
	}
	diff.entries = make([]diffEntry, 0, len(labels))
	for len(labels) > 0 {
		label, n := binary.Uvarint(labels)
		if n <= 0 || label >= uint64(len(diff.labels)) {
			d.Fail(errColumns)
			return
		}
		labels = labels[n:]
		diff.entries = append(diff.entries, diffEntry{label: uint32(label)})
	}
	for i := range 2 {
		diff.readNumbers(d, i)
	}
	if d.Err() != nil || len(prefixes) != len(suffixes) {
		d.Fail(errColumns)
		return
	}
	diff.features = make([]diffFeature, len(prefixes))
	var last, memory []byte
	end := uint64(0)
	for i := range diff.features {
		length, n := binary.Uvarint(lengths)
		size, m := binary.Uvarint(sizes)
		prefix, suffix := int(prefixes[i]), int(suffixes[i])
		if n <= 0 || m <= 0 || length > uint64(len(texts)) || size > uint64(len(diff.entries))-end || prefix+suffix > len(last) {
			d.Fail(errColumns)
			return
		}
		if need := prefix + int(length) + suffix; cap(memory)-len(memory) < need {
			memory = make([]byte, 0, max(need, textBlock)) // the keys keep the old block
		}
		start := len(memory)
		memory = append(append(append(memory, last[:prefix]...), texts[:length]...), last[len(last)-suffix:]...)
		key := memory[start:]
		lengths, sizes, texts = lengths[n:], sizes[m:], texts[length:]
		end += size
		diff.features[i] = diffFeature{key, int(end)}
		last = key
	}
	if end != uint64(len(diff.entries)) || len(lengths)+len(sizes)+len(texts) > 0 {
		d.Fail(errColumns)
	}
}

// readNumbers reads the numbers of all entries with the given index in their values.
func (diff *linearDiff) readNumbers(d *mpack.Decoder, index int) {
	var columns [8][]byte
	count := d.Array()
	if d.Err() != nil || count > len(columns) {
		d.Fail(errColumns)
		return
	}
	for i := range count {
		if columns[i] = d.Raw(); len(columns[i]) != len(diff.entries) {
			d.Fail(errColumns)
			return
		}
	}
	for i := range diff.entries {
		bits := uint64(0)
		for j, column := range columns[:count] {
			bits |= uint64(column[i]) << (56 - 8*j)
		}
		x := math.Float64frombits(bits)
		if x-x != 0 { // infinite or not a number
			d.Fail(errColumns)
			return
		}
		diff.entries[i].value[index] = x
	}
}

// significant is the number of bits that a rounded number has after the leading bit. The error is
// less than a quarter percent.
const significant = 8

const (
	mantissa = 52 // the mantissa bits of a float64
	exponent = 1<<11 - 1
)

// roundWeight rounds the change of a weight.
func roundWeight(x float64) float64 {
	const unit = 1 << (mantissa - significant)
	return math.Float64frombits((math.Float64bits(x) + unit/2) &^ (unit - 1))
}

// roundVariance rounds the change of a variance. What matters is the error of the variance
// that results, which can be much smaller. It never becomes smaller by rounding.
func roundVariance(x, result float64) float64 {
	e := math.Float64bits(result) >> mantissa
	if !(result > 0) || e <= significant || e == exponent {
		return x
	}
	unit := math.Float64frombits((e - significant) << mantissa)
	return math.Ceil(x/unit) * unit
}
