package stacked

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
)

// The features of a column with numbers.
const (
	scoreFeature   = iota // the standard score
	presentFeature        // constant; it exists only if some rows lack the column
	belowFeature          // marks an outlier below the fences
	aboveFeature          // marks an outlier above the fences
	knotFeature           // the first of knots+1 features, of which a rank activates the two nearest

	knots           = 12
	numericFeatures = knotFeature + knots + 1
)

var suffixes = [...]string{"@num", "@present", "@below", "@above", "@rank"}

// number is a number of a column that has a shape.
type number struct {
	*rows.Number
	column *column
	shape  *deep.Column
	rank   float64
	bin    int

	input float64 // the value that the experts see
	// For the trend, known is the nearest number in the range of its column, and beyond is the part of the rest that counts.
	known, beyond float64
}

// divide divides a number outside the range of its column between the experts and a trend that has the column.
//
// A wild number is probably a mistake, so the trend ignores it. But a query may ask about any time: there the trend continues
// as far as the column's reach, and then levels off.
func (n *number) divide(robust, isQuery bool) {
	n.known = min(max(n.X, n.shape.Least), n.shape.Most)
	isForecast := isQuery && n.Time
	if n.shape.Wild(n.X) && !isForecast {
		return
	}

	low, high := n.shape.Reach()
	n.input = n.known
	n.beyond = min(max(n.X, low), high) - n.known

	// At the end of a long tail, the slope rests on a few rows, and a still larger number is often a mistake.
	const longTail = 4 // a tail is long from this many standard deviations
	if robust && math.Abs(n.shape.Raw.Score(n.known)) > longTail {
		n.beyond = clip(n.beyond, (n.shape.Most-n.shape.Least)/4)
	}
}

// neutralize makes the experts learn a time as the mean of its column, because it is probably mistyped. Otherwise its row
// would decide their answers for the latest times.
func (n *number) neutralize() {
	n.input = n.shape.Raw.Mean
	n.rank, n.bin = n.shape.Place(n.input)
}

// pairs has the factors of a row's products, and caches their features, because most rows have the same columns.
type pairs struct {
	n       int // the number of factors; with more than MaxFactors, the row has no products
	keys    [linear.MaxFactors]*rows.Key
	factors [2]linear.Factors // the factors' values for each linear model

	// ids are the features of the products of the keys in cached. They were found with the catalog's stamp.
	cached []*rows.Key
	ids    []uint32
	stamp  uint64
	known  int // the model's number of features when ids were looked up, if any were unknown; otherwise 0
}

// placeNumbers finds the shapes and the ranks of the row's numbers. A separate loop lets the processor overlap the searches.
func (f *features) placeNumbers() {
	t, list := &f.ensemble.catalog, f.row.Numbers
	placed, count := slices.Grow(f.numbers[:0], len(list))[:len(list)], 0
	f.special = f.special[:0]
	trended := f.ensemble.trend.Ready()
	for i := range list {
		x := &list[i]
		c := t.find(x.Key)
		if c != nil && c.tally[cell.Time] > c.tally[cell.Number] && !x.Time {
			retime(x)
		}
		if c == nil || x.Time || x.Coded || c.coded() {
			f.special = append(f.special, i)
		}
		if c == nil || c.numeric < 0 || t.numeric[c.numeric].Cuts() == 0 || t.hides(c) {
			continue
		}

		n := &placed[count]
		n.Number, n.column, n.shape = x, c, &t.numeric[c.numeric]
		n.rank, n.bin = n.shape.Place(x.X)
		n.input, n.known = x.X, x.X
		n.beyond = 0
		outside := x.X < n.shape.Least || x.X > n.shape.Most
		if outside && f.adds && x.Time && n.shape.Wild(x.X) {
			n.neutralize()
		}
		if trended && outside && f.ensemble.trend.Deviation(n.shape.Hash) > 0 {
			n.divide(f.ensemble.trend.robust, !f.adds)
		}
		count++
	}
	f.numbers = placed[:count]
	f.known = count > 0
}

// id returns one of the features of a number, or 0.
func (f *features) id(n *number, which int) uint32 {
	if id := n.column.features[which]; id != 0 {
		return id
	}
	return f.lookUp(n, which)
}

func (f *features) lookUp(n *number, which int) uint32 {
	id := f.essential(derived(n.Key, which), n.Key.Name, suffixes[min(which, knotFeature)])
	if f.adds {
		n.column.features[which] = id
	}
	return id
}

func clip(x, limit float64) float64 {
	if x > limit {
		return limit
	}
	if x < -limit {
		return -limit
	}
	return x
}

