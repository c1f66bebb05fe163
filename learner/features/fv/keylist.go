package fv

import (
	"bytes"
	"slices"
)

// KeyList is a copy of the keys of a vector. Data of the same kind usually have
// the same names in the same order. Results that depend only on the keys can
// then be reused, because comparing two lists is much cheaper than looking up
// every key. The zero KeyList equals no vector.
type KeyList struct {
	keys  []byte
	spans []span
}

// Keys of vectors with more than largeVector features or largeVectorBytes bytes
// of keys are not cached. Such vectors are mostly texts, which rarely have the
// same words.
const (
	largeVector      = 1 << 12
	largeVectorBytes = 1 << 18
)

// Equal reports whether v has the same keys and at least one feature.
func (l *KeyList) Equal(v *Vector) bool {
	if len(l.spans) != len(v.features) || len(l.spans) == 0 || !bytes.Equal(l.keys, v.keys) {
		return false
	}
	for i := range v.features {
		if v.features[i].span != l.spans[i] {
			return false
		}
	}
	return true
}

// Set copies the keys of v, or none if v is very large.
func (l *KeyList) Set(v *Vector) {
	l.keys, l.spans = l.keys[:0], l.spans[:0]
	if len(v.features) > largeVector || len(v.keys) > largeVectorBytes {
		return
	}
	l.keys = append(l.keys, v.keys...)
	l.spans = slices.Grow(l.spans, len(v.features))[:len(v.features)]
	for i := range v.features {
		l.spans[i] = v.features[i].span
	}
}
