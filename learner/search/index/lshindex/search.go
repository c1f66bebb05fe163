package lshindex

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// search is reusable memory for one search.
type search struct {
	record []uint64  // the query's record
	base   []int32   // the query's bins, by hash function
	rest   []float32 // the query's distance from the lower boundary of each bin
	probes probes

	marks   []uint32 // by row, the epoch in which it was last found
	epoch   uint32
	found   []uint32
	top     topk.Smallest[float64]
	modulus uint64 // equally distant rows are ordered by their numbers modulo this
}

// moduli are the sizes of small hash tables in the C++ TR1 library, which
// determine the order of equally distant rows in the original.
var moduli = [...]int{11, 23, 47, 97}

func modulus(found int) uint64 {
	for _, n := range moduli {
		if found <= n {
			return uint64(n)
		}
	}
	return math.MaxUint64
}

func (x *Index) get() *search {
	if s, ok := x.searches.Get().(*search); ok {
		return s
	}
	s := &search{}
	s.top.Tie = func(a, b uint32) bool {
		// Serial numbers start at 1.
		m, n := x.Serial(int(a))-1, x.Serial(int(b))-1
		if i, j := m%s.modulus, n%s.modulus; i != j {
			return i < j
		}
		return m > n
	}
	return s
}

// Scale implements similar.Rows.
func (x *Index) Scale() topk.Scale { return topk.Euclidean }

// Nearest implements similar.Rows. Distances are estimates. The order of rows
// at the same distance is deterministic. Nearest searches only the buckets of
// the query, table by table, and some adjacent ones if it finds fewer rows than
// the limit.
func (x *Index) Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	s := x.get()
	defer x.searches.Put(s)
	x.place(s, q)
	return x.search(s, limit, x.options.Probes, dst)
}

// NearestTo is like Nearest for a row. It searches only the row's own buckets.
func (x *Index) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	s := x.get()
	defer x.searches.Put(s)
	s.record = append(s.record[:0], x.Record(row)...)
	return x.search(s, limit, 0, dst)
}

// search ranks the rows in the record's buckets. If there are fewer than limit, it adds the rows in
// up to the given number of probes.
func (x *Index) search(s *search, limit, probes int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	limit = min(limit, x.Len())
	if limit <= 0 {
		return dst
	}
	x.start(s)
	if !x.collectOwn(s, limit) && probes > 0 {
		s.probes.start(s.rest, x.options.Hashes)
		for range probes {
			key, table, ok := s.probes.next(s.base)
			if !ok || x.collect(s, bucketOf(key, table), limit) {
				break
			}
		}
	}
	return x.rank(s, limit, dst)
}

// start resets the set of found rows.
func (x *Index) start(s *search) {
	s.found = s.found[:0]
	if n := x.Len(); len(s.marks) < n {
		s.marks = append(s.marks, make([]uint32, n-len(s.marks))...)
	}
	if s.epoch++; s.epoch == 0 {
		clear(s.marks)
		s.epoch = 1
	}
}

// collectOwn adds the rows in the record's buckets, table by table, and reports
// whether there are enough.
func (x *Index) collectOwn(s *search, limit int) bool {
	for _, bucket := range x.layout().buckets(s.record) {
		if x.collect(s, bucket, limit) {
			return true
		}
	}
	return false
}

// collect adds the rows in a bucket and reports whether there are enough.
func (x *Index) collect(s *search, bucket uint64, limit int) bool {
	for _, row := range x.Watcher().(*buckets).rows[bucket] {
		s.find(row)
	}
	for _, f := range x.formers.again[bucket] {
		if row, ok := x.Find(f.id); ok {
			s.find(uint32(row))
		}
	}
	return len(s.found) >= limit
}

// find adds a row to the found ones.
func (s *search) find(row uint32) {
	if s.marks[row] != s.epoch {
		s.marks[row] = s.epoch
		s.found = append(s.found, row)
	}
}

// rank returns the best of the found rows.
func (x *Index) rank(s *search, limit int, dst []topk.Match) []topk.Match {
	l := x.layout()
	words, length := l.words(s.record), norm(s.record)
	s.top.Reset(limit)
	s.modulus = modulus(len(s.found))
	for _, row := range s.found {
		record := x.Record(int(row))
		h := signature.Hamming(words, l.words(record))
		s.top.Add(x.distance(h, length, norm(record)), row)
	}
	for _, item := range s.top.Sorted() {
		dst = append(dst, topk.Match{Row: int(item.Row), Score: item.X})
	}
	return dst
}

// distance estimates the distance between two vectors from the number of bits
// in which their signatures differ and from their norms.
func (x *Index) distance(h int, a, b float64) float64 {
	if h == 0 {
		return math.Abs(a - b)
	}
	dot := float64(float64(b*a) * x.cosines.At(h))
	return math.Sqrt((float64(a*a) + float64(b*b)) - float64(2*dot))
}
