package fv

import (
	"bytes"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// globalWeights are the names of global weights in rules and feature keys.
var globalWeights = map[string]globalWeight{
	"bin": globalBin, "idf": globalIDF, "idf1": globalIDF1, "bm25": globalBM25, "weight": globalUser,
}

// globalOf returns the global weight named after the last slash of a feature
// key, or bin, which changes nothing, if there is none.
func globalOf(key []byte) globalWeight {
	return globalWeights[string(key[bytes.LastIndexByte(key, '/')+1:])]
}

// Parameters of BM25.
const (
	bm25K1 = 1.2
	bm25B  = 0.75
)

// lookups are the counts that one conversion reads from the weight manager. Keys
// are hashed before the manager is locked and weights computed after, so that it
// is only locked for table accesses.
type lookups struct {
	hashes    []uint32  // the hashes of the feature keys
	ids       []uint32  // the ids of the feature keys in the weight manager
	numbers   []float64 // by feature: document frequency or user weight
	groupOf   []int32   // by feature: its group, or -1
	groupKeys keyTable
	groups    []docGroup // by id in groupKeys
	groupKey  []byte
	documents float64
	lines     prefetch.Lines
}

// docGroup is a BM25 group of the document.
type docGroup struct {
	length, average float64
	id              uint32 // the id of the group's total length in the weight manager
}

// weigh multiplies the features by their global weights. With update, it counts
// them first.
func (c *Converter) weigh(v *Vector, s *scratch, update bool) {
	l := &s.lookups
	needed, bm25 := false, update && c.bm25
	for _, r := range s.ranges {
		needed = needed || r.global != globalBin
		bm25 = bm25 || r.global == globalBM25
	}
	if !needed && !update {
		return
	}
	l.prepare(v, s.ranges, update, bm25)
	c.weights.evaluate(v, l, s.ranges, update, bm25)
	l.apply(v, s.ranges)
}

// evaluate reads the counts that the weights of the features depend on. With
// update, it first counts the document.
func (w *WeightManager) evaluate(v *Vector, l *lookups, ranges []weightRange, update, bm25 bool) {
	if update {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.count(v, l, bm25)
	} else {
		w.mu.RLock()
		defer w.mu.RUnlock()
	}
	w.readCounts(v, l, ranges, update)
}

// prepare hashes the keys and finds the groups of the document.
func (l *lookups) prepare(v *Vector, ranges []weightRange, all, bm25 bool) {
	n := v.Len()
	l.hashes = resize(l.hashes, n)
	l.ids = resize(l.ids, n)
	l.numbers = resize(l.numbers, n)
	l.groups = l.groups[:0]
	if bm25 {
		l.groupOf = resize(l.groupOf, n)
		l.groupKeys.reset()
	}
	i := 0
	for _, r := range ranges {
		if !all && r.global == globalBin {
			i = r.end
			continue
		}
		for ; i < r.end; i++ {
			l.hashes[i] = hashKey(v.Key(i))
			if bm25 && (all || r.global == globalBM25) {
				l.findGroup(i, v)
			}
		}
	}
}

func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+n/2)
	}
	return s[:n]
}

// findGroup finds feature i's group, whose key is the feature's up to the
// first "$" and from the last "@".
func (l *lookups) findGroup(i int, v *Vector) {
	l.groupOf[i] = -1
	key := v.Key(i)
	at, dollar := bytes.LastIndexByte(key, '@'), bytes.IndexByte(key, '$')
	if at < 0 || dollar < 0 {
		return
	}
	l.groupKey = append(append(l.groupKey[:0], key[:dollar]...), key[at:]...)
	// Usually it is the group of the previous feature.
	if i > 0 && len(l.groups) > 0 {
		if g := l.groupOf[i-1]; g >= 0 && int(g) < len(l.groups) && bytes.Equal(l.groupKeys.key(uint32(g)), l.groupKey) {
			l.groupOf[i] = g
			l.groups[g].length += v.features[i].value
			return
		}
	}
	id, added := l.groupKeys.intern(l.groupKey, hashKey(l.groupKey))
	if added {
		l.groups = append(l.groups, docGroup{})
	}
	l.groupOf[i] = int32(id)
	l.groups[id].length += v.features[i].value
}

