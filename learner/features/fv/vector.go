package fv

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// Vector is a sparse feature vector: a list of keys and values in the order in
// which the converter added them. Keys may repeat. They are in one buffer that is
// reused from call to call, so that filling a Vector does not allocate once it has
// grown. The zero Vector is empty and ready to use.
type Vector struct {
	keys     []byte
	features []feature
	full     bool // there were too many features
	merged   bool // no key repeats
	dense    bool // see Dense
	zero     bool // see Zero
	unknown  bool // see Unknown
	partial  bool // see Partial
	probe    bool // converters do not count the features

	// reserved features and bytes of keys count against the limits, so that a
	// converter can set lower ones.
	reserved, reservedBytes int

	// Memory of SortMerge: the order of the last vector that it sorted, and a
	// buffer.
	order  []uint64
	sorted []feature

	// Inputs are the numbers and categories of the datum for a network, if Options.Inputs is set.
	Inputs    []Input
	inputKeys []byte

	// Call is the call that the vector belongs to, or nil. Converters and searches stop if it is
	// canceled.
	Call *engine.Call
}

type feature struct {
	span
	value float64
}

// span is the position of a key in the buffer of keys.
type span struct{ start, end uint32 }

// Limits of a vector, so that no datum can exhaust the memory. If they are
// exceeded, further features are dropped and the conversion fails.
const (
	maxKeyBytes = 1 << 29
	maxFeatures = 1 << placeBits

	defaultFeatures = 1 << 20 // a converter's default limit
	averageKey      = 64      // bytes for each feature that a converter allows
	minKeyBytes     = 1 << 20 // also the longest key, unless more features are allowed
)

// keptKeyBytes and keptFeatures limit the memory that an empty vector keeps.
const (
	keptKeyBytes = 1 << 23
	keptFeatures = 1 << 18
)

// NewProbe returns a vector for finding out whether a datum can be converted:
// converters do not count its features, not even for training.
func NewProbe() *Vector { return &Vector{probe: true} }

// Reset empties the vector and keeps its memory, unless that is unusually large.
func (v *Vector) Reset() {
	if max(cap(v.keys), cap(v.inputKeys)) > keptKeyBytes || cap(v.features) > keptFeatures {
		*v = Vector{Call: v.Call, probe: v.probe, reserved: v.reserved, reservedBytes: v.reservedBytes}
		return
	}
	v.keys, v.features, v.full, v.merged, v.dense, v.zero = v.keys[:0], v.features[:0], false, false, false, false
	v.unknown, v.Inputs, v.inputKeys = false, v.Inputs[:0], v.inputKeys[:0]
	v.partial = false
}

// CurrentCall implements plugin.Sink.
func (v *Vector) CurrentCall() *engine.Call { return v.Call }

// Len returns the number of features.
func (v *Vector) Len() int { return len(v.features) }

// Merged reports whether the vector is sorted without duplicate keys, because
// no feature was added since SortMerge.
func (v *Vector) Merged() bool { return v.merged }

// Dense reports whether all features are standardized numbers that nearly all
// data have. In edition 2, it reports whether there are any measured numbers.
func (v *Vector) Dense() bool { return v.dense }

// Zero reports whether there are no features because all numbers of the datum are
// 0. Other vectors without features are those of data that have no values.
func (v *Vector) Zero() bool { return v.zero }

// Unknown reports whether the model has learned from data, but from none of the keys that
// have values in the datum. Only converters of edition 2 detect that.
func (v *Vector) Unknown() bool { return v.unknown }

// Partial reports whether the vector is a query that must be compared with rows only in its own columns.
func (v *Vector) Partial() bool { return v.partial }

// SetZero makes Zero return true.
func (v *Vector) SetZero() { v.zero = true }

// Key returns the key of feature i. It is valid until the vector changes.
func (v *Vector) Key(i int) []byte { return v.key(v.features[i]) }

func (v *Vector) key(f feature) []byte { return v.keys[f.start:f.end:f.end] }

// Value returns the value of feature i.
func (v *Vector) Value(i int) float64 { return v.features[i].value }

// Append adds a feature at the end.
func (v *Vector) Append(key []byte, value float64) {
	v.merged = false
	v.add(value, key, nil, "")
}

// AppendString is like Append for a string key.
func (v *Vector) AppendString(key string, value float64) {
	v.merged = false
	v.add(value, nil, nil, key)
}

