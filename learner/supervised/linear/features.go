package linear

import (
	"iter"
	"strings"

	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
)

// features are the features of a Linear and their weights, numbered in the order
// in which they were added. A feature never moves in memory, and keeps its number
// when its last weight is removed.
type features struct {
	index  *keyindex.Index
	blocks []*[featureBlock]feature
	count  int // how many feature numbers are in use, including 0
	active int // how many features have weights
	text   strings.Builder
	epoch  *epoch
}

// epoch identifies a numbering of the features by its address, which is unique because the type is
// not zero-sized.
type epoch struct{ _ byte }

// number is the number of a feature.
type number uint32

// unknown is the number for keys that are not in the table. It belongs to a
// feature without weights.
const unknown number = 0

// feature is a key with its weights. It is as large as a cache line.
type feature struct {
	key string
	weights
}

const (
	featureBlock = 1 << 10
	textBlock    = 1 << 13
)

func newFeatures() *features {
	t := &features{index: keyindex.New(), epoch: new(epoch)}
	t.append(feature{})
	return t
}

func (t *features) at(n number) *feature { return &t.blocks[n/featureBlock][n%featureBlock] }

// find returns the number of a key, which may be unknown.
func (t *features) find(print keyindex.Print) number {
	n, _ := t.index.Lookup(print)
	return number(n)
}

// intern returns the number of a key and assigns one if it is unknown.
func (t *features) intern(print keyindex.Print, key []byte) number {
	if n := t.find(print); n != unknown {
		return n
	}
	n := t.append(feature{key: t.keep(key)})
	t.index.Add(print, uint32(n))
	return n
}

func (t *features) append(f feature) number {
	n := number(t.count)
	if n%featureBlock == 0 {
		t.blocks = append(t.blocks, new([featureBlock]feature))
	}
	t.count++
	*t.at(n) = f
	return n
}

// keep copies a key. Short keys share blocks of memory.
func (t *features) keep(key []byte) string {
	if len(key) > textBlock/8 {
		return string(key)
	}
	if t.text.Cap()-t.text.Len() < len(key) {
		t.text.Reset() // the keys keep the old block
		t.text.Grow(textBlock)
	}
	start := t.text.Len()
	t.text.Write(key)
	return t.text.String()[start:]
}

// all yields the features that have weights.
func (t *features) all() iter.Seq2[number, *feature] {
	return func(yield func(number, *feature) bool) {
		for n := range number(t.count) {
			if f := t.at(n); len(f.labels) > 0 && !yield(n, f) {
				return
			}
		}
	}
}
