package clustering

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/coreset"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// storage contains this server's own points, in levels.
//
// Simple storage keeps all points in one level. Compressive storage keeps a
// small set that represents them: a full bucket is compressed and merged into
// the next level, like a carry in addition. Points lose weight with each level
// and are dropped once their weight is too low.
type storage struct {
	bucketSize int // the number of new points after which to cluster
	added      int // the number of points that this process has added to simple storage

	compressor *coreset.Compressor // nil for simple storage
	compression

	levels  [][]*point
	buckets uint64 // the number of compressed buckets
}

// compression are the parameters of compressive storage.
type compression struct {
	bucketLength   int // the number of buckets per level
	compressedSize int // the number of points that represent a bucket
	baseSize       int // the number of points to draw at a time for a rough solution

	forgettingFactor    float64 // how fast weights decrease
	forgettingThreshold float64 // a level whose weight factor falls below this is dropped
}

// add adds a point and calls full at the end of a bucket.
func (s *storage) add(p *point, k *sparse.Keys, full func()) {
	if s.compressor == nil {
		// The point that ends a bucket is not clustered with it.
		if s.added++; s.added%s.bucketSize == 0 {
			full()
		}
		s.levels[0] = append(s.levels[0], p)
		return
	}
	s.levels[0] = append(s.levels[0], p)
	if len(s.levels[0]) < s.bucketSize {
		return
	}
	s.levels[0] = s.compress(s.levels[0], k, s.compressedSize)
	s.buckets++
	for r := 0; s.carry(r, k); r++ {
	}
	full()
}

// carry moves level r up and reports whether the next one must be moved, too.
func (s *storage) carry(r int, k *sparse.Keys) bool {
	if r+1 == len(s.levels) {
		s.levels = append(s.levels, nil)
	}
	low, high := s.levels[r], s.levels[r+1]
	decline := math.Exp(-s.forgettingFactor)
	for i, p := range low {
		low[i] = p.withWeight(float64(p.weight * decline))
	}
	s.levels[r], s.levels[r+1] = nil, nil
	if s.digit(r) == uint64(s.bucketLength-1) {
		size := s.compressedSize
		if r > 0 {
			size *= 2 * r * r
		}
		s.levels[r+1] = s.compress(append(high, low...), k, size)
		return true
	}
	remainder := math.Exp(float64(-s.forgettingFactor * float64(r+1)))
	if remainder >= s.forgettingThreshold || len(s.points()) == 0 {
		s.levels[r+1] = append(high, low...)
	} else {
		s.levels[r+1] = low
	}
	return false
}

// digit returns digit r of the number of buckets before this one.
func (s *storage) digit(r int) uint64 {
	n, base := s.buckets-1, uint64(s.bucketLength)
	for ; r > 0 && n > 0; r-- {
		n /= base
	}
	return n % base
}

func (s *storage) compress(points []*point, k *sparse.Keys, size int) []*point {
	if size >= len(points) {
		return points
	}
	chosen := s.compressor.Compress(sample(points, k, sparse.ByEuclid), s.baseSize, size)
	kept := make([]*point, len(chosen))
	for i, c := range chosen {
		kept[i] = points[c.Index].withWeight(c.Weight)
	}
	return kept
}

// points returns a new list of the points in order.
func (s *storage) points() []*point { return slices.Concat(s.levels...) }

// pack appends the points as they are stored in models: [point…], and for
// compressive storage [[point…]…], number of buckets.
func (s *storage) pack(b []byte, k *sparse.Keys) []byte {
	if s.compressor == nil {
		return appendPoints(b, s.levels[0], k)
	}
	b = mpack.AppendArrayHeader(b, len(s.levels))
	for _, l := range s.levels {
		b = appendPoints(b, l, k)
	}
	return mpack.AppendUint(b, s.buckets)
}