// exceeds reports whether there is no room for a feature with a key of this size.
func (v *Vector) exceeds(size int) bool {
	return len(v.keys)+size+v.reservedBytes > maxKeyBytes || len(v.features)+v.reserved >= maxFeatures ||
		size > minKeyBytes && size > maxFeatures-v.reserved
}

// limit sets the maximum number of features, and a matching limit on the length of their keys.
func (v *Vector) limit(features int) {
	v.reserved = maxFeatures - features
	v.reservedBytes = maxKeyBytes - min(max(features*averageKey, minKeyBytes), maxKeyBytes)
}

// add adds a feature whose key is the concatenation of a, b and suffix.
func (v *Vector) add(value float64, a, b []byte, suffix string) {
	start := len(v.keys)
	size := len(a) + len(b) + len(suffix)
	if v.exceeds(size) {
		v.full = true
		return
	}
	v.keys = slices.Grow(v.keys, size)[:start+size]
	key := v.keys[start:]
	n := copy(key, a)
	n += copy(key[n:], b)
	copy(key[n:], suffix)
	v.features = append(v.features, feature{span{uint32(start), uint32(start + size)}, value})
}

// addToken adds a feature with the key "<a>$<token><suffix>".
func (v *Vector) addToken(value float64, a, token []byte, suffix string) {
	start := len(v.keys)
	size := len(a) + 1 + len(token) + len(suffix)
	if v.exceeds(size) {
		v.full = true
		return
	}
	v.keys = slices.Grow(v.keys, size)[:start+size]
	key := v.keys[start:]
	n := copy(key, a)
	key[n] = '$'
	key = key[n+1:]
	n = copy(key, token)
	copy(key[n:], suffix)
	v.features = append(v.features, feature{span{uint32(start), uint32(start + size)}, value})
}

// addToken2 adds a feature with the key "<a><suffix>$<text>".
func (v *Vector) addToken2(value float64, a []byte, suffix string, text []byte) {
	start := len(v.keys)
	size := len(a) + len(suffix) + 1 + len(text)
	if v.exceeds(size) {
		v.full = true
		return
	}
	keys := append(v.keys, a...)
	keys = append(keys, suffix...)
	keys = append(keys, '$')
	v.keys = append(keys, text...)
	v.features = append(v.features, feature{span{uint32(start), uint32(start + size)}, value})
}

// addPair adds a feature with the key "<key of i>&<key of j><suffix>".
func (v *Vector) addPair(value float64, i, j int, suffix string) {
	a, b := v.features[i], v.features[j]
	start := len(v.keys)
	size := int(a.end-a.start+b.end-b.start) + 1 + len(suffix)
	if v.exceeds(size) {
		v.full = true
		return
	}
	keys := append(v.keys, v.keys[a.start:a.end]...)
	keys = append(keys, '&')
	keys = append(keys, v.keys[b.start:b.end]...)
	v.keys = append(keys, suffix...)
	v.features = append(v.features, feature{span{uint32(start), uint32(start + size)}, value})
}

// hashKeys replaces every key by its hash modulo n, in decimal.
func (v *Vector) hashKeys(n uint64) {
	end := len(v.keys)
	for i := range v.features {
		f := &v.features[i]
		if len(v.keys)-end > maxKeyBytes {
			v.full = true
			return
		}
		start := len(v.keys)
		v.keys = strconv.AppendUint(v.keys, fnv1(v.keys[f.start:f.end])%n, 10)
		f.start, f.end = uint32(start-end), uint32(len(v.keys)-end)
	}
	v.keys = v.keys[:copy(v.keys, v.keys[end:])]
}

// checkFinite returns an error if a feature from the given one on has a value that
// is not ok to learn from.
func (v *Vector) checkFinite(from int) error {
	for _, f := range v.features[from:] {
		if !finite.Ok(f.value) {
			return finite.Check("the feature "+strconv.Quote(string(v.key(f))), f.value)
		}
	}
	return nil
}

// dropZeros removes the features whose value is 0 and keeps the order.
func (v *Vector) dropZeros() {
	n := 0
	for i := range v.features {
		if v.features[i].value != 0 {
			v.features[n] = v.features[i]
			n++
		}
	}
	v.features = v.features[:n]
}

// dropZerosExcept is like dropZeros, but keeps the features whose keys have a suffix.
func (v *Vector) dropZerosExcept(suffix string) {
	v.features = slices.DeleteFunc(v.features, func(f feature) bool {
		return f.value == 0 && !bytes.HasSuffix(v.key(f), []byte(suffix))
	})
}
