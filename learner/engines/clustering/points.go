package clustering

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// point is a datum with its feature vector. Once stored, it does not change
// except for nearest.
type point struct {
	id     string
	weight float64
	vector sparse.Vector
	datum  []byte // the original datum, in MessagePack

	// nearest caches the index of the nearest center, with the run that found
	// the centers in the upper half. Concurrent requests may write it, always
	// with the same value.
	nearest uint64
}

// withWeight returns a copy of the point with another weight.
func (p *point) withWeight(w float64) *point {
	return &point{id: p.id, weight: w, vector: p.vector, datum: p.datum}
}

// cluster returns the index of the nearest center since the given run. The
// first call computes it with find.
func (p *point) cluster(run uint32, find func(sparse.Vector) int) int {
	if n := atomic.LoadUint64(&p.nearest); uint32(n>>32) == run {
		return int(uint32(n))
	}
	i := find(p.vector)
	atomic.StoreUint64(&p.nearest, uint64(run)<<32|uint64(uint32(i)))
	return i
}

// appendPoints appends [[id, weight, [[feature, value]…], datum]…].
func appendPoints(b []byte, points []*point, k *sparse.Keys) []byte {
	b = mpack.AppendArrayHeader(b, len(points))
	for _, p := range points {
		b = mpack.AppendArrayHeader(b, 4)
		b = mpack.AppendRaw(b, p.id)
		b = mpack.AppendFloat64(b, p.weight)
		b = mpack.AppendArrayHeader(b, len(p.vector.Keys))
		for i, key := range p.vector.Keys {
			b = mpack.AppendArrayHeader(b, 2)
			b = mpack.AppendRaw(b, k.Name(key))
			b = mpack.AppendFloat64(b, p.vector.Values[i])
		}
		b = append(b, p.datum...)
	}
	return b
}

// pointReader reads a sequence of points and interns their features.
type pointReader struct {
	keys *sparse.Keys

	// The point read last.
	id       []byte
	weight   float64
	features []sparse.Feature
	datum    datum.Datum

	fields []any // pointers to the fields above, for Decoder.Fields
	batch  sparse.Batch
}

func newPointReader(k *sparse.Keys) *pointReader {
	x := &pointReader{keys: k}
	x.fields = []any{&x.id, &x.weight, x.readFeatures, x.datum.Decode}
	return x
}

// read reads a point without interning its features. Missing elements at the
// end are empty.
func (x *pointReader) read(d *mpack.Decoder) {
	x.id, x.weight, x.features = nil, 0, x.features[:0]
	x.datum.Reset()
	d.Fields(x.fields...)
}

func (x *pointReader) readFeatures(d *mpack.Decoder) {
	for range d.Array() {
		x.features = append(x.features, sparse.Feature{})
		f := &x.features[len(x.features)-1]
		d.Tuple(&f.Name, &f.Value)
		if d.Err() != nil {
			return
		}
	}
}

func (x *pointReader) point(d *mpack.Decoder) *point {
	x.read(d)
	if d.Err() != nil {
		return nil
	}
	x.batch.Reset()
	x.batch.AddUnsorted(x.features)
	return &point{
		id: string(x.id), weight: x.weight,
		vector: x.keys.Intern(&x.batch, 0), datum: slices.Clip(x.datum.Append(nil)),
	}
}

func (x *pointReader) points(d *mpack.Decoder) []*point { return mpack.List(d, x.point) }

// servers are the points of several servers, by the servers' ids.
type servers map[string][]*point

// servers reads [[server, points]…]. If a server repeats, its lists are joined.
func (x *pointReader) servers(d *mpack.Decoder) servers {
	all := servers{}
	for range d.Array() {
		var id string
		var points []*point
		d.Fields(&id, func(d *mpack.Decoder) { points = x.points(d) })
		if d.Err() != nil {
			return nil
		}
		all[id] = append(all[id], points...)
	}
	return all
}

func (s servers) pack(b []byte, k *sparse.Keys) []byte {
	b = mpack.AppendArrayHeader(b, len(s))
	for _, id := range slices.Sorted(maps.Keys(s)) {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, id)
		b = appendPoints(b, s[id], k)
	}
	return b
}
