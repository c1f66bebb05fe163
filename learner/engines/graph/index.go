package graph

import (
	"errors"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// index contains the results of index runs, by query. Servers share it through
// MIX.
//
//	[{query: {node: [score, out-degree]}}, {query: [[landmark, {node: [distance, next]} from it, the same to it]…]}]
type index struct {
	rankings map[string]*ranking
	forests  map[string]*forest
}

func newIndex() index {
	return index{rankings: map[string]*ranking{}, forests: map[string]*forest{}}
}

// rank returns the ranking of a query and creates it if necessary.
func (x *index) rank(key string) *ranking {
	r := x.rankings[key]
	if r == nil {
		r = &ranking{query: parseQuery(key)}
		x.rankings[key] = r
	}
	return r
}

// forest returns the forest of a query and creates it if necessary.
func (x *index) forest(key string) *forest {
	f := x.forests[key]
	if f == nil {
		f = &forest{query: parseQuery(key)}
		x.forests[key] = f
	}
	return f
}

// append appends the two parts of the index.
func (x *index) append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(x.rankings))
	for _, key := range slices.Sorted(maps.Keys(x.rankings)) {
		b = append(b, key...)
		scores := x.rankings[key].scores
		b = mpack.AppendMapHeader(b, len(scores))
		for _, s := range scores {
			b = mpack.AppendUint(b, s.id)
			b = mpack.AppendArrayHeader(b, 2)
			b = mpack.AppendFloat64(b, s.value)
			b = mpack.AppendUint(b, s.degree)
		}
	}
	b = mpack.AppendMapHeader(b, len(x.forests))
	for _, key := range slices.Sorted(maps.Keys(x.forests)) {
		b = append(b, key...)
		trees := x.forests[key].trees
		b = mpack.AppendArrayHeader(b, len(trees))
		for _, t := range trees {
			b = mpack.AppendArrayHeader(b, 3)
			b = mpack.AppendUint(b, t.landmark)
			b = appendHops(b, t.from)
			b = appendHops(b, t.to)
		}
	}
	return b
}

func appendHops(b []byte, hops []hop) []byte {
	b = mpack.AppendMapHeader(b, len(hops))
	for _, h := range hops {
		b = mpack.AppendUint(b, h.id)
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendUint(b, h.distance)
		b = mpack.AppendUint(b, h.next)
	}
	return b
}

// read decodes the centrality scores and the shortest-path trees.
func (x *index) read(d *mpack.Decoder) {
	for range d.Map() {
		key := string(mpack.Read(d, readQuery))
		scores := mpack.Entries(d, readScore)
		if d.Err() != nil {
			return
		}
		x.rank(key).scores = lastByID(scores, compareScores)
	}
	for range d.Map() {
		key := string(mpack.Read(d, readQuery))
		trees := mpack.List(d, readTree)
		if d.Err() != nil {
			return
		}
		x.forest(key).trees = trees
	}
}

func readScore(d *mpack.Decoder) score {
	id := d.Uint64()
	d.ArrayOf(2)
	return score{id, d.Float64(), d.Uint64()}
}

func readTree(d *mpack.Decoder) tree {
	d.ArrayOf(3)
	return tree{d.Uint64(), readHops(d), readHops(d)}
}

func readHops(d *mpack.Decoder) []hop { return lastByID(mpack.Entries(d, readHop), compareHops) }

var errDistance = errors.New("a distance is too large")

func readHop(d *mpack.Decoder) hop {
	id := d.Uint64()
	d.ArrayOf(2)
	h := hop{id, d.Uint64(), d.Uint64()}
	if h.distance > farthest {
		d.Fail(errDistance)
	}
	return h
}

// lastByID sorts a list and keeps only the last of equal entries. Lists from servers of this
// implementation are already sorted.
func lastByID[T any](list []T, compare func(a, b T) int) []T {
	ascending := true
	for i := 1; i < len(list) && ascending; i++ {
		ascending = compare(list[i-1], list[i]) < 0
	}
	if ascending {
		return list
	}
	slices.SortStableFunc(list, compare)
	last := list[:0]
	for i, e := range list {
		if i+1 == len(list) || compare(e, list[i+1]) != 0 {
			last = append(last, e)
		}
	}
	return last
}

// merge merges two sorted lists. If both contain an entry, it uses b's.
func merge[T any](a, b []T, compare func(a, b T) int) []T {
	merged := make([]T, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		c := compare(a[0], b[0])
		if c < 0 {
			merged, a = append(merged, a[0]), a[1:]
			continue
		}
		merged, b = append(merged, b[0]), b[1:]
		if c == 0 {
			a = a[1:]
		}
	}
	return append(append(merged, a...), b...)
}