// addNumbers adds the features of the numbers with shapes, and notes the factors of products. The standard
// scores come first, because only they differ between the models of a regression.
func (f *features) addNumbers() {
	const (
		furthestFactor = 2.5 // the limit of a factor in products, in standard deviations
		furthestAmount = 100 // the limit of a standard score in a regression, whose target may grow with a number
		mostFeatures   = 5   // the most features of one number
	)
	e, p, v := f.ensemble, &f.pairs, &f.vectors[0]
	rows := e.rows()
	value := numberValue * min(1, math.Sqrt(usualNumbers*max(rows, 1)/max(e.totals.all[numbersAt], 1)))
	limit := float64(furthest)
	if e.regression {
		limit = furthestAmount
	}

	// The score of the i-th number has the index i. Its other features are appended at end.
	ids, values := v.Extend(mostFeatures * len(f.numbers))
	values = values[:len(ids)]
	end, factors := len(f.numbers), 0
	for i := range f.numbers {
		n := &f.numbers[i]
		s, x, seen := n.shape, n.input, n.column.numbers()
		z := s.Raw.Score(x)
		if x < s.Low || x > s.High {
			z = clip(z, furthest)
			which := belowFeature
			if x > s.High {
				which = aboveFeature
			}
			ids[end], values[end] = f.id(n, which), float32(value)
			end++
		}
		ids[i], values[i] = f.id(n, scoreFeature), float32(clip(z, limit)*value)

		if seen < rows {
			ids[end], values[end] = f.id(n, presentFeature), float32(value)
			end++
		}

		// The two knots around the rank share the value, so the model is piecewise linear in the rank.
		if s.Cuts() > 2 {
			knot := min(int(n.rank*knots), knots-1)
			upper := (n.rank*knots - float64(knot)) * value
			ids[end], values[end] = f.id(n, knotFeature+knot), float32(value-upper)
			ids[end+1], values[end+1] = f.id(n, knotFeature+knot+1), float32(upper)
			end += 2
		}

		if seen >= frequentShare*rows && !n.column.past {
			if factors < linear.MaxFactors {
				p.keys[factors], p.factors[0][factors] = n.Key, float32(clip(z, furthestFactor))
			}
			factors++
		}
	}
	v.IDs, v.Values = ids[:end], values[:end]
	p.n = factors

	// The model of the target's logarithm gets the scores of the numbers' logarithms.
	if e.regression {
		second := &f.vectors[1]
		second.IDs, second.Values = append(second.IDs, v.IDs...), append(second.Values, v.Values...)
		factors = 0
		for i, n := range f.numbers {
			z := n.shape.Log.Score(n.shape.Squash(n.input))
			second.Values[i] = float32(clip(z, furthest) * value)
			if n.column.numbers() >= frequentShare*rows && !n.column.past && factors < linear.MaxFactors {
				p.factors[1][factors] = float32(clip(z, furthestFactor))
				factors++
			}
		}
	}

	for i := 0; i < len(f.numbers) && e.network != nil; i++ {
		n := &f.numbers[i]
		if n.column.counting { // counts would cost the network more time than they are worth
			continue
		}
		f.inputs.Columns = append(f.inputs.Columns, uint32(n.column.numeric))
		f.inputs.Numbers = append(f.inputs.Numbers, n.input)
	}
}

// addProducts adds the products of all pairs of numbers in frequent columns, if there are few.
func (f *features) addProducts() {
	e, p := f.ensemble, &f.pairs
	if p.n > linear.MaxFactors {
		return
	}

	// A product that was unknown may have been added since, or is to be added now.
	mayBeKnown := p.known != 0 && (f.adds || p.known != e.linear.Index().Len())
	if p.stamp != e.catalog.stamp || mayBeKnown || !slices.Equal(p.keys[:p.n], p.cached) {
		f.findProducts()
	}
	for model := range models(e.regression) {
		f.vectors[model].AppendProducts(p.ids, &p.factors[model], p.n, productValue)
	}
}

// findProducts looks up the features of the products. Products that are unknown keep their places, with no weights.
func (f *features) findProducts() {
	p, index := &f.pairs, f.ensemble.linear.Index()
	p.cached = append(p.cached[:0], p.keys[:p.n]...)
	p.ids = p.ids[:0]
	p.stamp = f.ensemble.catalog.stamp
	p.known = 0

	for i, key := range p.cached {
		for _, other := range p.cached[:i] {
			hash := rows.Fold(derived(key, scoreFeature), other.Hash)
			id := index.Find(hash)
			if id == 0 && f.adds {
				id = f.add(hash, min(key.Name, other.Name), "@num&"+max(key.Name, other.Name)+"@num", nil)
			} else if id == 0 {
				p.known = max(index.Len(), 1)
			}
			p.ids = append(p.ids, id)
		}
	}
}
