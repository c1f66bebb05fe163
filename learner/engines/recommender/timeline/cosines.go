package timeline

import (
	"math"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// comparison is reusable memory for comparing a vector of items with all users.
type comparison struct {
	*Timeline
	ratings  scratch[float64] // the vector's ratings, by item
	norm     float64          // the vector's norm
	products []float64        // by user; all 0 between comparisons
	touched  []uint32         // the users whose products are not 0

	sums   column  // the bestsellers' part of the products, divided by norm
	best   leaders // the highest estimated cosines
	margin float64 // twice the largest error of an estimate
}

var comparisons = sync.Pool{New: func() any { return new(comparison) }}

// roundingError bounds the effect that one rounding to single precision has on a cosine.
const roundingError = 1e-7

// Overlapping appends the users whose cosine with a vector is above 0, in any order.
func (t *Timeline) Overlapping(dst []topk.Match, v *fv.Vector) []topk.Match {
	c := t.compare(v)
	for i, item := range c.ratings.numbers {
		c.addTakers(item, c.ratings.list[i])
	}

	for _, user := range c.touched {
		if cosine := c.estimate(user, c.products[user]); cosine > roundingError {
			dst = append(dst, topk.Match{Row: int(user), Score: cosine})
		}
	}
	c.release()
	return dst
}

// Closest returns users and their exact cosines with a vector, in any order. Each user that it leaves out has the cosine 0, or a
// lower one than n others whose cosines are positive. Two empty vectors have the cosine 1. It reuses the memory of dst.
func (t *Timeline) Closest(dst []topk.Match, v *fv.Vector, n int) []topk.Match {
	if v.Norm() == 0 {
		return t.appendEmpty(dst[:0])
	}

	c := t.compare(v)
	var common []uint32
	for i, item := range c.ratings.numbers {
		if t.isBestseller(item) {
			common = append(common, item)
		} else {
			c.addTakers(item, c.ratings.list[i])
		}
	}

	roundings := len(common) + 4
	c.margin = 2 * float64(roundings) * roundingError
	c.best.reset(n)
	matches := dst[:0]
	if len(common) > 0 {
		c.sumColumns(common)
		matches = c.shortlistAll(matches)
	} else {
		for _, user := range c.touched {
			matches = c.shortlist(matches, user, c.products[user])
		}
	}

	matches = slices.DeleteFunc(matches, func(m topk.Match) bool { return m.Score < c.least() })
	for i, m := range matches {
		matches[i].Score = c.exact(uint32(m.Row))
	}
	c.release()
	return matches
}

// appendEmpty appends the users without items.
func (t *Timeline) appendEmpty(dst []topk.Match) []topk.Match {
	for number, norm := range t.norms {
		if norm == 0 && t.User([]byte(t.ID(number))) == number {
			dst = append(dst, topk.Match{Row: number, Score: 1})
		}
	}
	return dst
}

// compare begins a comparison.
func (t *Timeline) compare(v *fv.Vector) *comparison {
	c := comparisons.Get().(*comparison)
	c.Timeline = t
	c.norm = v.Norm()
	if n := len(t.users.list); len(c.products) < n {
		c.products = make([]float64, n+n/8)
	}

	c.ratings.reset(len(t.items.list))
	for i := range v.Len() {
		if item, ok := t.Feature(v.Key(i)); ok && v.Value(i) != 0 && c.norm > 0 {
			*c.ratings.at(item) = v.Value(i)
		}
	}
	return c
}

func (c *comparison) release() {
	for _, user := range c.touched {
		c.products[user] = 0
	}
	c.touched = c.touched[:0]
	c.Timeline = nil
	comparisons.Put(c)
}

func (c *comparison) add(user uint32, product float64) {
	sum := c.products[user]
	if sum == 0 {
		c.touched = append(c.touched, user)
	}

	sum += product
	if sum == 0 {
		sum = math.SmallestNonzeroFloat64 // so that the user is not appended again
	}
	c.products[user] = sum
}

// addTakers adds an item to the products.
func (c *comparison) addTakers(item uint32, rating float64) {
	for _, x := range c.items.list[item].takers {
		c.add(x.user, rating*float64(x.rating))
	}
}

// sumColumns sets the sums for the given bestsellers.
func (c *comparison) sumColumns(items []uint32) {
	blocks := len(c.users.list)/layers.Width + 1
	c.sums = slices.Grow(c.sums[:0], blocks)[:blocks]
	clear(c.sums)

	const atOnce = 8 // a processor prefetches only a few lists at a time
	var columns [atOnce]column
	var factors [atOnce]float32
	terms := make([]layers.Term, 0, atOnce+1)
	for some := range slices.Chunk(items, atOnce) {
		for i, item := range some {
			columns[i] = c.columnOf(item)
			factors[i] = float32(*c.ratings.find(item) / c.norm)
		}

		for block := range c.sums {
			terms = append(terms[:0], layers.Term{Row: &c.sums[block], X: 1})
			for i := range some {
				if block < len(columns[i]) {
					terms = append(terms, layers.Term{Row: &columns[i][block], X: factors[i]})
				}
			}
			layers.Combine(&c.sums[block], terms)
		}
	}
}

// least returns the estimate below which a user is certainly beaten by enough others with positive cosines.
func (c *comparison) least() float64 {
	if c.best.last > c.margin {
		return c.best.last - c.margin
	}
	return math.Inf(-1)
}

// shortlist appends a user who is not beaten so far.
func (c *comparison) shortlist(dst []topk.Match, user uint32, product float64) []topk.Match {
	cosine := c.estimate(user, product)
	if cosine < c.least() {
		return dst
	}
	c.best.add(cosine)
	return append(dst, topk.Match{Row: int(user), Score: cosine})
}

// shortlistAll is shortlist for all users, with the sums added to their products.
func (c *comparison) shortlistAll(dst []topk.Match) []topk.Match {
	bar := math.Inf(-1)
	for user, norm := range c.norms {
		product := c.products[user] + c.norm*float64(c.sums[user/layers.Width][user%layers.Width])
		promising := product >= bar*norm || mayBeClamped(norm)
		if promising && product != 0 {
			dst = c.shortlist(dst, uint32(user), product)
			bar = c.least() * c.norm
		}
	}
	return dst
}

// mayBeClamped reports whether the limits of narrow can affect the cosine of a user with the given norm.
func mayBeClamped(norm float64) bool { return norm > maxRating/2 || norm < 1/(maxRating*roundingError) }

// estimate returns the cosine of a user from a product.
func (c *comparison) estimate(user uint32, product float64) float64 {
	if mayBeClamped(c.norms[user]) {
		return c.exact(user)
	}
	return product / (c.norm * c.norms[user])
}

// exact returns the cosine of a user in full precision.
func (c *comparison) exact(user uint32) float64 {
	product, squares := 0.0, 0.0
	for item, rating := range c.Values(int(user)) {
		squares += rating * rating
		if own := c.ratings.find(item); own != nil {
			product += *own * rating
		}
	}

	if squares == 0 {
		return 0
	}
	return product / c.norm / math.Sqrt(squares)
}