// count counts a document; the manager is locked.
func (w *WeightManager) count(v *Vector, l *lookups, bm25 bool) {
	w.documents.own++
	w.current++
	for i := range v.features {
		id := w.features.intern(v.Key(i), l.hashes[i])
		l.ids[i] = id
		w.countFeature(id)
	}
	if !bm25 {
		return
	}
	for i := range l.groups {
		key, hash := l.groupKeys.key(uint32(i)), l.groupKeys.keys[i].hash
		w.groups.add(w.groups.intern(key, hash), 1)
		l.groups[i].id = w.lengths.intern(key, hash)
	}
	// Add the lengths of single features, because adding the document's sum
	// would be rounded differently.
	for i := range v.features {
		if g := l.groupOf[i]; g >= 0 {
			w.lengths.add(l.groups[g].id, v.features[i].value)
		}
	}
}

// countFeature counts that the current document has a feature.
func (w *WeightManager) countFeature(id uint32) {
	if c := &w.features.list[id]; c.document != w.current || w.occurrences {
		c.document = w.current
		w.features.add(id, 1)
	}
}

// data returns the number of documents. If another is set, it first counts a document without
// features.
func (w *WeightManager) data(another bool) float64 {
	if another {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.documents.own++
	} else {
		w.mu.RLock()
		defer w.mu.RUnlock()
	}
	return float64(w.documents.total())
}

// readCounts reads the counts that the weights of the features depend on. The
// manager is locked.
func (w *WeightManager) readCounts(v *Vector, l *lookups, ranges []weightRange, counted bool) {
	l.documents = float64(w.documents.total())
	i := 0
	for _, r := range ranges {
		switch r.global {
		case globalBin:
			i = r.end
		case globalUser:
			for ; i < r.end; i++ {
				l.numbers[i] = w.userWeight(v.Key(i))
			}
		default:
			for ; i < r.end; i++ {
				id, ok := l.ids[i], counted
				if !counted {
					id, ok = w.features.keys.find(v.Key(i), l.hashes[i])
				}
				l.numbers[i] = 0
				if ok {
					l.numbers[i] = w.features.frequency(id)
				}
			}
		}
	}
	for i := range l.groups {
		l.groups[i].average = w.averageLength(l.groupKeys.key(uint32(i)), l.groupKeys.keys[i].hash)
	}
}

// apply multiplies the features by their weights.
func (l *lookups) apply(v *Vector, ranges []weightRange) {
	// Many features share a frequency.
	var logs [64]float64
	var known uint64
	idf := func(df float64) float64 {
		j := int(df)
		if df < 0 || df >= 64 {
			return math.Log((l.documents + 1) / (df + 1))
		}
		if known>>j&1 == 0 {
			logs[j] = math.Log((l.documents + 1) / (df + 1))
			known |= 1 << j
		}
		return logs[j]
	}
	i := 0
	for _, r := range ranges {
		for ; i < r.end; i++ {
			f := &v.features[i]
			switch r.global {
			case globalIDF:
				f.value *= idf(l.numbers[i])
			case globalIDF1:
				f.value *= idf(l.numbers[i]) + 1
			case globalBM25:
				f.value = l.bm25Weight(i, f.value)
			case globalUser:
				f.value *= l.numbers[i]
			}
		}
	}
}

func (l *lookups) bm25Weight(i int, w float64) float64 {
	if l.groupOf[i] < 0 {
		return 0
	}
	g := l.groups[l.groupOf[i]]
	df := l.numbers[i]
	idf := math.Log((l.documents - df + 0.5) / (df + 0.5))
	norm := 1 - bm25B + float64(bm25B*(g.length/g.average))
	x := idf * (float64(w*(bm25K1+1)) / (w + float64(bm25K1*norm)))
	if !finite.Ok(x) {
		return 0 // lengths can be 0 or negative if values are
	}
	return x
}
