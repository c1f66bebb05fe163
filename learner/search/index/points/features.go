package points

import (
	"bytes"
	"strings"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
)

type kind = fv.Kind

const (
	plain    = fv.Plain
	standard = fv.Standard
	word     = fv.Word
)

// ItemSuffix ends the features that are a recommender's items. With the form of a string rule's suffix,
// it makes them plain, whatever the item's name is.
const ItemSuffix = "@item#bin/bin"

// vectorKey returns KEY[] for the element KEY[I]@num of a vector, KEY[][] for that of a
// nested one, and nil for other features. It reuses memory.
func vectorKey(memory, name []byte) []byte {
	key, isNumber := bytes.CutSuffix(name, []byte("@num"))
	depth := 0
	for isNumber && bytes.HasSuffix(key, []byte("]")) {
		key = key[:max(bytes.LastIndexByte(key, '['), 0)]
		depth++
	}
	if depth == 0 {
		return nil
	}

	key = append(memory[:0], key...)
	for range depth {
		key = append(key, "[]"...)
	}
	return key
}

// Standardized reports whether a feature is a number that is compared in standard deviations.
// A row without it has a missing value, not 0.
func Standardized(feature string) bool { return strings.HasSuffix(feature, "@standard") }

// features numbers the features of a column and counts the rows that have them.
type features struct {
	names  *numbering.Numbering
	keys   *numbering.Numbering // numbers the keys of words and vectors
	marked map[string]uint32    // the words with a mark, by their names without it
	list   []feature
	values int // the number of values in all rows
	plain  int // the number of values of plain features in all rows
	byKey  []keyCount
}

// keyCount is how many values of a key all rows have, and how many of them are plain.
type keyCount struct{ all, plain int }

type feature struct {
	kind  kind
	keyed bool    // whether the feature is a word or an element of a vector
	key   uint32  // the number of its key, if it is keyed
	rows  int     // the number of rows that have the feature
	first float64 // for a standardized number: its value when no other row had it
}

func newFeatures() features {
	return features{names: numbering.New(), keys: numbering.New(), marked: map[string]uint32{}}
}

// find returns the number of a feature. Vectors often have the same features in the same order, so
// it tries probably first.
func (t *features) find(name []byte, probably uint32) (uint32, bool) {
	if t.is(name, probably) {
		return probably, true
	}
	if number, ok := t.names.Find(name); ok {
		return number, true
	}
	// Rows from before format 10 have words without their marks.
	if unmarked, _, marked := fv.CutMark(name); marked {
		return t.names.Find(unmarked)
	}
	number, ok := t.marked[string(name)]
	return number, ok
}

func (t *features) is(name []byte, number uint32) bool {
	return int(number) < len(t.list) && t.names.Name(number) == string(name)
}

// intern is like find, but assigns a number to a new feature.
func (t *features) intern(name []byte, probably uint32) uint32 {
	if number, ok := t.find(name, probably); ok {
		return number
	}
	return t.add(name, fv.KindOf)
}

// add returns the number of the feature with exactly this name. If it is new, kindOf gives its kind.
func (t *features) add(name []byte, kindOf func(name []byte) (kind, []byte)) uint32 {
	number := t.names.Intern(name)
	if int(number) == len(t.list) {
		if unmarked, _, marked := fv.CutMark(name); marked {
			t.marked[string(unmarked)] = number
		}
		k, key := kindOf(name)
		if k == plain {
			key = vectorKey(nil, name)
		}
		f := feature{kind: k, keyed: key != nil}
		if f.keyed {
			f.key = t.keys.Intern(key)
		}
		if len(t.byKey) < t.keys.Len() {
			t.byKey = append(t.byKey, keyCount{})
		}
		t.list = append(t.list, f)
	}
	return number
}

// count counts a vector that is added (1) or removed (-1).
func (t *features) count(v *vector, by int) {
	for number := range v.block.all {
		t.countValue(&t.list[number], by)
	}
	if v.exact == nil {
		return
	}
	for i, number := range v.exact.features {
		f := &t.list[number]
		if f.rows == 0 {
			f.first = v.exact.values[i]
		}
		t.countValue(f, by)
	}
}

func (t *features) countValue(f *feature, by int) {
	f.rows += by
	t.values += by
	plainBy := 0
	if f.kind == plain {
		plainBy = by
	}
	t.plain += plainBy
	if f.keyed {
		t.byKey[f.key].all += by
		t.byKey[f.key].plain += plainBy
	}
}

// overlap returns the share of n rows that have a typical feature. Texts have about 0.15, and
// images and tables more than half.
func (t *features) overlap(n int) float64 {
	if t.values == 0 {
		return 1
	}
	squares := 0.0
	for _, f := range t.list {
		squares += float64(f.rows) * float64(f.rows)
	}
	return squares / (float64(t.values) * float64(n))
}
