package timeline

import (
	"math"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/methods/layers"
	"github.com/jubatus/jubatus-go/learner/storage/topk"
)

// comparison is reusable memory for comparing a vector of items with all users.
type comparison struct {
	*Timeline
	ratings  scratch[float64] // of the vector, by item
	norm     float64          // of the vector
	products []float64        // by user; all 0 between comparisons
	touched  []uint32         // the users whose products are not 0
	best     leaders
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
		if cosine := c.estimate(user); cosine > roundingError {
			dst = append(dst, topk.Match{Row: int(user), Score: cosine})
		}
	}
	c.release()
	return dst
}

// Closest returns users with their exact cosines with a vector, in any order. Each user that it leaves out has the cosine 0,
// or a lower one than n others whose cosines are positive. Two empty vectors have the cosine 1. It reuses the memory of dst.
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
	if len(common) > 0 {
		c.addColumns(common)
	}

	roundings := len(common) + 4
	matches := c.shortlist(dst[:0], n, 2*float64(roundings)*roundingError)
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

// addColumns adds some bestsellers to the products, in single precision.
func (c *comparison) addColumns(items []uint32) {
	columns, terms := make([]column, len(items)), make([]layers.Term, len(items))
	for i, item := range items {
		columns[i] = c.columnOf(item)
		terms[i].X = float32(*c.ratings.find(item) / c.norm)
	}

	var sums, zeros layers.Vec
	for block := 0; block*layers.Width < len(c.users.list); block++ {
		for i, column := range columns {
			terms[i].Row = &zeros
			if block < len(column) {
				terms[i].Row = &column[block]
			}
		}

		layers.Combine(&sums, terms)
		for i, sum := range &sums {
			if sum != 0 {
				c.add(uint32(block*layers.Width+i), float64(sum)*c.norm)
			}
		}
	}
}

// shortlist appends the touched users, except for those whose estimates are more than a margin below n positive ones.
func (c *comparison) shortlist(dst []topk.Match, n int, margin float64) []topk.Match {
	c.best.reset(n)
	beaten := func(m topk.Match) bool { return c.best.last > margin && m.Score < c.best.last-margin }
	for _, user := range c.touched {
		if m := (topk.Match{Row: int(user), Score: c.estimate(user)}); !beaten(m) {
			c.best.add(m.Score)
			dst = append(dst, m)
		}
	}
	return slices.DeleteFunc(dst, beaten)
}

// estimate returns the cosine of a user from the product.
func (c *comparison) estimate(user uint32) float64 {
	norm := c.norms[user]
	if mayBeClamped := norm > maxRating/2 || norm < 1/(maxRating*roundingError); mayBeClamped {
		return c.exact(user)
	}
	return c.products[user] / (c.norm * norm)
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
