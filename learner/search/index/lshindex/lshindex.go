// Package lshindex stores vectors as signatures, norms and buckets of
// locality-sensitive hash tables. To find vectors with a small Euclidean
// distance from a given one, it searches the buckets around it (multi-probe
// LSH: Lv et al., VLDB 2007). The recommender uses it for the method
// euclid_lsh.
package lshindex

import (
	"math"
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/learner/search/index/mixrows"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Options configure how vectors are hashed and searched.
type Options struct {
	Hashes int     // number of hash functions of a table, at least 1
	Tables int     // at least 1; all tables together have at most 2^24 hash functions
	Width  float32 // the width of a bin, above 0
	Probes int     // number of additional buckets that a search may visit
	Seed   uint32  // for the random offsets of bins

	Threads, Cache int // see signature.NewProjector
}

// Index stores rows with their buckets. It implements similar.Rows and
// engine.Requeuer.
type Index struct {
	*mixrows.Rows
	options   Options
	bits      int // total number of hash functions
	projector *signature.Projector
	cosines   signature.Cosines
	shift     []float32 // offset of bins, by hash function
	formers   formers
	searches  sync.Pool // of *search
}

// New returns an empty index.
func New(o Options) *Index {
	x := &Index{options: o, bits: o.Hashes * o.Tables}
	x.projector = signature.NewProjector(x.bits, o.Threads, o.Cache)
	x.cosines = signature.NewCosinesOf(x.bits, angle)
	x.shift = make([]float32, x.bits)
	random := mt19937.New(o.Seed)
	for j := range x.shift {
		x.shift[j] = float32(random.Float64())
	}
	l := x.layout()
	x.Rows = mixrows.New(mixrows.Shape{
		Width: l.width(), Layout: l, Serial: true,
		Watch: func(c *mixrows.Content) mixrows.Watcher { return newBuckets(c, l) },
	})
	return x
}

// angle returns the estimated angle between two vectors whose signatures differ
// in h of n bits: (1 - match/n)·π.
func angle(h, n int) float64 { return float64((1 - float64(n-h)/float64(n)) * math.Pi) }

// Hash implements similar.Rows.
func (x *Index) Hash(v *fv.Vector, q *signature.Query) {
	q.Bins = x.projector.Project(v, q.Bins)
	for j := range q.Bins {
		q.Bins[j] /= x.options.Width
	}
	q.Words = signature.Signs(q.Bins, q.Words)
	q.Norm = v.Norm()
}

// Set implements similar.Rows. The error is mixrows.ErrFull.
func (x *Index) Set(id []byte, q *signature.Query) error {
	s := x.get()
	defer x.searches.Put(s)
	x.place(s, q)
	if err := x.Rows.Set(id, s.record); err != nil {
		return err
	}
	if f := x.formers.byID[string(id)]; f != nil {
		row, _ := x.Find(id)
		x.SetSerial(row, f.serial)
		x.formers.set(f, x.layout().buckets(s.record))
	}
	return nil
}

// Remove implements similar.Rows.
func (x *Index) Remove(id []byte) bool {
	if row, ok := x.Find(id); ok {
		x.formers.add(id, x.Serial(row), x.layout().buckets(x.Record(row)))
	}
	return x.Rows.Remove(id)
}

// Clear implements similar.Rows.
func (x *Index) Clear() {
	x.formers = formers{}
	x.Rows.Clear()
}

// place computes the record of a query and its position within bins, for
// probing adjacent buckets.
func (x *Index) place(s *search, q *signature.Query) {
	s.base, s.rest = s.base[:0], s.rest[:0]
	for j, bin := range q.Bins {
		at := bin + x.shift[j]
		base := floor(at)
		s.base = append(s.base, base)
		s.rest = append(s.rest, at-float32(base))
	}
	s.record = append(s.record[:0], math.Float64bits(q.Norm))
	for table := range x.options.Tables {
		s.record = append(s.record, bucketOf(x.tableOf(s.base, table), table))
	}
	s.record = append(s.record, q.Words...)
}

func (x *Index) layout() layout { return layout{tables: x.options.Tables, bits: x.bits} }

// tableOf returns the coordinates of a table.
func (x *Index) tableOf(base []int32, table int) []int32 {
	n := x.options.Hashes
	return base[table*n : table*n+n]
}

// floor returns the bin of a number. Numbers out of range are in the lowest
// bin.
func floor(x float32) int32 {
	f := math.Floor(float64(x))
	if !(f >= math.MinInt32 && f <= math.MaxInt32) {
		return math.MinInt32
	}
	return int32(f)
}

// bucketOf returns the id of a bucket: the 64-bit FNV-1 hash (RFC 9923) of its
// coordinates and its table, as 32-bit little-endian numbers.
func bucketOf(key []int32, table int) uint64 {
	h := uint64(14695981039346656037)
	for _, k := range key {
		h = hash4(h, uint32(k))
	}
	return hash4(h, uint32(table))
}

func hash4(h uint64, x uint32) uint64 {
	const prime = 1099511628211
	h = h*prime ^ uint64(x&0xff)
	h = h*prime ^ uint64(x>>8&0xff)
	h = h*prime ^ uint64(x>>16&0xff)
	return h*prime ^ uint64(x>>24)
}
