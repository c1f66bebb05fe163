package knn

import (
	"math"
	"math/bits"
	"runtime"
	"sync"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// search is reusable memory for one search.
type search struct {
	hamming []topk.Smallest[uint32]
	euclid  []topk.Smallest[float64]
}

func (x *Index) get() *search {
	if s, ok := x.searches.Get().(*search); ok {
		return s
	}
	return &search{}
}

// worthSplitting is the minimum number of words in a part of a table that is
// searched by its own goroutine.
const worthSplitting = 1 << 18

// parts returns the number of parts of the table to search in parallel. The
// result does not depend on it.
func (x *Index) parts() int {
	n := min(x.threads, runtime.GOMAXPROCS(0), len(x.Words(0))/worthSplitting)
	return max(n, 1)
}

// split calls search for all parts of the table in parallel and waits for them.
func (x *Index) split(parts int, search func(part, from, to int)) {
	n := x.Len()
	var others sync.WaitGroup
	for p := range parts - 1 {
		others.Go(func() { search(p, n*p/parts, n*(p+1)/parts) })
	}
	search(parts-1, n*(parts-1)/parts, n)
	others.Wait()
}

// nearestHamming ranks rows by the fraction of bits that differ.
func (x *Index) nearestHamming(s *search, q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	words, w := x.Words(0), len(q.Words)
	parts := x.parts()
	tops := reset(&s.hamming, parts, limit)
	if parts == 1 {
		signature.Scan(words, q.Words, 0, &tops[0])
	} else {
		x.split(parts, func(part, from, to int) {
			signature.Scan(words[from*w:to*w], q.Words, uint32(from), &tops[part])
		})
	}
	return matches(merge(tops), float64(x.bits), dst)
}

// nearestEuclid ranks rows by the estimated Euclidean distance.
func (x *Index) nearestEuclid(s *search, q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	parts := x.parts()
	tops := reset(&s.euclid, parts, limit)
	if parts == 1 {
		x.scanEuclid(q, 0, x.Len(), &tops[0])
	} else {
		x.split(parts, func(part, from, to int) { x.scanEuclid(q, from, to, &tops[part]) })
	}
	return matches(merge(tops), 1, dst)
}

// reset starts new selections, one for each part.
func reset[X uint32 | float64](tops *[]topk.Smallest[X], parts, limit int) []topk.Smallest[X] {
	for len(*tops) < parts {
		*tops = append(*tops, topk.Smallest[X]{})
	}
	t := (*tops)[:parts]
	for i := range t {
		t[i].Reset(limit)
	}
	return t
}

// merge merges the selections of all parts.
func merge[X uint32 | float64](tops []topk.Smallest[X]) []topk.Item[X] {
	for i := range tops[1:] {
		for _, item := range tops[i+1].Sorted() {
			tops[0].Add(item.X, item.Row)
		}
	}
	return tops[0].Sorted()
}

// matches appends the selected rows. Their scores are multiplied by unit.
func matches[X uint32 | float64](selected []topk.Item[X], unit float64, dst []topk.Match) []topk.Match {
	for _, item := range selected {
		dst = append(dst, topk.Match{Row: int(item.Row), Score: float64(item.X) / unit})
	}
	return dst
}

// scanEuclid adds rows to a selection.
func (x *Index) scanEuclid(q *signature.Query, from, to int, top *topk.Smallest[float64]) {
	if len(q.Words) == 1 {
		x.scanEuclid1(q, from, to, top)
		return
	}
	norms := x.Doubles(1)[from:to]
	square, twice := float64(q.Norm*q.Norm), 2*q.Norm
	cosines := x.cosines.Table()
	w := len(q.Words)
	words := x.Words(0)[from*w : to*w]
	bound := squareBound(top) // a bound on the squared distance
	for i, norm := range norms {
		h := signature.Hamming(q.Words, words[i*w:i*w+w])
		var distance float64
		if h == 0 {
			distance = math.Abs(q.Norm - norm)
		} else {
			var cos float64
			if h < len(cosines) {
				cos = cosines[h]
			} else {
				cos = x.cosines.At(h)
			}
			d2 := (square + float64(norm*norm)) - float64(float64(twice*norm)*cos)
			if d2 > bound {
				continue
			}
			distance = math.Sqrt(d2)
		}
		if top.Add(distance, uint32(from+i)) {
			bound = squareBound(top)
		}
	}
}

// scanEuclid1 is scanEuclid for signatures of one word.
func (x *Index) scanEuclid1(q *signature.Query, from, to int, top *topk.Smallest[float64]) {
	norms := x.Doubles(1)[from:to]
	words := x.Words(0)[from:to]
	words = words[:len(norms)]
	word, square, twice := q.Words[0], float64(q.Norm*q.Norm), 2*q.Norm
	var cosines [128]float64 // an array, to avoid bounds checks
	copy(cosines[:], x.cosines.Table())
	bound := squareBound(top)
	for i, norm := range norms {
		h := bits.OnesCount64(word ^ words[i])
		d2 := (square + float64(norm*norm)) - float64(float64(twice*norm)*cosines[h&127])
		if d2 > bound && h != 0 {
			continue
		}
		distance := math.Abs(q.Norm - norm)
		if h != 0 {
			distance = math.Sqrt(d2)
		}
		if top.Add(distance, uint32(from+i)) {
			bound = squareBound(top)
		}
	}
}

// squareBound returns the squared distance above which no row can be selected.
func squareBound(top *topk.Smallest[float64]) float64 {
	last, full := top.Last()
	if !full || last.X != last.X {
		return math.Inf(1)
	}
	return float64(last.X*last.X) * (1 + 1e-15)
}
